/** Turns node:test events into the output of `npm test`: brief while tests pass, with each failure in full at once. */
import { relative } from 'node:path'
import type { TestEvent } from 'node:test/reporters'
import { inspect, stripVTControlCharacters } from 'node:util'

type Data<Type extends TestEvent['type']> = Extract<TestEvent, { type: Type }>['data']

export interface ProgressOptions {
  /** The terminal width, for a status line that updates in place. Without a terminal, progress is printed as lines. */
  readonly columns?: number
  /** Failures once more at the end, for readers of long logs. */
  readonly repeat: boolean
  /** File names are printed relative to this directory. */
  readonly cwd: string
  /** In milliseconds, on the clock that all calls use. */
  readonly start: number
}

interface File {
  /** The names of running tests by runner id, with the id of the parent test. */
  readonly names: Map<number, { name: string; parent: number | undefined }>
  /** The tests already reported. */
  failures: number
  /** The tail of the file's output, shown when it fails. */
  output: string
  /** Whether all of its output has arrived. */
  complete: boolean
}

const SLOWEST = 5
/** Files that share a process, each a suite of it, with their number: `bin/test.js` generates them. */
const GROUP_FILE = /^\.tests\/(.*)\.(\d+)\.mjs$/
const ABORTED: ReadonlySet<string> = new Set(['cancelledByParent', 'testAborted'])
const MAX_OUTPUT = 8192
const CLEAR = '\r\u001b[K'

export class Progress {
  readonly #options: ProgressOptions
  /** The running files, in start order. */
  readonly #running = new Map<string, File>()
  /** Failed tests, held until their output is complete. The runner delivers output file by file. */
  readonly #failed = new Map<string, File>()
  readonly durations: { file: string; ms: number }[] = []
  readonly #failures: string[] = []
  /** Each is a file, with the line of the test if it is known. */
  readonly #failedPlaces = new Set<string>()
  /** How many were skipped, by reason. */
  readonly #skipped = new Map<string, number>()
  #files = 0
  #passed = 0
  #line = ''

  constructor(options: ProgressOptions) {
    this.#options = options
  }

  /** @returns the output that the event produces */
  event(event: TestEvent): string {
    switch (event.type) {
      case 'test:enqueue':
        if (event.data.entryFile === undefined)
          this.#files += Number(GROUP_FILE.exec(this.#path(event.data.name))?.[2] ?? 1)
        else this.#running.get(this.#name(event.data.entryFile))?.names.set(event.data.testId, named(event.data))
        return ''
      case 'test:dequeue':
        if (event.data.entryFile === undefined)
          this.#running.set(this.#name(event.data.name), { names: new Map(), failures: 0, output: '', complete: false })
        return ''
      case 'test:complete':
        return event.data.entryFile === undefined ? this.#fileEnded(event.data) : this.#testEnded(event.data)
      case 'test:stdout':
      case 'test:stderr':
        return this.#wrote(event.data)
      case 'test:fail':
        // A file's process failed outside its tests, and its output has the reason.
        return event.data.entryFile === undefined ? this.#crashed(event.data) : ''
      case 'test:interrupted':
        return this.#whole(`interrupted while these ran: ${[...this.#running.keys()].join(', ')}\n`)
      case 'test:summary':
        return event.data.file === undefined ? '' : this.#describeOutput(this.#name(event.data.file))
      default:
        return ''
    }
  }

  /** The periodic progress line. */
  tick(now: number): string {
    const { columns } = this.#options
    const running = [...this.#running.keys()].join(', ')
    const line = `${clock(now - this.#options.start)}  ${this.durations.length} of ${this.#files} files; ${this.#counts()}; ${running}`
    if (columns === undefined) return `${line}\n`
    const cut = line.length < columns ? line : `${line.slice(0, columns - 2)}…`
    if (cut === this.#line) return ''
    this.#line = cut
    return CLEAR + cut
  }

  end(now: number): string {
    const lines: string[] = []
    if (this.#options.repeat && this.#failures.length > 0) lines.push('All failures once more:', '', ...this.#failures)
    for (const [reason, count] of this.#skipped) lines.push(`skipped: ${count}, ${reason}`)
    const slowest = this.durations.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST)
    lines.push(`slowest: ${slowest.map(({ file, ms }) => `${file} ${Math.round(ms / 1000)} s`).join(', ')}`)
    if (this.#failedPlaces.size > 0) lines.push(`failed: ${[...this.#failedPlaces].join(', ')}`)
    lines.push(`${this.#counts()}; ${this.durations.length} files in ${clock(now - this.#options.start)}`)
    return this.#whole(`${lines.join('\n')}\n`)
  }

  #counts(): string {
    const failed = this.#failures.length === 0 ? '' : `${this.#failures.length} failed, `
    return `${failed}${this.#passed} passed`
  }

  #testEnded(data: Data<'test:complete'>): string {
    const file = this.#name(data.entryFile!)
    if (this.#isFile(data)) this.durations.push({ file: data.name, ms: data.details.duration_ms })
    const running = this.#running.get(file)
    const path = nameOf(running, data)
    running?.names.delete(data.testId)
    if (data.skip !== undefined) {
      const reason = typeof data.skip === 'string' ? data.skip : `as ${file} says`
      this.#skipped.set(reason, (this.#skipped.get(reason) ?? 0) + 1)
      return ''
    }
    if (data.details.passed || data.todo !== undefined) {
      if (data.details.type !== 'suite') this.#passed++
      return ''
    }
    const { error } = data.details
    // Its tests have already reported the reason.
    if (failureType(error) === 'subtestsFailed') return ''
    if (running !== undefined) running.failures++
    const place = data.line === undefined ? file : `${this.#name(data.file ?? file)}:${data.line}`
    return this.#fail(place, `✖ ${path}\n  ${place}`, reasonOf(error))
  }

  #fileEnded(data: Data<'test:complete'>): string {
    const name = this.#name(data.name)
    const file = this.#running.get(name)
    this.#running.delete(name)
    if (this.#isFile(data)) this.durations.push({ file: name, ms: data.details.duration_ms })
    if (data.details.passed || file === undefined) return ''
    if (file.complete) return this.#output(name, file)
    this.#failed.set(name, file)
    return ''
  }

  #wrote({ file, message }: Data<'test:stdout'>): string {
    const name = this.#name(file)
    const kept = this.#running.get(name) ?? this.#failed.get(name)
    if (kept !== undefined) kept.output = (kept.output + message).slice(-MAX_OUTPUT)
    return ''
  }

  #crashed(data: Data<'test:fail'>): string {
    const name = this.#name(data.name)
    const { exitCode, signal } = (data.details.error ?? {}) as { exitCode?: number; signal?: string }
    // The run was aborted before this test started.
    if (ABORTED.has(failureType(data.details.error) ?? '')) return ''
    const how = signal ? `signal ${signal}` : `exit code ${exitCode ?? 'unknown'}`
    const output = this.#failed.get(name)?.output ?? ''
    this.#failed.delete(name)
    return this.#fail(name, `✖ ${name} ended with ${how}`, output.trimEnd())
  }

  /** The runner has delivered all events of a file, whose process may not have exited yet. */
  #describeOutput(name: string): string {
    const running = this.#running.get(name)
    if (running !== undefined) running.complete = true
    const file = this.#failed.get(name)
    this.#failed.delete(name)
    return file === undefined ? '' : this.#output(name, file)
  }

  #output(name: string, { failures, output }: File): string {
    const text = output.trimEnd()
    if (failures === 0) return this.#fail(name, `✖ ${name} failed`, text)
    return text === '' ? '' : this.#whole(`${name} wrote:\n${indent(text)}\n\n`)
  }

  #fail(place: string, head: string, reason: string): string {
    this.#failedPlaces.add(place)
    const text = `${head}\n${reason === '' ? '' : `${indent(reason)}\n`}`
    this.#failures.push(text)
    return this.#whole(`${text}\n`)
  }

  /** Replaces the status line. */
  #whole(text: string): string {
    if (this.#line === '') return text
    this.#line = ''
    return CLEAR + text
  }

  /** A test file runs in its own process, or as a suite in a shared process. */
  #isFile({ name, nesting, entryFile }: Data<'test:complete'>): boolean {
    return entryFile === undefined
      ? !GROUP_FILE.test(this.#path(name))
      : nesting === 0 && GROUP_FILE.test(this.#path(entryFile))
  }

  #name(file: string): string {
    const path = this.#path(file)
    return GROUP_FILE.exec(path)?.[1] ?? path
  }

  #path(file: string): string {
    return file.startsWith('/') ? relative(this.#options.cwd, file) : file
  }
}

function named({ name, parentId }: Data<'test:enqueue'>): { name: string; parent: number | undefined } {
  return { name, parent: parentId }
}

/** Includes the names of the enclosing tests. */
function nameOf(file: File | undefined, { name, parentId }: Data<'test:complete'>): string {
  const path = [name]
  for (let at = file?.names.get(parentId ?? 0); at !== undefined; at = file?.names.get(at.parent ?? 0))
    path.unshift(at.name)
  return path.join(' › ')
}

function failureType(error: unknown): string | undefined {
  return (error as { failureType?: string } | undefined)?.failureType
}

/** The error as Node shows it, without the runner's own lines of the stack. */
function reasonOf(error: Error | undefined): string {
  const cause: unknown = error?.cause ?? error
  const { code, stack } = Object(cause) as { code?: unknown; stack?: string }
  // An assertion error's other properties only repeat its message.
  const text = typeof cause === 'string' ? cause : code === 'ERR_ASSERTION' && stack ? stack : inspect(cause)
  return stripVTControlCharacters(text)
    .split('\n')
    .filter((line) => !/^\s+at (.*node:|new Promise|Array\.map)/.test(line))
    .join('\n')
}

function indent(text: string): string {
  return text.replaceAll(/^(?=.)/gm, '    ')
}

/** Minutes and seconds. */
function clock(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
}
