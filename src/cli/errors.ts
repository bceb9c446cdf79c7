/** What a command ends with when it fails: a sentence for a person and an exit code for a script. */
import { OUTDATED_EXIT } from '../cluster/seen.ts'
import { ConnectionError, ForeignAnswer } from '../client/failure.ts'
import { StatusError } from '../machinery/status.ts'
import { escapeForTerminal, escapeMessage } from './terminal-text.ts'

/** Exit codes. {@link meanings} documents them. */
export const exitCodes = {
  ok: 0,
  failed: 1,
  usage: 2,
  notFound: 3,
  timeout: 4,
  unreachable: 5,
  outdated: OUTDATED_EXIT,
} as const

export const meanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  ok: 'done',
  failed: 'failed',
  usage: 'wrong usage',
  notFound: 'no such object',
  timeout: 'timed out',
  unreachable: 'host cluster does not answer',
  outdated: 'the state is older than what was seen of it',
}

export class CliError extends Error {
  readonly code: number
  /** What to do about it, a sentence of its own. */
  readonly hint: string | undefined

  constructor(message: string, code: number = exitCodes.failed, hint?: string) {
    super(message)
    this.name = 'CliError'
    this.code = code
    this.hint = hint
  }
}

/** Ends the process with the exit code that the work gives, or with a sentence that says why it failed. */
export async function conclude(work: () => Promise<number>): Promise<void> {
  try {
    process.exitCode = await work()
  } catch (error) {
    const { message, hint, code } = explain(error)
    const advice = hint === undefined ? '' : `${escapeForTerminal(hint, { keepNewlines: true })}\n`
    process.stderr.write(`tenantry: ${escapeMessage(message)}\n${advice}`)
    process.exitCode = code
  }
}

/** Whether a server does not know a resource, rather than one object of it. */
export function isUnserved(error: unknown): boolean {
  return error instanceof StatusError && error.code === 404 && error.status.details?.name === undefined
}

/** Any error as a CliError. `doing` says what was tried, on which object: `cannot create virtual cluster "a"`. */
export function explain(error: unknown, doing?: string): CliError {
  if (error instanceof CliError) return error
  const why = (message: string): string => (doing === undefined ? message : `${doing}: ${message}`)
  if (error instanceof ForeignAnswer || error instanceof ConnectionError)
    return new CliError(
      why(error.message),
      exitCodes.unreachable,
      'Start a host with "tenantry up", or name another with --kubeconfig FILE.',
    )
  if (isUnserved(error))
    return new CliError(
      why('there are no virtual clusters on this host: no manager has worked there'),
      exitCodes.failed,
      'Start one with "tenantry install" or "tenantry manager --kubeconfig FILE", or choose another host.',
    )
  if (error instanceof StatusError)
    return new CliError(
      why(ruled(error) ?? error.message),
      error.reason === 'NotFound' ? exitCodes.notFound : exitCodes.failed,
    )
  return new CliError(why((error as Partial<Error> | undefined)?.message ?? String(error)))
}

/** The sentences of rules about a whole object: they need no field, and no name of the object beside them. */
function ruled({ status }: StatusError): string | undefined {
  const causes = status.details?.causes ?? []
  if (causes.length === 0 || causes.some(({ field }) => field !== '<nil>')) return undefined
  return causes.map(({ message = '' }) => message.replace(/^Invalid value: ("[^"]*": )?/, '')).join('; ')
}
