/** Runs the server and the probes of a DNS pod. */
import { setTimeout as delay } from 'node:timers/promises'
import { systemClock } from '../client/clock.ts'
import { MultiNamespaceClient } from '../client/middleware/multi-namespace.ts'
import type { Log } from '../controllers/contract.ts'
import { toCliError } from '../operations/errors.ts'
import type { Host } from '../operations/virtual-clusters.ts'
import { readCgroupLimit } from './heap.ts'
import type { Pod } from './pod.ts'
import { serveProbes, type Check } from './probes.ts'

/** Bounds the zones of a pod without a memory limit. */
const DEFAULT_MEMORY_LIMIT_BYTES = 2 ** 31

interface DnsPodSettings {
  readonly pod: Pod
  readonly address: string
  readonly probePort: number
  readonly shutdownDelaySeconds: number
  /** Empty for all namespaces. */
  readonly namespaces: readonly string[]
  readonly log: Log
  readonly ended: Promise<void>
  onReady(): void
}

/** Serves until `ended` resolves and the shutdown delay has passed. @throws CliError */
export async function serveDnsPod(
  host: Host,
  { pod, address, probePort, shutdownDelaySeconds, namespaces, log, ended, onReady }: DnsPodSettings,
): Promise<void> {
  const { DnsPod } = await import('../manager/networking/dns-pod/dns-pod.ts')
  const [first, ...others] = namespaces
  const server = new DnsPod({
    host: first === undefined ? host.client : new MultiNamespaceClient(host.client, [first, ...others]),
    pod,
    address,
    memoryLimitBytes: readCgroupLimit() ?? DEFAULT_MEMORY_LIMIT_BYTES,
    clock: systemClock,
    log,
  })
  // No probe depends on the host or the manager, because the pod must keep answering without them.
  const zones: Check = {
    name: 'zones',
    problem: () => (server.hasZones ? undefined : 'waiting for the host, or for the zones of another DNS pod'),
  }
  const probes = await serveProbes(
    probePort,
    address,
    { '/startupz': [], '/livez': [], '/readyz': [zones] },
    systemClock.steady,
  )
  try {
    if (await Promise.race([server.start().then(() => true), ended])) {
      onReady()
      await ended
      host.notify(`stopping in ${shutdownDelaySeconds} s …`)
      server.drain()
      await delay(shutdownDelaySeconds * 1000)
    }
  } catch (error) {
    throw toCliError(error, 'cannot serve DNS')
  } finally {
    await server.stop()
    probes.close()
  }
}
