import { hostname } from 'node:os'
import { systemClock } from '../../client/clock.ts'
import { text, type Command } from '../command.ts'
import { exitCodes } from '../errors.ts'
import { openHost } from '../host.ts'
import { createStderrLog, say } from '../output.ts'
import { interrupted } from '../signals.ts'

export const command: Command = {
  name: 'node',
  summary: 'lead pods of a node to Services where the rules of the node do not',
  usage: 'node [OPTIONS]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'the host cluster',
      default: 'that of the pod it runs in, else the current kubeconfig',
    },
    node: {
      type: 'string',
      value: 'NAME',
      description: 'the node that it runs on',
      default: '$NODE_NAME, else the name of this machine',
    },
    wait: { type: 'boolean', description: 'wait until it has led the pod that this runs in, and end' },
  },
  words: [0, 0],
  examples: ['tenantry install --set nodeServices.enabled=true'],

  async run(input) {
    if (input.options['wait'] === true) {
      const { rulesStand } = await import('../../dataplane/gate.ts')
      await rulesStand(() => say('this pod has no Services yet: it waits for "tenantry node" on its node'))
      return exitCodes.ok
    }
    const ended = interrupted()
    const node = text(input, 'node') ?? process.env['NODE_NAME'] ?? hostname()
    await using host = await openHost(input)
    const [{ findPlaces }, { NodeServices }] = await Promise.all([
      import('../../dataplane/find.ts'),
      import('../../dataplane/node-services.ts'),
    ])
    const log = createStderrLog('info')
    const services = new NodeServices({ client: host.client, node, clock: systemClock, log, find: findPlaces })
    services.start()
    log.info('leads pods to Services', { node })
    await ended
    services.stop()
    return exitCodes.ok
  },
}
