/** Runs simulated nodes for any cluster. */
import { randomUUID } from 'node:crypto'
import { systemClock } from '../client/clock.ts'
import { resources } from '../client/resources.ts'
import type { Log } from '../controllers/contract.ts'
import { joiningNodes } from '../controllers/controller-sets.ts'
import { ControllerEngine } from '../controllers/engine.ts'
import { LeaseHeldError, LeaderElector } from '../manager/leader-election/elector.ts'
import { FencedClient } from '../manager/leader-election/fenced-client.ts'
import { CliError, exitCodes, toCliError } from '../operations/errors.ts'
import type { LabeledHost } from '../operations/virtual-clusters.ts'

/** Elects the one process that simulates a cluster's nodes. Two processes would both take over all of them. */
const LEASE = { namespace: 'kube-node-lease', name: 'tenantry-nodes' } as const

/** The Lease duration, which is how long a successor waits after a crash. The nodes' own Leases last longer. */
const LEASE_SECONDS = 15

interface Simulation {
  readonly nodes: number
  readonly signal: AbortSignal
  readonly log: Log
  onStarted(): void
}

/** Simulates the nodes until the signal is aborted or the Lease is lost. */
export async function simulateNodes(host: LabeledHost, { nodes, signal, log, onStarted }: Simulation): Promise<void> {
  const existing = await host.client.list(resources.nodes).catch((error: unknown) => {
    throw toCliError(error, `cannot join nodes to ${host.label}`)
  })
  const stopped = Promise.withResolvers<void>()
  signal.addEventListener('abort', () => stopped.resolve(), { once: true })
  const elector = new LeaderElector({
    host: host.client,
    clock: systemClock,
    lease: LEASE.name,
    holders: '"tenantry nodes" of',
    seconds: LEASE_SECONDS,
    log,
    onReturn: async () => {},
    onLost(reason) {
      log.warn(reason)
      stopped.resolve()
    },
  })
  try {
    await elector.acquire({ namespace: LEASE.namespace, data: randomUUID() }, signal)
  } catch (error) {
    if (signal.aborted) return
    if (!(error instanceof LeaseHeldError)) throw toCliError(error, `cannot join nodes to ${host.label}`)
    const hint = 'Stop it first, or restart it with the number of nodes that you need.'
    throw new CliError(`another "tenantry nodes" is already simulating nodes for ${host.label}`, exitCodes.failed, hint)
  }
  const engine = new ControllerEngine({ log })
  const client = new FencedClient(host.client, elector)
  const running = engine.add({ id: 'nodes', client }, joiningNodes(nodes, existing.items))
  onStarted()
  await stopped.promise
  running.stop()
  await engine.close()
  await elector.release()
}
