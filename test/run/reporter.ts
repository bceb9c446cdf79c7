/** The reporter of `npm test`, which connects `progress.ts` to the terminal and the clock. */
import { Transform } from 'node:stream'
import type { TestEvent } from 'node:test/reporters'
import { Progress } from './progress.ts'

const TERMINAL_PERIOD_MS = 250
const LOG_PERIOD_MS = 30_000

export default class Reporter extends Transform {
  readonly progress: Progress
  readonly #timer: NodeJS.Timeout

  constructor() {
    super({ writableObjectMode: true })
    const { columns, isTTY } = process.stdout
    this.progress = new Progress({
      ...(isTTY && { columns }),
      repeat: process.env['CI'] === 'true',
      cwd: process.cwd(),
      start: Date.now(),
    })
    const period = isTTY ? TERMINAL_PERIOD_MS : LOG_PERIOD_MS
    this.#timer = setInterval(() => this.push(this.progress.tick(Date.now())), period)
  }

  override _transform(event: TestEvent, _encoding: string, done: (error: null, text: string) => void): void {
    done(null, this.progress.event(event))
  }

  override _flush(done: (error: null, text: string) => void): void {
    clearInterval(this.#timer)
    done(null, this.progress.end(Date.now()))
  }
}
