/**
 * Runs the tests of one scope, or with --folders=A,B those of them below the folders. With TENANTRY_RECORD=true, it writes
 * their durations to test/durations.txt.
 */
import { spawnSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { run } from 'node:test'
import type { TestEvent } from 'node:test/reporters'
import { pathToFileURL } from 'node:url'
import { planRun, SCOPES, type TestFile, type TestProcess } from './plan.ts'
import Reporter from './reporter.ts'

const DURATIONS_FILE = 'test/durations.txt'
/** Tests wait for about half of their time. The upper bound limits their memory. */
const CONCURRENCY = Math.min(2 * availableParallelism() + 1, 8)

const FOLDERS_FLAG = '--folders='

const words = process.argv.slice(2)
const folders = words
  .find((word) => word.startsWith(FOLDERS_FLAG))
  ?.slice(FOLDERS_FLAG.length)
  .split(',')
const flag =
  words.filter((word) => !word.startsWith(FOLDERS_FLAG)).join(' ') ||
  (process.env['CI'] === 'true' ? '--gate' : '--quick')
const scope =
  SCOPES.find((name) => flag === `--${name}`) ??
  fail(`${flag} is unknown; give files, or one of --${SCOPES.join(', --')}`)
const paths = globSync('{src,test}/**/*.test.ts').sort()
const recorded = readDurations()
const isChosen = ({ path }: TestFile): boolean => folders?.some((folder) => path.startsWith(`${folder}/`)) ?? true
const plan = planRun(describeFiles().filter(isChosen), scope, recorded)
const omitted = paths.length - [...plan.concurrent, ...plan.alone].flatMap(({ files }) => files).length
if (omitted === paths.length) fail(`${words.join(' ')} selects no file`)
if (omitted > 0) process.stdout.write(`${omitted} of ${paths.length} files are left to "npm run test:all"\n`)

// Read by test/support/kubernetes.ts. Building kubectl takes minutes, so the quick tests report skips without it.
if (scope === 'quick') process.env['TENANTRY_TESTS'] = 'quick'
else runScript('scripts/kubernetes.ts', 'kubectl')
runScript('scripts/tested.ts')
// Read by test/support/tenantry.ts.
process.env['TENANTRY_PROGRAM'] = resolve('.tests/program/bin/tenantry.js')

const reporter = new Reporter()
await pipeline(runPlan(), reporter, process.stdout, { end: false })
if (process.env['TENANTRY_RECORD'] === 'true') writeDurations()

async function* runPlan(): AsyncGenerator<TestEvent> {
  yield* runProcesses(plan.concurrent, CONCURRENCY)
  yield* runProcesses(plan.alone, 1)
}

async function* runProcesses(processes: readonly TestProcess[], concurrency: number): AsyncGenerator<TestEvent> {
  if (processes.length === 0) return
  const execArgv = ['./imports.js', './limit.js'].map((name) => `--import=${import.meta.resolve(name)}`)
  // Unlike `node --test`, this keeps the order of the files.
  const events: AsyncIterable<TestEvent> = run({ files: processes.map(writeEntry), concurrency, execArgv })
  for await (const event of events) {
    if (event.type === 'test:summary' && !event.data.success) process.exitCode = 1
    yield event
  }
}

/** Returns the file that the process runs. */
function writeEntry({ name, files }: TestProcess): string {
  if (name === files[0]) return name
  // `progress.ts` recognises the groups by this path.
  const entry = `.tests/${name}.${files.length}.mjs`
  const urls = files.map((path) => [path, pathToFileURL(path).href])
  mkdirSync(dirname(entry), { recursive: true })
  writeFileSync(
    entry,
    `import { suite } from 'node:test'
for (const [name, url] of ${JSON.stringify(urls)}) suite(name, async () => void (await import(url)))
`,
  )
  return entry
}

function describeFiles(): TestFile[] {
  const long = readList('test/long.txt')
  const full = readList('test/full.txt')
  const realTime = readList('test/real-time.txt')
  return paths.map((path) => ({
    path,
    tier: full.has(path) ? 'full' : long.has(path) ? 'gate' : 'quick',
    // The tests of a shared suite may be seeded too.
    isSeeded: /'fast-check'|SEED|\/seed\.ts'|\.suite\.ts'/.test(readFileSync(path, 'utf8')),
    needsRealTime: realTime.has(path),
  }))
}

function readLines(file: string): string[] {
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.map((line) => line.replace(/#.*/, '').trim()).filter((line) => line !== '')
}

function readList(list: string): Set<string> {
  const names = readLines(list)
  for (const name of names) if (!paths.includes(name)) fail(`${list} names ${name}, which does not exist`)
  return new Set(names)
}

function readDurations(): Map<string, number> {
  const rows = readLines(DURATIONS_FILE).map((line) => line.split(' '))
  return new Map(rows.map(([path, seconds]) => [path!, Number(seconds)]))
}

function writeDurations(): void {
  for (const { file, ms } of reporter.progress.durations) recorded.set(file, Math.round(ms / 1000))
  const rows = paths.filter((path) => recorded.has(path)).map((path) => `${path} ${recorded.get(path)!}\n`)
  writeFileSync(
    DURATIONS_FILE,
    `# Seconds of each file on 2 cores. TENANTRY_RECORD=true records them.\n${rows.join('')}`,
  )
}

function runScript(...args: string[]): void {
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' })
  if (status !== 0) fail(`${args.join(' ')} failed; see its output above`)
}

function fail(message: string): never {
  process.stderr.write(`npm test: ${message}\n`)
  process.exit(1)
}
