import { simulateNodes } from '../../serving/simulated-nodes.ts'
import { readInteger, type Command } from '../command.ts'
import { exitCodes } from '../../operations/errors.ts'
import { createStderrLog } from '../output.ts'
import { openHost } from '../host.ts'
import { waitForSignal } from '../signals.ts'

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
    const log = createStderrLog('info')
    const onStarted = (): void => void process.stdout.write(`${nodes} simulated nodes are joining ${host.label}\n`)
    // After losing the Lease, try to acquire it again: the cluster may have been recreated.
    while (!stopping.signal.aborted) await simulateNodes(host, { nodes, signal: stopping.signal, log, onStarted })
    return exitCodes.ok
  },
}
