import { hostOptions, type Command } from '../command.ts'
import { PAUSE_TIMEOUT_SECONDS } from '../../operations/pausing.ts'
import { buildSelectionOptions } from '../flags/selection.ts'
import { setPaused } from '../pause-all.ts'

export const command: Command = {
  name: 'pause',
  summary: 'stop the pods and the API server of a virtual cluster; its objects and volumes are kept',
  usage: 'pause NAME …|-l SELECTOR [OPTIONS]',
  options: {
    ...hostOptions,
    ...buildSelectionOptions('pause'),
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: String(PAUSE_TIMEOUT_SECONDS) },
  },
  words: [0, Infinity],
  completesClusterNames: true,
  examples: ['tenantry pause team-a', 'tenantry pause team-a team-b', 'tenantry pause -A -l preview=true'],
  run: (input) => setPaused(command, input, true),
}
