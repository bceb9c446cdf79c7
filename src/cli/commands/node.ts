import { hostname } from 'node:os'
import { systemClock } from '../../client/clock.ts'
import { readString, type Command } from '../command.ts'
import { exitCodes } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { createStderrLog, printMessage } from '../output.ts'
import { waitForSignal } from '../signals.ts'

export const command: Command = {
  name: 'node',
  summary: 'run the node agent, a Service proxy for pods that bypass kube-proxy',
  usage: 'node [OPTIONS]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the host cluster',
      default: 'a running "tenantry up", else the current kubeconfig, else the service account of the pod',
    },
    node: {
      type: 'string',
      value: 'NAME',
      description: 'name of this node',
      default: '$NODE_NAME, else the hostname',
    },
    wait: { type: 'boolean', description: 'wait until the node agent routes Service traffic for this pod, then exit' },
  },
  words: [0, 0],
  examples: ['tenantry install --set nodeServices.enabled=true'],

  async run(input) {
    if (input.options['wait'] === true) {
      const { waitForRules } = await import('../../dataplane/wait-for-rules.ts')
      await waitForRules(() =>
        printMessage('this pod cannot reach Services yet: waiting for the node agent ("tenantry node") on its node'),
      )
      return exitCodes.ok
    }
    const ended = waitForSignal()
    const node = readString(input, 'node') ?? process.env['NODE_NAME'] ?? hostname()
    await using host = await openHost(input)
    const [{ findSandboxes }, { NodeAgent }] = await Promise.all([
      import('../../dataplane/find-sandboxes.ts'),
      import('../../dataplane/node-agent.ts'),
    ])
    const log = createStderrLog('info')
    const services = new NodeAgent({ client: host.client, node, clock: systemClock, log, find: findSandboxes })
    services.start()
    log.info('routing Service traffic for pods', { node })
    await ended
    services.stop()
    return exitCodes.ok
  },
}
