import type { Command } from '../command.ts'
import { everyCommand } from '../commands.ts'
import { completionOf, SHELLS, type Shell } from '../completion.ts'
import { CliError, exitCodes } from '../errors.ts'

export const command: Command = {
  name: 'completion',
  summary: 'print a shell completion script',
  usage: `completion ${SHELLS.join('|')}`,
  options: {},
  words: [1, 1],
  examples: [
    'source <(tenantry completion bash)     # in ~/.bashrc; for zsh, in ~/.zshrc',
    'tenantry completion fish > ~/.config/fish/completions/tenantry.fish',
  ],

  async run(input) {
    const shell = input.words[0]!
    if (!SHELLS.includes(shell as Shell))
      throw new CliError(`usage: tenantry ${command.usage}`, exitCodes.usage, 'See "tenantry help completion".')
    process.stdout.write(completionOf(shell as Shell, await everyCommand()))
    return exitCodes.ok
  },
}
