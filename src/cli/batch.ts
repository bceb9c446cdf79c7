import { toCliError, type CliError } from '../operations/errors.ts'
import { printMessage } from './output.ts'

/**
 * Runs an action for all names concurrently. A failure does not stop the others.
 * @throws CliError the last failure, after printing the earlier ones
 */
export async function runForEach(names: readonly string[], action: (name: string) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled([...new Set(names)].map((name) => action(name)))
  const errors = results.flatMap((result): CliError[] =>
    result.status === 'rejected' ? [toCliError(result.reason)] : [],
  )
  const last = errors.pop()
  for (const { message } of errors) printMessage(`tenantry: ${message}`)
  if (last !== undefined) throw last
}
