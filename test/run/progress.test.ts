import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import type { TestEvent } from 'node:test/reporters'
import { Progress } from './progress.ts'

const FIXTURE = join(import.meta.dirname, 'fixture')

/** Returns the reporter's output without a terminal, with machine-dependent parts removed. */
function run(
  files: readonly string[],
  env: NodeJS.ProcessEnv = {},
  more: readonly string[] = [],
): { status: number | null; text: string } {
  const words = [
    ...more,
    '--test',
    '--test-concurrency=1',
    `--test-reporter=${join(import.meta.dirname, 'reporter.ts')}`,
  ]
  const { NODE_TEST_CONTEXT: _, CI: __, ...rest } = process.env
  const { status, stdout } = spawnSync(process.execPath, [...words, ...files.map((one) => `./${one}`)], {
    cwd: FIXTURE,
    env: { ...rest, ...env },
    encoding: 'utf8',
  })
  return {
    status,
    text: stdout
      .replaceAll(/\d+ s\b/g, 'N s')
      .replaceAll(/\d+:\d\d$/gm, 'M:SS')
      .replaceAll(`${FIXTURE}/`, ''),
  }
}

test('little is written while all goes well', () => {
  const { status, text } = run(['passes.ts'])
  assert.equal(status, 0)
  assert.equal(
    text,
    `skipped: 1, no locksmith here
slowest: passes.ts N s
2 passed; 1 files in M:SS
`,
  )
})

const FAILURES = `✖ ends.ts ended with exit code 3
    no such door

✖ a room › has a door
  fails.ts:5
    AssertionError [ERR_ASSERTION]: Expected values to be strictly equal:

    'open' !== 'closed'

        at TestContext.<anonymous> (file://fails.ts:7:12)

`

const SUMMARY = `slowest: FILE N s, FILE N s
failed: ends.ts, fails.ts:5
2 failed, 1 passed; 2 files in M:SS
`

test("failures are printed in full with their file's output, and repeated at the end in CI", () => {
  const { status, text } = run(['ends.ts', 'fails.ts'], { CI: 'true' })
  assert.equal(status, 1)
  assert.equal(
    text.replaceAll(/\w+\.ts(?= N s)/g, 'FILE'),
    `${FAILURES}fails.ts wrote:\n    knocking\n\nAll failures once more:\n\n${FAILURES}${SUMMARY}`,
  )
})

/** Returns the runner's events for a file being queued, started and finished. */
function events(name: string): readonly TestEvent[] {
  const data = { name, nesting: 0, testId: 1, parentId: 0, tags: [], type: 'test' as const }
  return [
    { type: 'test:enqueue', data },
    { type: 'test:dequeue', data },
    { type: 'test:complete', data: { ...data, testNumber: 1, details: { passed: true, duration_ms: 1000 } } },
  ]
}

test('files that share a process are reported separately', () => {
  const progress = new Progress({ repeat: false, cwd: '/', start: 0 })
  const group = events('.tests/house.2.mjs')
  progress.event(group[0]!)
  progress.event(group[1]!)
  for (const file of ['door.test.ts', 'wall.test.ts']) {
    const [found, , ended] = events(file)
    for (const { type, data } of [found!, ended!])
      progress.event({
        type,
        data: {
          ...data,
          entryFile: '/.tests/house.2.mjs',
          ...(type === 'test:complete' && { details: { passed: true, duration_ms: 2000, type: 'suite' } }),
        },
      } as TestEvent)
    if (file === 'door.test.ts') assert.equal(progress.tick(1000), '0:01  1 of 2 files; 0 passed; house\n')
  }
  progress.event(group[2]!)
  assert.equal(progress.end(4000), 'slowest: door.test.ts 2 s, wall.test.ts 2 s\n0 passed; 2 files in 0:04\n')
})

test('a terminal shows one progress line, which is cleared for permanent output', () => {
  const progress = new Progress({ columns: 44, repeat: false, cwd: '/', start: 0 })
  const [found, started, ended] = events('test/door.test.ts')
  const [, next] = events('test/window.test.ts')
  assert.equal(progress.event(found!) + progress.event(found!) + progress.event(started!), '')
  const clear = '\r\u001b[K'
  assert.equal(progress.tick(61_000), `${clear}1:01  0 of 2 files; 0 passed; test/door.te…`)
  assert.equal(progress.tick(61_999), '')
  progress.event(ended!)
  progress.event(next!)
  assert.equal(progress.tick(62_000), `${clear}1:02  1 of 2 files; 0 passed; test/window.…`)
  assert.equal(progress.end(63_000), `${clear}slowest: test/door.test.ts 1 s\n0 passed; 1 files in 1:03\n`)
})

test('a file that does not exit is stopped, and reports what keeps it alive', () => {
  const limit = `--import=${join(import.meta.dirname, 'limit.js')}`
  const { status, text } = run(['stays.ts'], { TENANTRY_TEST_MINUTES: '0.1' }, [limit])
  assert.equal(status, 1)
  assert.match(text, /✖ stays\.ts ended with exit code 1\n {4}not over after 0\.1 minutes; what keeps it: .*Timeout/)
})

test('the time limit of a file starts again after each test', () => {
  const { status, text } = run(['advances.ts'], {}, [`--import=${join(import.meta.dirname, 'limit.js')}`])
  assert.equal(status, 0, text)
})
