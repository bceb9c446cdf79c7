/** Asks the user of a terminal a question that has the answers yes and no. */
import { closeSync, openSync, writeSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { ReadStream } from 'node:tty'
import { runOnSignal } from './signals.ts'
import { escapeForTerminal } from './terminal-text.ts'

/** The controlling terminal, which stays available when the standard streams are redirected. */
const [INPUT_DEVICE, OUTPUT_DEVICE] =
  process.platform === 'win32' ? ['\\\\.\\CONIN$', '\\\\.\\CONOUT$'] : ['/dev/tty', '/dev/tty']

export type Confirm = (question: string) => Promise<boolean>

/**
 * Returns undefined if the command runs in a script, which is the case if its input is not a terminal.
 * @param readsStdin whether standard input carries data, so that only the output shows a terminal
 */
export function findConfirm(readsStdin: boolean): Confirm | undefined {
  if (process.stdin.isTTY && process.stderr.isTTY)
    return (question) => ask(question, process.stdin, (text) => process.stderr.write(text))
  const isTerminal = process.stdin.isTTY || (readsStdin && (process.stderr.isTTY || process.stdout.isTTY))
  return isTerminal && hasControllingTerminal() ? askOnDevice : undefined
}

function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync(INPUT_DEVICE, 'r'))
    return true
  } catch {
    return false
  }
}

async function askOnDevice(question: string): Promise<boolean> {
  using cleanup = new DisposableStack()
  const output = cleanup.adopt(openSync(OUTPUT_DEVICE, 'w'), closeSync)
  const input = cleanup.adopt(new ReadStream(openSync(INPUT_DEVICE, 'r')), (stream) => stream.destroy())
  return await ask(question, input, (text) => writeSync(output, text))
}

/** The end of the input, and any answer but yes, mean no. */
async function ask(question: string, input: NodeJS.ReadableStream, write: (text: string) => void): Promise<boolean> {
  using cleanup = new DisposableStack()
  // An orderly exit deletes the temporary files.
  cleanup.defer(runOnSignal(() => write('\n')))
  const lines = cleanup.use(createInterface({ input, terminal: false }))
  write(`${escapeForTerminal(question, { keepNewlines: true })} [y/N] `)
  const { value = '' } = await lines[Symbol.asyncIterator]().next()
  return /^y(es)?$/i.test(String(value).trim())
}
