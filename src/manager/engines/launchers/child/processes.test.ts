import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { test, type TestContext } from 'node:test'
import { SPARE_DELAY_MS, SPARE_LINGER_MS, ProcessPool } from './processes.ts'

const ECHO = 'process.on("message", (orders) => process.send(orders))'

function setUp(t: TestContext, { failsAhead = false } = {}) {
  const started: { readonly child: ChildProcess; readonly ahead: boolean }[] = []
  const timers = new Set<{ readonly delay: number; readonly run: () => void }>()
  const processes = new ProcessPool({
    clock: {
      after(delay, run) {
        const timer = { delay, run }
        timers.add(timer)
        return () => void timers.delete(timer)
      },
    },
    start(ahead) {
      if (ahead && failsAhead) throw new Error('spawn ENOMEM')
      const child = spawn(process.execPath, ['-e', ECHO], { stdio: ['ignore', 'pipe', 'inherit', 'ipc'] })
      started.push({ child, ahead })
      return child
    },
  })
  t.after(() => started.forEach(({ child }) => child.kill('SIGKILL')))
  return {
    processes,
    started,
    pass(milliseconds: number): void {
      for (const timer of Array.from(timers)) if (timer.delay <= milliseconds && timers.delete(timer)) timer.run()
    },
    /** Takes a process and reports it as ready. */
    async take(of: string): Promise<ChildProcess> {
      const child = processes.take()
      child.send(of)
      assert.deepEqual(await once(child, 'message'), [of, undefined])
      processes.prepare()
      return child
    },
  }
}

async function end(child: ChildProcess): Promise<void> {
  child.ref()
  child.kill('SIGKILL')
  await once(child, 'close')
}

test('ProcessPool starts a spare only after the first process is taken', async (t) => {
  const { started, pass, take } = setUp(t)
  pass(SPARE_LINGER_MS)
  assert.equal(started.length, 0)
  await take('a')
  assert.equal(started.length, 1)
  pass(SPARE_DELAY_MS)
  assert.equal(await take('b'), started[1]!.child)
  assert.deepEqual(
    started.map(({ ahead }) => ahead),
    [false, true],
  )
})

test('ProcessPool starts one spare after the last of several starts', async (t) => {
  const { started, pass, take } = setUp(t)
  await Promise.all([take('a'), take('b'), take('c')])
  pass(SPARE_DELAY_MS)
  pass(SPARE_LINGER_MS)
  assert.deepEqual(
    started.map(({ ahead }) => ahead),
    [false, false, false, true],
  )
  assert.equal(started[3]!.child.killed, false)
})

for (const first of ['the last one ends', 'the next one is prepared'])
  test(`ProcessPool stops the spare some time after the last process if first ${first}`, async (t) => {
    const { started, pass, take } = setUp(t)
    const child = await take('a')
    if (first === 'the next one is prepared') pass(SPARE_DELAY_MS)
    await end(child)
    pass(SPARE_DELAY_MS)
    assert.equal(started[1]!.child.killed, false)
    pass(SPARE_LINGER_MS)
    assert.equal(started[1]!.child.killed, true)
  })

test('ProcessPool does not stop a spare that is taken while it lingers', async (t) => {
  const { processes, pass, take } = setUp(t)
  await end(await take('a'))
  pass(SPARE_DELAY_MS)
  const child = processes.take()
  pass(SPARE_LINGER_MS)
  assert.equal(child.killed, false)
})

test('ProcessPool neither assigns nor keeps restarting a spare that has exited', async (t) => {
  const { started, pass, take } = setUp(t)
  await take('a')
  pass(SPARE_DELAY_MS)
  await end(started[1]!.child)
  pass(SPARE_LINGER_MS)
  assert.equal(started.length, 2)
  assert.equal(await take('b'), started[2]!.child)
})

test('ProcessPool starts a process on demand if the spare failed to start', async (t) => {
  const { started, pass, take } = setUp(t, { failsAhead: true })
  await take('a')
  pass(SPARE_DELAY_MS)
  assert.equal(await take('b'), started[1]!.child)
})

test('ProcessPool keeps and starts no spare after close', async (t) => {
  const { processes, started, pass, take } = setUp(t)
  await take('a')
  pass(SPARE_DELAY_MS)
  processes.close()
  processes.prepare()
  pass(SPARE_LINGER_MS)
  assert.deepEqual(
    started.map(({ child }) => child.killed),
    [false, true],
  )
})
