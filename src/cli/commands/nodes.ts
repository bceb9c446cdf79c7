import { randomUUID } from 'node:crypto'
import { systemClock } from '../../client/clock.ts'
import { resources } from '../../client/resources.ts'
import { ControllerEngine } from '../../controllers/engine.ts'
import { joiningNodes } from '../../controllers/sets.ts'
import { FencedClient } from '../../manager/leader-election/fenced-client.ts'
import { TakenError, Tenure } from '../../manager/leader-election/elector.ts'
import { integer, type Command } from '../command.ts'
import { CliError, exitCodes, explain } from '../errors.ts'
import { createStderrLog } from '../output.ts'
import { openHost, type OpenHost } from '../host.ts'
import { interrupted } from '../signals.ts'

/** Says which process simulates the nodes that have joined a cluster: each would take all of them for its own. */
const LEASE = { namespace: 'kube-node-lease', name: 'tenantry-nodes' } as const
/** Seconds that the next one waits after a crash. The nodes' own Leases are good for longer. */
const SECONDS = 15

export const command: Command = {
  name: 'nodes',
  summary: 'join simulated nodes to any cluster',
  usage: 'nodes --kubeconfig FILE [--nodes N]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the cluster',
      default: 'the current kubeconfig',
    },
    nodes: { type: 'string', value: 'N', description: 'number of nodes', default: '3' },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry nodes --kubeconfig host.kubeconfig --nodes 20'],

  async run(input) {
    const nodes = integer(input, 'nodes', 1, 10_000) ?? 3
    const ending = new AbortController()
    void interrupted().then(() => ending.abort())
    await using host = await openHost({ ...input, options: { kubeconfig: input.options['kubeconfig'] } })
    // Who has lost the Lease looks whether somebody else has it: the cluster may have begun anew.
    while (!ending.signal.aborted) await simulate(host, nodes, ending.signal)
    return exitCodes.ok
  },
}

/** Until it is to end, or somebody has taken the Lease. */
async function simulate(host: OpenHost, nodes: number, signal: AbortSignal): Promise<void> {
  const there = await host.client.list(resources.nodes).catch((error: unknown) => {
    throw explain(error, `cannot join nodes to ${host.label}`)
  })
  const log = createStderrLog('info')
  const over = Promise.withResolvers<void>()
  signal.addEventListener('abort', () => over.resolve(), { once: true })
  const tenure = new Tenure({
    host: host.client,
    clock: systemClock,
    lease: LEASE.name,
    holders: '"tenantry nodes" of',
    seconds: SECONDS,
    log,
    onReturn: async () => {},
    onLost(reason) {
      log.warn(reason)
      over.resolve()
    },
  })
  try {
    await tenure.take({ namespace: LEASE.namespace, data: randomUUID() }, signal)
  } catch (error) {
    if (signal.aborted) return
    if (!(error instanceof TakenError)) throw explain(error, `cannot join nodes to ${host.label}`)
    const hint = 'Stop it first, or restart it with the number of nodes that you need.'
    throw new CliError(`another "tenantry nodes" is already simulating nodes for ${host.label}`, exitCodes.failed, hint)
  }
  const engine = new ControllerEngine({ log })
  const client = new FencedClient(host.client, tenure)
  const running = engine.add({ id: 'nodes', client }, joiningNodes(nodes, there.items))
  process.stdout.write(`${nodes} simulated nodes are joining ${host.label}\n`)
  await over.promise
  running.stop()
  await engine.close()
  await tenure.end()
}
