import { setTimeout as delay } from 'node:timers/promises'
import { seconds, text, type Command } from '../command.ts'
import { CliError, exitCodes } from '../errors.ts'
import { say } from '../output.ts'
import { readState, runs } from '../state.ts'

/** The polling interval in milliseconds. The process is not a child, so there is no exit event. */
const LOOK = 50

export const command: Command = {
  name: 'down',
  summary: 'stop a running "tenantry up" and keep its data',
  usage: 'down [OPTIONS]',
  options: {
    'data-dir': {
      type: 'string',
      value: 'DIR',
      description: 'its data directory',
      default: 'that of the most recently started one',
    },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
  },
  words: [0, 0],
  examples: ['tenantry down', 'tenantry down --data-dir ./data'],

  async run(input) {
    const timeout = seconds(input, 'timeout') ?? 60
    const state = readState(text(input, 'data-dir'))
    if (state === undefined) {
      say('"tenantry up" is not running')
      return exitCodes.ok
    }
    const { pid, dataDir } = state
    process.kill(pid, 'SIGTERM')
    say(`stopping "tenantry up" in ${dataDir} …`)
    for (const until = performance.now() + timeout * 1000; runs(state); await delay(LOOK))
      if (performance.now() > until)
        throw new CliError(`process ${pid} has not exited after ${timeout} s`, exitCodes.timeout)
    say(`stopped; start it again with "tenantry up --data-dir ${dataDir}"`)
    return exitCodes.ok
  },
}
