import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import fc from 'fast-check'
import { TimeSlicer } from './time-slicer.ts'

/** A manual event loop: only `work` advances the time, and only `poll` starts a round. */
class Loop {
  now = 0
  readonly #later: (() => void)[] = []
  readonly #behind: (() => void)[] = []
  readonly #timers = new Set<{ due: number; run: () => void }>()
  readonly timeSlicer: TimeSlicer
  rounds = 0
  readonly log: string[] = []
  readonly busyMs: Record<string, number> = {}
  readonly stalls: [string, number][] = []

  constructor(slice = 1, shared = slice, grace = 0) {
    this.timeSlicer = new TimeSlicer({
      slice,
      shared,
      grace,
      clock: () => this.now,
      onBusy: (id, milliseconds) => (this.busyMs[id] = (this.busyMs[id] ?? 0) + milliseconds),
      onStall: (id, milliseconds) => this.stalls.push([id, milliseconds]),
      later: (run) => this.#later.push(run),
      behind: (run) => this.#behind.push(run),
      after: (delayMs, run) => {
        const timer = { due: this.now + delayMs, run }
        this.#timers.add(timer)
        return () => this.#timers.delete(timer)
      },
    })
  }

  /** Runs work in pieces of the given duration. */
  async work(id: string, pieces: number, each: number, urgent = false): Promise<void> {
    for (let i = 0; i < pieces; i++) {
      const wait = this.timeSlicer.enter(id, urgent)
      if (wait !== undefined) await wait
      this.log.push(`${id}${i}`)
      this.now += each
    }
  }

  /** Runs a step for a tenant with many tasks in flight. */
  async workInBackground(id: string, stepMs = 1): Promise<void> {
    const wait = this.timeSlicer.follow(id, 100)
    if (wait !== undefined) await wait
    this.now += stepMs
  }

  /** Simulates one I/O poll and runs the work that it releases. Returns false if nothing is waiting. */
  async poll(): Promise<boolean> {
    await settle()
    this.log.push('|')
    const rounds = this.#later.splice(0)
    for (const timer of this.#timers) if (timer.due <= this.now && this.#timers.delete(timer)) rounds.push(timer.run)
    this.rounds += rounds.length
    for (const run of rounds) run()
    await settle()
    for (let next = this.#behind.shift(); next !== undefined; next = this.#behind.shift()) {
      next()
      await settle()
    }
    return rounds.length > 0
  }
}

const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

describe('TimeSlicer', () => {
  test('each of many heavy tenants is busy most of the time, and a light one only while it runs', async () => {
    const loop = new Loop(1)
    const light = loop.work('light', 1, 0.25)
    await loop.poll()
    const heavy = 'abcdefgh'.split('').map((id) => loop.work(id, 40, 0.5))
    while (await loop.poll());
    await Promise.all([light, ...heavy])
    const { light: lightMs, ...others } = loop.busyMs
    assert.equal(lightMs, 0.25)
    assert.deepEqual(
      Object.values(others).map((ms) => ms > 0.8 * loop.now),
      Array(8).fill(true),
    )
  })

  test('a light tenant never waits, and a heavy one waits after its time slice', async () => {
    const loop = new Loop(1)
    const big = loop.work('big', 6, 0.5)
    await settle()
    assert.deepEqual(loop.log, ['big0', 'big1'])
    const small = loop.work('small', 1, 0.1)
    await small
    await loop.poll()
    while (await loop.poll());
    await big
    assert.deepEqual(loop.log.join(' '), 'big0 big1 small0 | big2 big3 | big4 big5 | |')
    assert.equal(loop.timeSlicer.waiting, 0)
  })

  test("urgent work does not wait for its tenant's backlog", async () => {
    const loop = new Loop(1)
    for (let i = 0; i < 20; i++) void loop.work('a', 1, 1)
    const urgent = loop.work('a', 3, 1, true).then(() => loop.now)
    while (await loop.poll());
    assert.equal(await urgent, 6)
  })

  test("a list does not wait for its tenant's backlog of background work", async () => {
    const loop = new Loop(1)
    for (let i = 0; i < 100; i++) void loop.workInBackground('a')
    const list = loop.work('a', 3, 1).then(() => loop.now)
    while (await loop.poll());
    assert.equal(await list, 6)
  })

  test("background work does not wait for its tenant's backlog of requests", async () => {
    const loop = new Loop(1)
    for (let i = 0; i < 100; i++) void loop.work('a', 1, 1, i % 2 === 0)
    const step = loop.workInBackground('a').then(() => loop.now)
    while (await loop.poll());
    assert.equal(await step, 5)
  })

  for (const urgent of [false, true])
    test(`a scan in short steps gets whole slices between ${urgent ? 'urgent' : 'other'} requests of its tenant`, async () => {
      const loop = new Loop(1)
      const writers = Array.from({ length: 10 }, () => loop.work('a', 30, 1, urgent))
      // The scan takes 4 ms alone, and the writers take 300 ms.
      const scan = loop.work('a', 400, 0.01).then(() => loop.now)
      while (await loop.poll());
      await Promise.all(writers)
      const finishedAt = await scan
      assert.ok(finishedAt < 80, `the scan ended after ${finishedAt} ms`)
    })

  test('heavy background work takes long slices only until a quiet tenant appears, and again after its silence', async () => {
    const loop = new Loop(0.5, 0.15, 20)
    for (let i = 0; i < 500; i++) void loop.workInBackground('ab'[i % 2], 0.25)
    const measureLongestTick = async (): Promise<number> => {
      let longestMs = 0
      for (let i = 0; i < 20; i++) {
        const before = loop.now
        await loop.poll()
        longestMs = Math.max(longestMs, loop.now - before)
      }
      return longestMs
    }
    assert.equal(await measureLongestTick(), 2)
    assert.equal(loop.timeSlicer.enter('quiet'), undefined)
    assert.equal(await measureLongestTick(), 0.25)
    for (const [passedMs, tickMs] of [
      [1900, 0.25],
      [100, 2],
    ]) {
      loop.now += passedMs
      void loop.timeSlicer.follow('a', 64)
      assert.equal(await measureLongestTick(), tickMs)
    }
  })

  test('heavy background work takes short slices soon after light work, even while no other tenant is active', async () => {
    const loop = new Loop(0.5, 0.15)
    /** Returns how many of three steps start without waiting. */
    const countImmediate = async (inFlight: number): Promise<number> => {
      let count = 0
      for (let i = 0; i < 3; i++) {
        if (loop.timeSlicer.follow('a', inFlight) !== undefined) continue
        count++
        loop.now += 0.2
      }
      while (await loop.poll()) loop.now += 0.1
      return count
    }
    assert.equal(await countImmediate(1), 3, 'with little in flight')
    assert.equal(await countImmediate(64), 1, 'with much in flight')
    assert.equal(await countImmediate(1), 1, 'between two waves')
    loop.now += 1000
    assert.equal(await countImmediate(1), 3, 'with little again')
  })

  test('the background steps of many light tenants share a budget per tick, and resume in order', async () => {
    const loop = new Loop()
    const step = async (id: string): Promise<void> => {
      const wait = loop.timeSlicer.follow(id, 1)
      if (wait !== undefined) await wait
      loop.log.push(id)
      loop.now += 4
    }
    for (const id of 'abcdefgh') void step(id)
    while (await loop.poll());
    void step('lone')
    assert.equal(loop.log.join(' '), 'a b c | d e f | g h | | lone')
  })

  /**
   * Runs a backlog of background steps for 200 ms, and returns their start times. Each light tenant takes a step every
   * `everyMs` within `during`, and the event loop is otherwise idle.
   */
  async function runBacklog(
    { lights = 9, everyMs = 5, stepMs = 1, during = [0, 200] },
    loop = new Loop(0.5, 0.15, 20),
  ): Promise<number[]> {
    const starts: number[] = []
    void settle().then(async () => {
      for (;;) {
        await loop.timeSlicer.follow('busy', 64)
        if (loop.now >= 200) return
        starts.push(loop.now)
        loop.now += stepMs
      }
    })
    for (let due = during[0]!; loop.now < 200; loop.now += 0.02) {
      if (loop.now >= due && due <= during[1]!) {
        for (let i = 0; i < lights; i++) assert.equal(loop.timeSlicer.follow(`light-${i}`, 1), undefined)
        due = loop.now + everyMs
      }
      await loop.poll()
    }
    return starts
  }

  test('a busy tenant does not get the gaps between the steps of light tenants', async () => {
    const { length } = (await runBacklog({})).filter((at) => at >= 100)
    assert.ok(length >= 4 && length <= 10, `${length} steps`)
  })

  test("a busy tenant pauses for the steps of a light tenant's occasional pod, and then continues", async () => {
    const starts = await runBacklog({ lights: 1, during: [100, 122] })
    assert.deepEqual(
      starts.filter((at) => at > 101 && at < 130),
      [],
    )
    assert.ok(starts.length >= 135, `${starts.length} steps`)
  })

  test('a busy tenant that waits for reservations does not keep the event loop turning', async () => {
    const loop = new Loop(0.5, 0.15, 20)
    await runBacklog({}, loop)
    // The loop polls 10,000 times in these 200 ms.
    assert.ok(loop.rounds < 500, `${loop.rounds} rounds`)
  })

  test('a busy tenant whose steps are shorter than a sleep keeps its share', async () => {
    const { length } = (await runBacklog({ lights: 1, stepMs: 0.2 })).filter((at) => at >= 100)
    // A third of 100 ms has room for 166 steps.
    assert.ok(length >= 155 && length <= 175, `${length} steps`)
  })

  test("a light tenant's request does not wait for the end of a sleep", async () => {
    const loop = new Loop(0.15)
    loop.now = 1000
    void loop.timeSlicer.reserve('light')
    void loop.workInBackground('busy')
    while (await loop.poll());
    void loop.work('light', 2, 0.2)
    while (await loop.poll());
    assert.deepEqual([loop.log.includes('light1'), loop.timeSlicer.waiting], [true, 1])
  })

  test('a backlog of requests yields to light tenants, but not to its own background work', async () => {
    /** Returns the milliseconds that 40 requests of 0.2 ms take. */
    const runRequests = async (light: string): Promise<number> => {
      const loop = new Loop(0.15)
      void loop.timeSlicer.follow(light, 1)
      for (let i = 0; i < 40; i++) void loop.work('busy', 1, 0.2)
      while (loop.timeSlicer.waiting > 0) {
        await loop.poll()
        loop.now += 0.005
        if (light !== 'busy') void loop.timeSlicer.follow(light, 1)
      }
      return loop.now
    }
    assert.ok((await runRequests('light')) > 20)
    assert.ok((await runRequests('busy')) < 9)
  })

  test('a steady stream of one light tenant reserves only its own share', async () => {
    const starts = await runBacklog({ lights: 1 })
    assert.ok(starts.find((at) => at > 5)! < 65, 'the first pause ends')
    const { length } = starts.filter((at) => at >= 100)
    assert.ok(length >= 28 && length <= 50, `${length} steps in the second half`)
  })

  test('a busy tenant gets the time that light tenants leave for longer than a gap', async () => {
    const { length } = await runBacklog({ everyMs: 45 })
    assert.ok(length >= 120, `${length} steps`)
  })

  test('neither many light tenants nor one long step stall a busy tenant', async () => {
    assert.ok((await runBacklog({ lights: 200 })).length >= 5)
    assert.ok((await runBacklog({ stepMs: 30 })).length >= 2)
  })

  test('an indivisible step that overruns its slice is charged', async () => {
    const loop = new Loop(1)
    const all = [loop.work('long', 2, 10), loop.work('b', 20, 1)]
    for (let i = 0; i < 40; i++) await loop.poll()
    await Promise.all(all)
    const between = loop.log.slice(loop.log.indexOf('long0'), loop.log.indexOf('long1'))
    assert.ok(between.filter((entry) => entry.startsWith('b')).length >= 9, loop.log.join(' '))
  })

  test('an overrun is repaid with the time that other tenants ran, not with rounds', async () => {
    const loop = new Loop(0.1)
    const all = [loop.work('long', 2, 5), loop.work('b', 20, 1)]
    for (let i = 0; i < 400; i++) await loop.poll()
    await Promise.all(all)
    const between = loop.log.slice(loop.log.indexOf('long0'), loop.log.indexOf('long1'))
    const had = between.filter((entry) => entry.startsWith('b')).length
    assert.ok(had >= 4 && had <= 8, loop.log.join(' '))
  })

  test('a gap of a second between turns is reported as a stall, and a long backlog that advances is not', async () => {
    const loop = new Loop(1)
    loop.now = 5000
    const overrun = loop.work('long', 1, 3000)
    const waited = loop.work('long', 1, 0).then(() => loop.now - 8000)
    const backlog = Array.from({ length: 200 }, () => loop.work('steady', 1, 10))
    while (await loop.poll());
    await Promise.all([overrun, ...backlog])
    assert.deepEqual(loop.stalls, [['long', await waited]])
  })

  /** Runs tenants for 600 ms. Sockets and commits take `unattributedMs` after each round in which a step ran. */
  async function runWithUnattributedTime(stepsMs: Record<string, number>, unattributedMs: number) {
    const loop = new Loop(0.5, 0.15)
    const starts = Object.entries(stepsMs).map(async ([id, stepMs]) => {
      const times: number[] = []
      while (loop.now < 600) {
        await loop.timeSlicer.enter(id)
        times.push(loop.now)
        loop.now += stepMs
      }
      return times
    })
    for (let before = 0; await loop.poll(); before = loop.now) if (loop.now > before) loop.now += unattributedMs
    return Promise.all(starts)
  }

  test('a tenant in debt is not charged for the unattributed time of the tenants that run meanwhile', async () => {
    for (const times of await runWithUnattributedTime({ a: 3, b: 1, c: 1, d: 1 }, 1)) {
      const longestWaitMs = Math.max(...times.slice(1).map((at, i) => at - times[i]!))
      assert.ok(longestWaitMs < 50, `a tenant waited for ${longestWaitMs} ms`)
    }
  })

  test('unattributed time of later rounds doubles the debt of the tenant that used the most', async () => {
    const [heavy] = await runWithUnattributedTime({ heavy: 5, light: 0.2 }, 1)
    // Each step of 5 ms is followed by a wait of twice that.
    assert.equal(Math.round(600 / heavy!.length), 15)
  })

  test("urgent work precedes its tenant's other work", async () => {
    const loop = new Loop(1)
    const all = [...Array.from({ length: 5 }, (_, i) => loop.work('x', 1, 1 + i)), loop.work('x', 1, 0.25, true)]
    assert.equal(loop.timeSlicer.waiting, 5)
    assert.equal(loop.now, 1)
    await loop.poll()
    assert.equal(loop.now, 3.25)
    for (let i = 0; i < 40; i++) await loop.poll()
    await Promise.all(all)
  })

  test('for any workload, all work finishes, time is shared and rounds are short', async () => {
    const one = fc.record({
      id: fc.constantFrom('a', 'b', 'c'),
      pieces: fc.integer({ min: 1, max: 12 }),
      each: fc.constantFrom(0.1, 0.4, 0.9),
      urgent: fc.boolean(),
    })
    await fc.assert(
      fc.asyncProperty(fc.array(one, { minLength: 1, maxLength: 8 }), async (works) => {
        const loop = new Loop(1)
        const all = works.map(({ id, pieces, each, urgent }) => loop.work(id, pieces, each, urgent))
        for (let i = 0; i < 500; i++) {
          const before = loop.now
          const going = await loop.poll()
          assert.ok(i === 0 || loop.now - before < 1 + 0.9 + 1e-9, `a round of ${loop.now - before}`)
          if (!going) break
        }
        await Promise.all(all)
        assert.equal(loop.timeSlicer.waiting, 0)
      }),
      { numRuns: 40 },
    )
  })
})
