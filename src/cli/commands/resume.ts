import { hostOptions, type Command } from '../command.ts'
import { buildSelectionOptions } from '../flags/selection.ts'
import { setPaused } from '../pause-all.ts'

export const command: Command = {
  name: 'resume',
  summary: 'resume a paused virtual cluster, or wake a sleeping one',
  usage: 'resume NAME …|-l SELECTOR [OPTIONS]',
  options: {
    ...hostOptions,
    ...buildSelectionOptions('resume'),
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
  },
  words: [0, Infinity],
  completesClusterNames: true,
  examples: ['tenantry resume team-a', 'tenantry resume team-a team-b', 'tenantry resume -A -l preview=true'],
  run: (input) => setPaused(command, input, false),
}
