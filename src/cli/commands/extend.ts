import { isReason } from '../../machinery/status.ts'
import { extendExpiry, parseTtl } from '../../manager/api/ttl.ts'
import { hostOptions, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { hasTtl } from '../../operations/expiry.ts'
import { openHost } from '../host.ts'
import { resolveNamespace } from '../namespace.ts'
import { printMessage } from '../output.ts'
import { getVirtualCluster, type Host } from '../../operations/virtual-clusters.ts'

const MAX_ATTEMPTS = 10

export const command: Command = {
  name: 'extend',
  summary: 'postpone the deletion of a virtual cluster that has a time to live',
  usage: 'extend NAME TIME [OPTIONS]',
  options: hostOptions,
  words: [2, 2],
  completesClusterNames: true,
  examples: ['tenantry extend team-a 24h'],

  async run(input) {
    const [name = '', duration = ''] = input.words
    const durationMs = parseTtl(duration)
    if (durationMs === undefined)
      throw new CliError(`TIME is "${duration}", it must be a time such as 24h, 7d or 1h30m`, exitCodes.usage)
    await using host = await openHost(input)
    const namespace = await resolveNamespace(host, input)
    for (let attempt = 1; ; attempt++) {
      try {
        printMessage(await extend(host, namespace, name, durationMs))
        return exitCodes.ok
      } catch (error) {
        if (!isReason(error, 'Conflict') || attempt === MAX_ATTEMPTS)
          throw toCliError(error, `cannot extend virtual cluster "${name}"`)
      }
    }
  },
}

/** Returns the message for the user. */
async function extend(host: Host, namespace: string, name: string, durationMs: number): Promise<string> {
  const object = await getVirtualCluster(host, namespace, name)
  if (object.metadata.deletionTimestamp !== undefined)
    throw new CliError(`cannot extend virtual cluster "${name}": it is already being deleted`)
  if (!hasTtl(object)) return `virtual cluster "${name}" has no time to live and does not expire; nothing was changed`
  return `virtual cluster "${name}" is kept until ${await extendExpiry(host.client, object, durationMs, Date.now())}`
}
