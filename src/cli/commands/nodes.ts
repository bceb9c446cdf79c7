import { randomUUID } from 'node:crypto'
import { systemClock } from '../../client/clock.ts'
import { resources } from '../../client/resources.ts'
import { ControllerEngine } from '../../controllers/engine.ts'
import { joiningNodes } from '../../controllers/controller-sets.ts'
import { FencedClient } from '../../manager/leader-election/fenced-client.ts'
import { LeaseHeldError, LeaderElector } from '../../manager/leader-election/elector.ts'
import { readInteger, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { createStderrLog } from '../output.ts'
import { openHost, type OpenHost } from '../host.ts'
import { waitForSignal } from '../signals.ts'

/** Elects the one process that simulates a cluster's nodes. Two processes would both take over all of them. */
const LEASE = { namespace: 'kube-node-lease', name: 'tenantry-nodes' } as const
/** The Lease duration, which is how long a successor waits after a crash. The nodes' own Leases last longer. */
const LEASE_SECONDS = 15

export const command: Command = {
  name: 'nodes',
  summary: 'join simulated nodes to any cluster',
  usage: 'nodes --kubeconfig FILE [--nodes N]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the cluster',
      default: 'a running "tenantry up", else the current kubeconfig',
    },
    nodes: { type: 'string', value: 'N', description: 'number of nodes, at most 10000', default: '3' },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry nodes --kubeconfig host.kubeconfig --nodes 20'],

  async run(input) {
    const nodes = readInteger(input, 'nodes', 1, 10_000) ?? 3
    const stopping = new AbortController()
    void waitForSignal().then(() => stopping.abort())
    await using host = await openHost({ ...input, options: { kubeconfig: input.options['kubeconfig'] } })
    // After losing the Lease, try to acquire it again: the cluster may have been recreated.
    while (!stopping.signal.aborted) await simulate(host, nodes, stopping.signal)
    return exitCodes.ok
  },
}

/** Simulates the nodes until the signal is aborted or the Lease is lost. */
async function simulate(host: OpenHost, nodes: number, signal: AbortSignal): Promise<void> {
  const existing = await host.client.list(resources.nodes).catch((error: unknown) => {
    throw toCliError(error, `cannot join nodes to ${host.label}`)
  })
  const log = createStderrLog('info')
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
  process.stdout.write(`${nodes} simulated nodes are joining ${host.label}\n`)
  await stopped.promise
  running.stop()
  await engine.close()
  await elector.release()
}
