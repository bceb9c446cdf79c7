/**
 * Attributes CPU time and memory growth to virtual clusters, from the watchdog's samples of whose turn it is. Pure. Sampling
 * costs the main thread nothing, and is exact enough for the long steps that earn a strike.
 */
import { MAX_CRASH_SUSPECTS, MAX_SUSPECTS } from './blame.ts'
import type { Culprit, Observations, WatchedCluster } from './evidence.ts'
import { getSlot, getWork, MIN_BLOCK_MS, type Block } from './protocol.ts'

const MIB = 1 << 20
const BUSY_HALF_LIFE_MS = 30_000
const GROWTH_HALF_LIFE_MS = 300_000
/** A hypervisor can charge the pause of a virtual machine to the thread that was running, so one sample counts at most this. */
const MAX_SAMPLE_MS = 250
/** Memory is about to run out if the process has grown by one share of the limit, and has reached the other. */
const MEMORY_GROWTH_SHARE = 1 / 8
const MEMORY_USED_SHARE = 3 / 4
/** A cluster gets at most three quarters of the growth in a sample in which another cluster has had a turn too. */
const DOMINANT_SHARE = 0.8
/** A cluster is no suspect below this share of the highest score. */
const MIN_SCORE_SHARE = 1 / 20
/** Before V8 gives up on a full heap, it collects it several times in a row, in the turn of any cluster. */
const MAX_COLLECTION_MS_PER_MIB = 8

/** What has happened since the previous sample. */
export interface Sample {
  readonly elapsedMs: number
  /** The CPU time of the main thread. */
  readonly cpuMs: number
  /** The resident memory of the process, and the amount at which the process ends. */
  readonly usedBytes: number
  readonly limitBytes: number
  /** The current value of `CELL.turn`. */
  readonly turn: number
  /** Whether the event loop has not turned. */
  readonly isBlocked: boolean
}

/** The amounts decay with their half-life. */
interface Tally {
  readonly slot: number
  cluster: WatchedCluster
  /** The number of the cluster's latest turn, or 0. */
  turn: number
  busyMs: number
  grownBytes: number
  /** The part of `grownBytes` from samples in which the cluster has had a turn. */
  ownBytes: number
  /** The samples with a turn of the cluster, and those among them in which memory has grown. */
  samples: number
  growingSamples: number
}

/** What one cluster has used since the event loop last turned. */
interface Step {
  work: Culprit['work']
  cpuMs: number
  grownBytes: number
}

export class Investigator {
  /** The CPU time since the event loop last turned. */
  blockedMs = 0
  /** How much the latest sample has raised the peak of the memory. */
  grownBytes = 0
  readonly #turns: Float64Array
  readonly #heapLimitBytes: number
  readonly #tallies = new Map<number, Tally>()
  readonly #steps = new Map<Tally, Step>()
  #sample: Sample = { elapsedMs: 0, cpuMs: 0, usedBytes: 0, limitBytes: Infinity, turn: 0, isBlocked: false }
  /** Only memory above this mark is growth, so that garbage counts once. It sinks towards the current use. */
  #peakBytes = 0
  #totalGrownBytes = 0
  /** The cluster that has had the latest turn. */
  #latest: Tally | undefined

  /** @param turns see `WatchdogData.turns` */
  constructor(turns: Float64Array, heapLimitBytes: number) {
    this.#turns = turns
    this.#heapLimitBytes = heapLimitBytes
  }

  setCluster(slot: number, cluster: WatchedCluster | undefined): void {
    const tally = this.#tallies.get(slot)
    if (cluster !== undefined && tally !== undefined) tally.cluster = cluster
    else if (cluster !== undefined) {
      const amounts = { busyMs: 0, grownBytes: 0, ownBytes: 0, samples: 0, growingSamples: 0 }
      this.#tallies.set(slot, { slot, cluster, turn: 0, ...amounts })
    } else if (tally !== undefined) {
      this.#tallies.delete(slot)
      this.#steps.delete(tally)
      if (this.#latest === tally) this.#latest = undefined
    }
  }

  /** Leaves out the growth since the previous sample, during which no cluster has had a turn. */
  skipGrowth(usedBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, usedBytes)
  }

  /** Returns the block that has just ended, if it was long. */
  observe(sample: Sample): Block | undefined {
    this.#sample = sample
    const cpuMs = Math.min(MAX_SAMPLE_MS, sample.cpuMs)
    this.grownBytes = Math.max(0, sample.usedBytes - this.#peakBytes)
    this.skipGrowth(sample.usedBytes)
    const current = this.#tallies.get(getSlot(sample.turn))
    // Before the turns that have followed the block are seen.
    const ended = !sample.isBlocked && this.blockedMs > MIN_BLOCK_MS ? this.#describeBlock() : undefined
    this.#share(this.#decay(sample, current), current, cpuMs)

    if (!sample.isBlocked) {
      this.blockedMs = 0
      this.#steps.clear()
    }
    // The next block may have started in this sample.
    this.blockedMs += cpuMs
    if (current !== undefined) {
      const step = this.#steps.get(current)
      const grownBytes = (step?.grownBytes ?? 0) + this.grownBytes
      this.#steps.set(current, { work: getWork(sample.turn), cpuMs: (step?.cpuMs ?? 0) + cpuMs, grownBytes })
    }
    return ended
  }

  /** Returns what is known if the process ends now. */
  describe(cause?: Observations['cause']): Observations {
    const { usedBytes, limitBytes } = this.#sample
    const isFull = usedBytes >= MEMORY_USED_SHARE * limitBytes
    const hasGrown = this.#totalGrownBytes >= MEMORY_GROWTH_SHARE * limitBytes
    const isBlocked = this.blockedMs > MIN_BLOCK_MS
    const running = [...this.#tallies.values()].filter(({ turn, cluster }) => turn > 0 && cluster.trial !== 'waiting')
    const [grower] = findHighest(running, ({ grownBytes }) => grownBytes, 1)
    const blocker = this.#findBlocker()
    const current = this.#tallies.get(getSlot(this.#sample.turn))
    // A large step or a long collection may only be the last straw, after another cluster has filled the memory.
    const mayBeCollecting =
      blocker !== grower &&
      usedBytes >= MEMORY_USED_SHARE * this.#heapLimitBytes &&
      this.blockedMs <= (MAX_COLLECTION_MS_PER_MIB * usedBytes) / MIB
    const hasLargeStep = (tally: Tally): boolean =>
      this.#sample.isBlocked && (this.#steps.get(tally)?.grownBytes ?? 0) >= MEMORY_GROWTH_SHARE * limitBytes

    let [ranked, culprit]: [Tally[], Tally | undefined] = [[], undefined]
    if (cause === 'Crash') {
      ranked = findHighest(running, ({ turn }) => turn, MAX_CRASH_SUSPECTS)
      culprit = current
    } else {
      ranked = rank(running, isFull || hasGrown ? scoreGrowth : ({ busyMs }) => busyMs)
      const likely = isBlocked ? (blocker ?? this.#latest) : undefined
      if (likely !== undefined && running.includes(likely))
        ranked = [...new Set([...ranked.slice(0, mayBeCollecting ? 1 : 0), likely, ...ranked])].slice(0, MAX_SUSPECTS)
      if (cause === 'Stall') culprit = mayBeCollecting ? undefined : blocker
      else if (grower !== undefined && hasLargeStep(grower)) culprit = grower
    }
    const isOnTrial = (tally: Tally): boolean => tally.cluster.trial !== undefined && !ranked.includes(tally)
    return {
      cause,
      symptom: isFull && hasGrown ? 'OutOfMemory' : isBlocked ? 'Stall' : undefined,
      culprit: culprit && { cluster: culprit.cluster, work: this.#steps.get(culprit)!.work },
      ranked: ranked.map(({ cluster }) => cluster),
      onTrial: Array.from(this.#tallies.values().filter(isOnTrial), ({ cluster }) => cluster),
      isDominant: hasGrown && (ranked[0]?.ownBytes ?? 0) >= DOMINANT_SHARE * this.#totalGrownBytes,
      isAlone: this.#tallies.size === 1,
    }
  }

  /** Ages all amounts. Returns the clusters that have had a turn in the sample. */
  #decay({ elapsedMs, usedBytes }: Sample, current: Tally | undefined): Tally[] {
    const [busy, growth] = [2 ** (-elapsedMs / BUSY_HALF_LIFE_MS), 2 ** (-elapsedMs / GROWTH_HALF_LIFE_MS)]
    this.#peakBytes = usedBytes + (this.#peakBytes - usedBytes) * growth
    this.#totalGrownBytes *= growth
    const active: Tally[] = []
    for (const tally of this.#tallies.values()) {
      tally.busyMs *= busy
      tally.samples *= busy
      tally.growingSamples *= busy
      tally.grownBytes *= growth
      tally.ownBytes *= growth
      const turn = this.#turns[tally.slot]!
      if (turn <= tally.turn && tally !== current) continue
      tally.turn = turn
      active.push(tally)
      if (turn > (this.#latest?.turn ?? 0)) this.#latest = tally
    }
    return active
  }

  /** The sampled cluster gets half, since the others have had turns too. Work outside of turns most likely follows the latest. */
  #share(active: readonly Tally[], current: Tally | undefined, cpuMs: number): void {
    const { grownBytes } = this
    this.#totalGrownBytes += grownBytes
    if (active.length === 0 && this.#latest !== undefined) {
      this.#latest.busyMs += cpuMs
      this.#latest.grownBytes += grownBytes
    }
    for (const tally of active) {
      const share = current === undefined ? 1 / active.length : (tally === current ? 0.5 : 0) + 0.5 / active.length
      // A short turn often shows no CPU time, which has a resolution of 10 ms.
      tally.busyMs += share * Math.max(1, cpuMs)
      tally.grownBytes += share * grownBytes
      tally.ownBytes += share * grownBytes
      tally.samples++
      if (grownBytes >= MIB / 4) tally.growingSamples++
    }
  }

  /** Returns the cluster whose own turns took most of the current block. */
  #findBlocker(): Tally | undefined {
    return this.#steps.entries().find(([, { cpuMs }]) => cpuMs > this.blockedMs / 2)?.[0]
  }

  #describeBlock(): Block | undefined {
    const blocker = this.#findBlocker()
    if (blocker === undefined)
      return this.#latest && { cpuMs: this.blockedMs, cluster: this.#latest.cluster, work: undefined }
    const { work, cpuMs } = this.#steps.get(blocker)!
    return { cpuMs, cluster: blocker.cluster, work }
  }
}

/** A cluster that is busy all the time shares in all growth, so growth weighs more where it coincides with a cluster's turns. */
const scoreGrowth = ({ grownBytes, samples, growingSamples, busyMs }: Tally): number =>
  grownBytes * (1 + (3 * growingSamples) / (samples + 1)) + busyMs

function rank(tallies: readonly Tally[], score: (tally: Tally) => number): Tally[] {
  const highest = findHighest(tallies, score, MAX_SUSPECTS)
  return highest.filter((tally) => score(tally) >= MIN_SCORE_SHARE * score(highest[0]!))
}

/** Takes linear time, since a manager can have 10,000 clusters. */
function findHighest(tallies: readonly Tally[], score: (tally: Tally) => number, count: number): Tally[] {
  const highest: Tally[] = []
  for (const tally of tallies) {
    const own = score(tally)
    highest.splice(highest.findLastIndex((other) => score(other) >= own) + 1, 0, tally)
    if (highest.length > count) highest.pop()
  }
  return highest
}
