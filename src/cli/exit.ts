/** Ends a command with a message and an exit code. */
import { toCliError } from '../operations/errors.ts'
import { escapeForTerminal, escapeMessage } from './terminal-text.ts'

/** Sets the exit code that the work returns. If the work fails, prints the reason and sets the error's exit code. */
export async function runAndSetExitCode(work: () => Promise<number>): Promise<void> {
  try {
    process.exitCode = await work()
  } catch (error) {
    const { message, hint, code } = toCliError(error)
    const advice = hint === undefined ? '' : `${escapeForTerminal(hint, { keepNewlines: true })}\n`
    process.stderr.write(`tenantry: ${escapeMessage(message)}\n${advice}`)
    process.exitCode = code
  }
}
