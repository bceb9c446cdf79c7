import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../client/contract.ts'
import type { Clock } from '../client/clock.ts'
import { errors, StatusError } from '../machinery/status.ts'
import type { ControllerContext, ControllerFactory, Log } from './contract.ts'
import { StoreError } from '../store/error.ts'
import { ControllerEngine } from './engine.ts'

/** The controllers of these tests make no API calls. */
const client = {} as Client

function recording(): { log: Log; lines: string[] } {
  const lines: string[] = []
  const write =
    (level: string) =>
    (msg: string, fields: Record<string, unknown> = {}): void =>
      void lines.push(`${level} ${msg} ${String(fields['key'])} ${String(fields['error'])}`)
  return { lines, log: { debug: write('debug'), info: write('info'), warn: write('warn'), error: write('error') } }
}

/** A factory, and its context once it runs. */
function controller(reconcile: (key: string) => Promise<void>): {
  factory: ControllerFactory
  context(): ControllerContext
} {
  let own: ControllerContext | undefined
  return {
    factory: (context) => {
      own = context
      return { name: 'test', start: () => {}, reconcile }
    },
    context: () => own!,
  }
}

const waitTicks = async (count = 20): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve))
}

test('the engine reconciles keys of all clusters round-robin, one worker per key', async () => {
  const { log } = recording()
  const engine = new ControllerEngine({ log, concurrency: 1 })
  const seen: string[] = []
  const [one, two] = ['one', 'two'].map((id) => {
    const instance = controller(async (key) => void seen.push(`${id}:${key}`))
    engine.add({ id, client }, [instance.factory])
    return instance.context()
  })
  for (const key of ['a', 'b', 'a']) one!.enqueue(key)
  two!.enqueue('a')
  await waitTicks()
  // The second `a` was added while the first was being reconciled.
  assert.deepEqual(seen, ['one:a', 'two:a', 'one:b', 'one:a'])
  assert.throws(() => engine.add({ id: 'one', client }, []), /are already running/)
  await engine.close()
})

test('a failure is retried and logged once per key and minute, and a conflict or a stop is not a warning', async () => {
  let time = 0
  const timers: { due: number; run: () => void }[] = []
  const clock: Clock = {
    now: () => time,
    steady: () => time,
    after: (delay, run) => {
      const timer = { due: time + delay, run }
      timers.push(timer)
      return () => void timers.splice(timers.indexOf(timer), 1)
    },
  }
  const { log, lines } = recording()
  const failed: boolean[] = []
  const metrics = { worked: (_: string, __: string, ___: number, ____: number, one: boolean) => void failed.push(one) }
  const engine = new ControllerEngine({ log, clock, metrics })
  let tries = 0
  const instance = controller(async (key) => {
    tries++
    if (key === 'conflict') throw errors.conflict({ group: '', resource: 'pods' }, 'x')
    if (key === 'ending')
      throw new StatusError({ code: 403, details: { causes: [{ reason: 'NamespaceTerminating' }] } })
    if (key === 'stopping') throw new StoreError('closed', 'keyspace c was released')
    if (tries < 4) throw errors.internal('broken')
  })
  engine.add({ id: 'c', client }, [instance.factory])
  instance.context().enqueue('k')
  await waitTicks()
  for (const wait of [5, 10, 20]) {
    time += wait
    for (const timer of timers.splice(0)) timer.run()
    await waitTicks()
  }
  assert.equal(tries, 4)
  assert.deepEqual(failed, [true, true, true, false])
  assert.deepEqual(lines, ['warn reconcile failed k Internal error occurred: broken'])
  assert.equal(timers.length, 0)
  instance.context().enqueue('conflict')
  await waitTicks()
  assert.match(lines.at(-1)!, /^debug reconcile will be retried conflict/)
  instance.context().enqueue('ending')
  await waitTicks()
  assert.match(lines.at(-1)!, /^debug reconcile will be retried ending/)
  instance.context().enqueue('stopping')
  await waitTicks()
  assert.match(lines.at(-1)!, /^debug reconcile will be retried stopping/)
  await engine.close()
})

test('a stopped cluster is left alone, and can be added again', async () => {
  const { log, lines } = recording()
  const engine = new ControllerEngine({ log })
  const seen: string[] = []
  const gate = Promise.withResolvers<void>()
  const instance = controller(async (key) => {
    seen.push(key)
    await gate.promise
    throw new Error('the client was closed')
  })
  const running = engine.add({ id: 'c', client }, [instance.factory])
  const old = instance.context()
  old.enqueue('under-way')
  await waitTicks()
  running.stop()
  assert.equal(old.signal.aborted, true)
  old.enqueue('late')
  gate.resolve()
  await waitTicks()
  assert.deepEqual(seen, ['under-way'])
  assert.deepEqual(lines, [])
  assert.equal(engine.backlog(), 0)
  engine.add({ id: 'c', client }, []).stop()
  await engine.close()
})

test('synchronous reconciles yield the event loop in between', async () => {
  const { log } = recording()
  const engine = new ControllerEngine({ log })
  let inTick = 0
  let most = 0
  let left = 200
  const done = Promise.withResolvers<void>()
  const instance = controller(async () => {
    most = Math.max(most, ++inTick)
    for (const end = performance.now() + 1; performance.now() < end;);
    if (--left === 0) done.resolve()
  })
  engine.add({ id: 'one', client }, [instance.factory])
  for (let i = 0; i < left; i++) instance.context().enqueue(`key-${i}`)
  const sample = (): void => {
    inTick = 0
    if (left > 0) setImmediate(sample)
  }
  setImmediate(sample)
  await done.promise
  assert.ok(most <= 12, `${most} keys of one millisecond each in one tick`)
  await engine.close()
})
