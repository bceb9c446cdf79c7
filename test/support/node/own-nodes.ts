/** A virtual cluster as the control plane of a real node: the manager and its host run on the node's machine. */
import { randomInt } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { formatKubeconfig, parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import type { Site } from '../control-plane.ts'
import { eventually } from '../eventually.ts'
import { kubernetesDir } from '../kubernetes.ts'
import { Processes } from '../processes.ts'
import { bin } from '../tenantry.ts'
import { DEFAULT_WORKERS } from './manager.ts'
import { NETWORK } from './network.ts'
import type { Plane } from './node.ts'

export interface OwnPlane extends Plane {
  /** Runs `tenantry` against the host cluster and returns its output. */
  tenantry(...words: readonly string[]): Promise<string>
}

/** As on any nested machine, the node cannot set the size of the conntrack table. */
export const proxySettings = {
  apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
  kind: 'KubeProxyConfiguration',
  clusterCIDR: NETWORK.IPv4.pods,
  conntrack: { maxPerCore: 0 },
}

/** For `startNode`, with its `addOns`: the virtual cluster `team-a`, which the node joins with a token. */
export async function ownNodes(site: Site, engine: string): Promise<OwnPlane> {
  const processes = new Processes(site.launcher)
  const host = join(site.dir, 'host.kubeconfig')
  const run = async (name: string, ...words: readonly string[]): Promise<void> => {
    const log = join(site.dir, `${name}.log`)
    processes.start(name, process.execPath, [bin, name, ...words], log)
    await eventually(`${name} is ready`, () => {
      processes.check()
      return readFileSync(log, 'utf8').includes(`${name} is ready`)
    })
  }
  const runAgainst = async (kubeconfig: string, program: string, ...words: readonly string[]): Promise<string> => {
    const given = [...words, '--kubeconfig', kubeconfig]
    const child = site.launcher.spawn(program, given, { stdio: ['ignore', 'pipe', 'pipe'] })
    const ended = new Promise((resolve) => child.once('exit', resolve))
    const [output, errors] = await Promise.all([text(child.stdout!), text(child.stderr!)])
    if ((await ended) !== 0) throw new Error(`${program} ${words.join(' ')} failed:\n${errors}`)
    return output
  }
  const runWith = (program: string, ...words: readonly string[]) => runAgainst(host, program, ...words)
  const tenantry = (...words: readonly string[]) => runWith(process.execPath, bin, ...words)
  await run('cluster', '--nodes', '0', '--data-dir', join(site.dir, 'host'), '--write-kubeconfig', host)
  const { address } = site
  // The node is on the manager's own machine, which tenants cannot otherwise reach.
  const egressFlags = ['--address', address, '--allow-calls', `${address}/32`]
  await run(
    'manager',
    ...DEFAULT_WORKERS,
    '--kubeconfig',
    host,
    '--data-dir',
    join(site.dir, 'manager'),
    ...egressFlags,
  )
  const port = await nodePort(site)
  const expose = `expose.nodePort.port=${port},expose.nodePort.host=${address}`
  await tenantry('create', 'team-a', '--set', `nodes=own,${expose}`, '--engine', engine, '--timeout', '600')
  // Replaces the host's own nodes, whose port routes to the manager.
  const slices = ['get', 'endpointslices', '--namespace=tenantry', '--output=jsonpath={.items[*].ports[*].port}']
  const listens = await runWith(join(kubernetesDir(), 'kubectl'), ...slices)
  const forwardScript = `require('node:net').createServer((from) => {
    const to = require('node:net').connect(${Number(listens)}, '${address}')
    from.on('error', () => to.destroy()).pipe(to).on('error', () => from.destroy()).pipe(from)
  }).listen(${port}, '${address}')`
  processes.start('node-port', process.execPath, ['--eval', forwardScript], join(site.dir, 'node-port.log'))
  const given = parseKubeconfig(await tenantry('connect', 'team-a', '--print'))
  const bootstrap = await tenantry('node-token', 'team-a', '--output', 'kubeconfig')
  const admin = join(site.dir, 'team-a.kubeconfig')
  writeFileSync(admin, formatKubeconfig('team-a', given), { mode: 0o600 })
  const patch = JSON.stringify({ data: { 'config.conf': JSON.stringify(proxySettings) } })
  const there = ['--namespace=kube-system', 'patch', 'configmap', 'kube-proxy', '--patch', patch]
  await runAgainst(admin, join(kubernetesDir(), 'kubectl'), ...there)
  return {
    tenantry,
    kubeconfig: formatKubeconfig('team-a', {
      ...given,
      server: `https://127.0.0.1:${port}`,
      tlsServerName: 'localhost',
    }),
    bootstrap,
    restart: () => Promise.reject(new Error('this control plane cannot be restarted without restarting the manager')),
  }
}

/** An address that routes there from this machine, where other tests may run such nodes too. */
async function nodePort(site: Site): Promise<number> {
  for (;;) {
    // These ports are allocated last to Services that do not request one.
    const port = randomInt(30_000, 30_086)
    try {
      await site.open(port)
      return port
    } catch (error) {
      if ((error as { code?: string }).code !== 'EADDRINUSE') throw error
    }
  }
}
