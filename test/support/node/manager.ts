/** Runs a manager on a node's machine, so that pods reach virtual clusters' API servers and DNS without an image. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatKubeconfig, parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { eventually } from '../eventually.ts'
import { Kubectl } from '../kubectl.ts'
import { kubernetesDir } from '../kubernetes.ts'
import { Processes } from '../processes.ts'
import { bin } from '../tenantry.ts'
import type { RealNode } from './node.ts'

/** The processes of a default installation, whose memory limit these managers lack. */
export const DEFAULT_WORKERS = ['--processes', '2']

/** Starts a manager, which stops with the node. */
export async function startManager(node: RealNode, options: readonly string[] = []): Promise<void> {
  const log = join(node.logs, 'manager.log')
  const words = [
    'manager',
    ...DEFAULT_WORKERS,
    '--address',
    node.address,
    '--data-dir',
    join(node.logs, 'manager'),
    ...options,
  ]
  const processes = new Processes(node)
  processes.start('manager', process.execPath, [bin, ...words], log)
  await eventually('the manager is ready', () => {
    processes.check()
    return readFileSync(log, 'utf8').includes('manager is ready')
  })
}

/** Runs `tenantry` on the node's machine. */
export function tenantryOn(node: RealNode, ...words: readonly string[]): Promise<string> {
  // A busy machine needs longer than the default timeout.
  const patience = words[0] === 'create' ? ['--timeout', '600'] : []
  return node.run(process.execPath, [bin, ...words, ...patience])
}

/** Returns a virtual cluster's admin kubeconfig for use on this machine. */
export async function adminKubeconfig(node: RealNode, name: string): Promise<string> {
  const get = (kind: string, path: string) =>
    node.run('kubectl', ['--namespace=tenantry', 'get', kind, `--output=jsonpath=${path}`])
  const secret = await get(`secret/${name}-kubeconfig`, '{.data.kubeconfig}')
  const given = parseKubeconfig(Buffer.from(secret, 'base64').toString())
  const { hostname, port } = new URL(given.server)
  const forwarder = await node.open(await get(`service/${name}`, '{.spec.clusterIP}'), Number(port || 443))
  return formatKubeconfig(name, { ...given, server: `https://127.0.0.1:${forwarder}`, tlsServerName: hostname })
}

/** kubectl on this machine for a virtual cluster's admin. */
export async function adminOf(node: RealNode, name: string): Promise<Kubectl> {
  return new Kubectl(join(kubernetesDir(), 'kubectl'), await adminKubeconfig(node, name))
}
