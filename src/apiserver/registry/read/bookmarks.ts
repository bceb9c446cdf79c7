/**
 * One bookmark ticker for all watches of a process. Watches that started in the same second share a timer. No timer
 * fires unless a watch is due, because waking an idle process costs more than sending a bookmark.
 */
import { startTimer } from '../../../client/clock.ts'

/** Milliseconds between two bookmarks of a watch. */
const PERIOD = 59_000
/** Watches that start within this many milliseconds get their bookmarks together. */
const TOGETHER = 1000

export interface BookmarkTicker {
  /**
   * Calls `tick` about every minute, and once two seconds before `deadline` (seconds from now) if there is one. Returns
   * a function that stops it.
   */
  add(tick: () => void, deadline?: number): () => void
}

interface Group {
  readonly since: number
  readonly ticks: Set<() => void>
  readonly timer: NodeJS.Timeout
}

export function createBookmarkTicker(): BookmarkTicker {
  let newest: Group | undefined
  const open = (): Group => {
    const since = performance.now()
    if (newest !== undefined && newest.ticks.size > 0 && since - newest.since < TOGETHER) return newest
    const ticks = new Set<() => void>()
    const timer = setInterval(() => ticks.forEach((tick) => tick()), PERIOD).unref()
    return (newest = { since, ticks, timer })
  }
  return {
    add(tick, deadline = 0) {
      // Wrap the listener, so that it can be registered twice.
      const own = (): void => tick()
      const { ticks, timer } = open()
      ticks.add(own)
      const left = (Math.floor(deadline) - 2) * 1000
      const cancelLast = left > 0 ? startTimer(left, own) : undefined
      return () => {
        cancelLast?.()
        if (ticks.delete(own) && ticks.size === 0) clearInterval(timer)
      }
    },
  }
}

/** The ticker that all clusters of this process share. */
export const processBookmarks: BookmarkTicker = createBookmarkTicker()
