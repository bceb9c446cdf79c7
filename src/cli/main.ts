/** The `tenantry` command: finds the subcommand, parses its arguments, and turns a failure into a message and an exit code. */
import { parseInput, type Command } from './command.ts'
import { commandNames, loadAllCommands, loadCommand } from './commands.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { fitHeap } from '../serving/heap.ts'
import { runAndSetExitCode } from './exit.ts'
import { formatHelp, formatOverview } from './help.ts'
import { exitOnSignalAsInit } from './signals.ts'
import { findSimilar } from '../operations/similar.ts'

/** @throws CliError that suggests a similar command */
async function find(name: string): Promise<Command> {
  const command = await loadCommand(name === '--version' ? 'version' : name)
  if (command !== undefined) return command
  const meant = findSimilar(name, commandNames)
  throw new CliError(
    `there is no command "${name}"`,
    exitCodes.usage,
    meant === undefined ? 'See "tenantry help".' : `Did you mean "${meant}"? See "tenantry help".`,
  )
}

async function main(args: readonly string[]): Promise<number> {
  const [name, ...rest] = args
  if (name === undefined || name === 'help' || name === '--help' || name === '-h') {
    const text = rest[0] === undefined ? formatOverview(await loadAllCommands()) : formatHelp(await find(rest[0]))
    process.stdout.write(text)
    return name === undefined ? exitCodes.usage : exitCodes.ok
  }
  const command = await find(name)
  const input = parseInput(command, name === '--version' ? ['--client', ...rest] : rest)
  if (input.options['help'] === true) {
    process.stdout.write(formatHelp(command))
    return exitCodes.ok
  }
  if (command.stays === true) fitHeap()
  return command.run(input)
}

exitOnSignalAsInit()
await runAndSetExitCode(() => main(process.argv.slice(2)))
