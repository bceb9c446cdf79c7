import type { Command } from '../command.ts'
import { buildCompletionScript, SHELLS, type Shell } from '../completion.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

const USAGE = `completion ${SHELLS.join('|')}`

/** @param loadCommands loads all commands; it is a parameter because the table of commands imports this module */
export const createCommand = (loadCommands: () => Promise<readonly Command[]>): Command => ({
  name: 'completion',
  summary: 'print a shell completion script',
  usage: USAGE,
  options: {},
  words: [1, 1],
  examples: [
    'source <(tenantry completion bash)     # in ~/.bashrc; for zsh, in ~/.zshrc',
    'tenantry completion fish > ~/.config/fish/completions/tenantry.fish',
  ],

  async run(input) {
    const shell = input.words[0]!
    if (!SHELLS.includes(shell as Shell))
      throw new CliError(`usage: tenantry ${USAGE}`, exitCodes.usage, 'See "tenantry help completion".')
    process.stdout.write(buildCompletionScript(shell as Shell, await loadCommands()))
    return exitCodes.ok
  },
})
