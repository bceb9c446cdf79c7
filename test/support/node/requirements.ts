/** The prerequisites for running a real node on this machine. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { findControlPlane, kubernetesDir, LATER } from '../kubernetes.ts'

/** Needed in addition to a control plane. scripts/kubernetes.ts builds them. */
// prettier-ignore
const PROGRAMS = [
  'kubectl', 'kubelet', 'kube-proxy', 'agnhost', 'cluster-dns', 'pause', 'sh', 'containerd', 'containerd-shim-runc-v2', 'ctr', 'runc',
  'bridge', 'loopback', 'host-local', 'portmap',
]

/** From PATH, and the packages that Debian has them in. */
const TOOLS = {
  ip: 'iproute2',
  nft: 'nftables',
  nsenter: 'util-linux',
  sysctl: 'procps',
  busybox: 'busybox',
  curl: 'curl',
  dig: 'bind9-dnsutils',
  'nc.openbsd': 'netcat-openbsd',
}

/** Also needed for nodes whose network is installed as add-ons. */
const ADD_ONS = { programs: ['kube-router', 'kubeadm'], tools: { 'xtables-nft-multi': 'iptables', ipset: 'ipset' } }

/** Where a program is on PATH. */
export function findTool(name: string): string | undefined {
  const dirs = (process.env['PATH'] ?? '').split(delimiter)
  return dirs.map((dir) => join(dir, name)).find((path) => existsSync(path))
}

/**
 * Returns why no real node can run here and how to fix that, or undefined if one can.
 * @param addOns whether the node's network is installed as add-ons
 */
export function findMissingRequirement(addOns = false): string | undefined {
  if (process.platform !== 'linux') return 'a real node needs Linux'
  if (process.getuid?.() !== 0) return 'a real node needs root: it creates namespaces, mounts and cgroups'
  const tools = { ...TOOLS, ...(addOns && ADD_ONS.tools) }
  const programs = addOns ? [...PROGRAMS, ...ADD_ONS.programs] : PROGRAMS
  const missing = Object.entries(tools).filter(([name]) => findTool(name) === undefined)
  if (missing.length > 0) return `a real node needs the packages ${missing.map(([, from]) => from).join(', ')}`
  if (findControlPlane() === undefined || !programs.every((name) => existsSync(join(kubernetesDir(), name))))
    return 'a real node is not built: run "node bin/run.js scripts/kubernetes.ts" (needs Go)'
  return undefined
}

/**
 * The `skip` option of a test that needs a real node, see {@link findMissingRequirement}.
 * @throws Error with CI=true: nothing is skipped silently there
 */
export function skipWithoutNode(addOns = false): string | false {
  if (LATER !== undefined) return LATER
  const reason = findMissingRequirement(addOns)
  if (reason !== undefined && process.env['CI'] === 'true') throw new Error(reason)
  return reason ?? false
}
