import { setTimeout as delay } from 'node:timers/promises'
import { quoteShellWord } from '../../machinery/shell-word.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { printMessage } from '../output.ts'
import { readState, isRunning } from '../state.ts'

/** The polling interval in milliseconds. The process is not a child, so there is no exit event. */
const POLL_INTERVAL_MS = 50

export const command: Command = {
  name: 'down',
  summary: 'stop a running "tenantry up" and keep its data',
  usage: 'down [OPTIONS]',
  options: {
    'data-dir': {
      type: 'string',
      value: 'DIR',
      description: 'data directory of the "tenantry up" to stop',
      default: 'the most recently started "tenantry up"',
    },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
  },
  words: [0, 0],
  examples: ['tenantry down', 'tenantry down --data-dir ./data'],

  async run(input) {
    const timeout = readSeconds(input, 'timeout') ?? 60
    const state = readState(readString(input, 'data-dir'))
    if (state === undefined) {
      printMessage('"tenantry up" is not running')
      return exitCodes.ok
    }
    const { pid, dataDir } = state
    process.kill(pid, 'SIGTERM')
    printMessage(`stopping "tenantry up" in ${dataDir} …`)
    for (const until = performance.now() + timeout * 1000; isRunning(state); await delay(POLL_INTERVAL_MS))
      if (performance.now() > until)
        throw new CliError(`process ${pid} has not exited after ${timeout} s`, exitCodes.timeout)
    printMessage(`stopped; start it again with "tenantry up --data-dir ${quoteShellWord(dataDir)}" and its other flags`)
    return exitCodes.ok
  },
}
