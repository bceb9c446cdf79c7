import { listNames, deleteOne } from '../../operations/deletion.ts'
import { runForEach } from '../batch.ts'
import { hostOptions, readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { resolveNamespace } from '../namespace.ts'
import { printMessage } from '../output.ts'
import { printOnSignal } from '../signals.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'

export const command: Command = {
  name: 'delete',
  summary: 'delete virtual clusters and all their objects on the host',
  usage: 'delete NAME …|--all|-l SELECTOR [OPTIONS]',
  options: {
    ...hostOptions,
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '120' },
    all: { type: 'boolean', description: 'delete all virtual clusters in the namespace' },
    selector: {
      type: 'string',
      short: 'l',
      value: 'SELECTOR',
      description: 'delete the virtual clusters in the namespace that match this label selector',
    },
    'dry-run': { type: 'boolean', description: 'name the virtual clusters without deleting them' },
    'ignore-not-found': { type: 'boolean', description: 'succeed if a virtual cluster does not exist' },
    'no-wait': { type: 'boolean', description: 'return once deletion has started' },
  },
  words: [0, Infinity],
  completesClusterNames: true,
  examples: [
    'tenantry delete team-a',
    'tenantry delete team-a team-b --ignore-not-found --no-wait',
    'tenantry delete -l preview=true',
  ],

  async run(input) {
    const timeout = readSeconds(input, 'timeout') ?? 120
    const selector = readString(input, 'selector')
    // An unset shell variable must not select every virtual cluster.
    if (selector?.trim() === '')
      throw new CliError(
        '--selector is empty',
        exitCodes.usage,
        'To delete all virtual clusters of the namespace, use --all.',
      )
    if (selector !== undefined && input.options['all'] === true)
      throw new CliError('--selector cannot be used with --all', exitCodes.usage)
    const all = input.options['all'] === true || selector !== undefined
    // With --all or a selector, a virtual cluster that someone else has deleted meanwhile is no failure.
    const ignoreNotFound = all || input.options['ignore-not-found'] === true
    if (all === input.words.length > 0)
      throw new CliError(
        all
          ? `${selector === undefined ? '--all' : '--selector'} cannot be used with names`
          : `usage: tenantry ${command.usage}`,
        exitCodes.usage,
        'See "tenantry help delete".',
      )
    await using host = await openHost(input)
    const namespace = await resolveNamespace(host, input)
    const names = all ? await listNames(host, namespace, selector) : [...new Set(input.words)]
    const matching = selector === undefined ? '' : ` that match the selector "${selector}"`
    if (names.length === 0) printMessage(`there are no virtual clusters in namespace "${namespace}"${matching}`)
    const dryRun = input.options['dry-run'] === true
    const wait = input.options['no-wait'] !== true && !dryRun
    const managerWarning = wait && names.length > 0 ? await checkManagerLease(host.client) : undefined
    if (managerWarning !== undefined) printMessage(managerWarning)
    const cancelNotice = printOnSignal(() => `${names.join(', ')}: deletion continues in the background`)
    await runForEach(names, (name) =>
      deleteOne(host, { namespace, name, seconds: timeout, wait, dryRun }).catch((error: unknown) => {
        const failure = toCliError(error, `cannot delete virtual cluster "${name}"`)
        if (!ignoreNotFound || failure.code !== exitCodes.notFound) throw failure
      }),
    ).finally(cancelNotice)
    return exitCodes.ok
  },
}
