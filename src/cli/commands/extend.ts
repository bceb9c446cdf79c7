import { parseTtl } from '../../manager/api/ttl.ts'
import { hostOptions, type Command } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { extendCluster } from '../../operations/expiry.ts'
import { openHost } from '../host.ts'
import { resolveNamespace } from '../namespace.ts'

export const command: Command = {
  name: 'extend',
  summary: 'postpone the deletion of a virtual cluster that has a time to live',
  usage: 'extend NAME TIME [OPTIONS]',
  options: hostOptions,
  words: [2, 2],
  isClusterName: (_, index) => index === 0,
  completesClusterNames: true,
  examples: ['tenantry extend team-a 24h'],

  async run(input) {
    const [name = '', duration = ''] = input.words
    const durationMs = parseTtl(duration)
    if (durationMs === undefined)
      throw new CliError(`TIME is "${duration}", it must be a time such as 24h, 7d or 1h30m`, exitCodes.usage)
    await using host = await openHost(input)
    const namespace = await resolveNamespace(host, input)
    await extendCluster(host, namespace, name, durationMs)
    return exitCodes.ok
  },
}
