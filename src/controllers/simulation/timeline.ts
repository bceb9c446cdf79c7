/**
 * Computes the runs of one container from its start time and behaviour. Pure and deterministic.
 *
 * Pods with running containers take 0.3 to 1.3 seconds to stop, counted from the second of the deletion request. The
 * delay is an entry in the controllers' shared queue, not a timer per pod.
 */
import type { Behaviour } from './behaviour.ts'

/** Milliseconds before the first restart; doubled for each further one. */
const FIRST_BACK_OFF = 10_000
const LAST_BACK_OFF = 300_000
/** A run of this many milliseconds resets the back-off. */
const STABLE = 600_000
/** Milliseconds that a failing pull shows as an error before it shows as backing off. */
const PULL = 1000

export type Restart = 'Always' | 'OnFailure' | 'Never'

export interface Run {
  readonly start: number
  readonly end: number
  readonly code: number
}

/** The state of a container at a point in time. Times are milliseconds since the epoch. */
export interface ContainerSnapshot {
  readonly state:
    | { readonly type: 'unpullable'; readonly backOff: boolean }
    | { readonly type: 'running'; readonly since: number }
    /** The container has exited and restarts at `until`, or never if that is `Infinity`. */
    | { readonly type: 'exited'; readonly run: Run; readonly until: number }
  readonly restarts: number
  /** The run before the current one. */
  readonly last: Run | undefined
  /** The time of the next state change, or `Infinity` if the state is final. */
  readonly next: number
}

/** The state at `now` of a container that starts at `start`. `now` must not be before `start`. */
export function containerStateAt(
  behaviour: Behaviour,
  start: number,
  restart: Restart,
  now: number,
): ContainerSnapshot {
  if (behaviour.type === 'unpullable') {
    const backOff = now >= start + PULL
    return {
      state: { type: 'unpullable', backOff },
      restarts: 0,
      last: undefined,
      next: backOff ? Infinity : start + PULL,
    }
  }
  if (behaviour.type === 'runs') {
    return { state: { type: 'running', since: start }, restarts: 0, last: undefined, next: Infinity }
  }
  const { after, code } = behaviour
  const again = restart === 'Always' || (restart === 'OnFailure' && code !== 0)
  let startAt = start
  let restarts = 0
  let last: Run | undefined
  let backOff = FIRST_BACK_OFF
  for (;;) {
    const end = startAt + after
    if (now < end) return { state: { type: 'running', since: startAt }, restarts, last, next: end }
    const run: Run = { start: startAt, end, code }
    if (!again) return { state: { type: 'exited', run, until: Infinity }, restarts, last, next: Infinity }
    // As in the kubelet, the first restart has no back-off.
    const pause = restarts === 0 ? 0 : after >= STABLE ? FIRST_BACK_OFF : backOff
    if (now < end + pause)
      return { state: { type: 'exited', run, until: end + pause }, restarts, last, next: end + pause }
    if (restarts > 0) backOff = after >= STABLE ? FIRST_BACK_OFF : Math.min(LAST_BACK_OFF, backOff * 2)
    last = run
    startAt = end + pause
    restarts++
    if (backOff === LAST_BACK_OFF || after >= STABLE) {
      // From here on, every restart cycle has the same length.
      const round = after + (after >= STABLE ? FIRST_BACK_OFF : LAST_BACK_OFF)
      const rounds = Math.floor((now - startAt) / round)
      if (rounds > 0) {
        startAt += rounds * round
        restarts += rounds
        last = { start: startAt - round, end: startAt - round + after, code }
      }
    }
  }
}
