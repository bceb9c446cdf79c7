import { hostOptions, type Command } from '../command.ts'
import { setPaused } from '../pause-all.ts'

export const command: Command = {
  name: 'resume',
  summary: 'resume a paused virtual cluster, or wake a sleeping one',
  usage: 'resume NAME … [OPTIONS]',
  options: {
    ...hostOptions,
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
  },
  words: [1, Infinity],
  completesClusterNames: true,
  examples: ['tenantry resume team-a', 'tenantry resume team-a team-b'],
  run: (input) => setPaused(input, false, 'Running'),
}
