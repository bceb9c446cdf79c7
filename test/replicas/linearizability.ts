/**
 * Checks the history of a register that holds a counter. Each write reads the counter and then increments it by
 * compare-and-swap, with a token of its own. The counter therefore orders all writes, and no search is needed.
 */

export interface Operation {
  readonly type: 'read' | 'write'
  /** Monotonic milliseconds. */
  readonly start: number
  readonly end: number
  /** `rejected`: the server has said that the write has no effect. `unknown`: it may take effect at any time. */
  readonly outcome: 'ok' | 'rejected' | 'unknown'
  readonly count: number
  readonly token: string
  /** Where the operation was sent. */
  readonly via: string
}

const describe = ({ type, count, token, via, start, end }: Operation) =>
  `${type} of ${count} (${token}) via ${via} from ${start.toFixed(0)} to ${end.toFixed(0)}`

/** Returns the violations. The counter starts at 0. */
export function checkHistory(history: readonly Operation[]): string[] {
  const violations: string[] = []
  const writes = new Map(history.filter(({ type }) => type === 'write').map((write) => [write.token, write]))
  const succeeded = history.filter(({ outcome }) => outcome === 'ok')
  const byCount = new Map<number, Operation>()
  for (const operation of succeeded) {
    const first = byCount.get(operation.count) ?? operation
    byCount.set(operation.count, first)
    if (first.token !== operation.token) violations.push(`lost write: ${describe(first)}, but ${describe(operation)}`)
    const write = writes.get(operation.token)
    if (operation.count > 0 && (write === undefined || write.outcome === 'rejected' || write.start > operation.end))
      violations.push(`phantom: ${describe(operation)} has no write that could have taken effect`)
  }
  const byEnd = succeeded.toSorted((a, b) => a.end - b.end)
  let [next, newest] = [0, undefined as Operation | undefined]
  for (const operation of succeeded.toSorted((a, b) => a.start - b.start)) {
    for (; byEnd[next]!.end < operation.start; next++)
      if (byEnd[next]!.count > (newest?.count ?? -1)) newest = byEnd[next]
    if (newest !== undefined && operation.count < newest.count + (operation.type === 'write' ? 1 : 0))
      violations.push(`stale: ${describe(operation)} began after ${describe(newest)}`)
  }
  return violations
}
