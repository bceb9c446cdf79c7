/** Chooses the engine of a virtual cluster with `spec.engine: auto` from its load. Pure. */
import type { EngineChoice } from '../api/auto-engine.ts'

/** The gaps between the two shares, sizes and durations keep a cluster from moving back and forth. */
export const AUTO_ENGINE = {
  sampleIntervalMs: 10_000,
  busyShare: 0.25,
  largeBytes: 128 << 20,
  /** The lead of busy or large samples over the others that moves a cluster to a dedicated control plane. */
  heavySamples: 6,
  quietShare: 0.05,
  smallBytes: 64 << 20,
  quietMs: 30 * 60_000,
  /** How long a cluster stays packed after its dedicated control plane could not start. */
  retryMs: 10 * 60_000,
} as const

export interface Load {
  /** The share of the time since the previous sample in which work ran or waited for the event loop, if it is known. */
  readonly busyShare: number | undefined
  readonly storedBytes: number
}

/** Begins with each start of a control plane, so a restart or another replica can only delay a move. */
export interface LoadHistory {
  /** On the steady clock. */
  readonly sampledAt: number
  readonly storedBytes: number
  readonly heavySamples: number
  /** Like `heavySamples`, without regard to the size. */
  readonly busySamples: number
  /** The length of the present quiet period. */
  readonly quietMs: number
  /** The busy time within that period. */
  readonly busyMs: number
}

export interface EngineFacts {
  readonly previous: EngineChoice
  readonly history: LoadHistory | undefined
  /** Whether a dedicated control plane has failed to start within `retryMs`. */
  readonly hasFailed: boolean
  /** Whether a move would interrupt a transfer or `spec.init`. */
  readonly isPinned: boolean
  /** The size of the data after a pause or a sleep, which no sample may have seen. */
  readonly stoppedBytes?: number | undefined
}

export const PACKED: EngineChoice = { name: 'packed', reason: 'Quiet' }
const LARGE: EngineChoice = { name: 'dedicated', reason: 'Large' }
export const KEPT: EngineChoice = { name: 'dedicated', reason: 'Kept' }

/** @param now on the steady clock */
export function addSample(history: LoadHistory | undefined, load: Load, now: number): LoadHistory {
  const { sampledAt = now, heavySamples = 0, busySamples = 0, quietMs = 0, busyMs = 0 } = history ?? {}
  const { busyShare, storedBytes } = load
  const isBusy = (busyShare ?? 0) >= AUTO_ENGINE.busyShare
  const elapsedMs = now - sampledAt
  const period = { quietMs: quietMs + elapsedMs, busyMs: busyMs + elapsedMs * (busyShare ?? 0) }
  // A control plane that reports no share may be overloaded, or the pod of an earlier release.
  const isQuiet = busyShare !== undefined && period.busyMs <= AUTO_ENGINE.quietShare * AUTO_ENGINE.quietMs
  return {
    sampledAt: now,
    storedBytes,
    heavySamples: updateLead(heavySamples, isBusy || storedBytes >= AUTO_ENGINE.largeBytes),
    busySamples: updateLead(busySamples, isBusy),
    ...(isQuiet ? period : { quietMs: 0, busyMs: 0 }),
  }
}

const updateLead = (lead: number, counts: boolean): number =>
  Math.max(0, Math.min(AUTO_ENGINE.heavySamples, lead + (counts ? 1 : -1)))

/** @param hasStopped whether a pause or a sleep has ended the load */
export function chooseEngine(facts: EngineFacts, hasStopped = false): EngineChoice {
  const { previous, history, hasFailed, isPinned, stoppedBytes = 0 } = facts
  if (hasFailed) return PACKED
  if (hasStopped && previous.reason !== 'Large') {
    if (previous.name === 'dedicated') return stoppedBytes >= AUTO_ENGINE.smallBytes ? LARGE : PACKED
    return stoppedBytes >= AUTO_ENGINE.largeBytes && !isPinned ? LARGE : PACKED
  }
  if (history === undefined || isPinned) return previous
  const { storedBytes, heavySamples, busySamples, quietMs } = history
  if (heavySamples === AUTO_ENGINE.heavySamples) {
    if (storedBytes >= AUTO_ENGINE.largeBytes) return LARGE
    if (previous.name === 'packed' || busySamples === heavySamples) return { name: 'dedicated', reason: 'Busy' }
  }
  if (previous.name === 'packed') return previous
  const isQuiet = quietMs >= AUTO_ENGINE.quietMs && heavySamples === 0
  if (storedBytes >= AUTO_ENGINE.smallBytes) return isQuiet ? LARGE : previous
  if (isQuiet) return PACKED
  return previous.reason === 'Large' ? KEPT : previous
}
