/** etcd's Range call. */
import { CompactedError, type Entry, type ListResult, type Range } from '../../../store/contract.ts'
import { compareKeys } from '../../../store/key.ts'
import { GrpcCode, GrpcError } from './grpc.ts'
import { findRangePrefix, toKeyValue, toStoreKey, type KeyMap } from './keys.ts'
import type { RangeRequest } from './requests.ts'
import { NO_VALUE, type KeyValue, type RangeResponse } from './responses.ts'

/** kube-apiserver reads the compacted revision from this key, and drops the older snapshots of its watch cache. */
export const COMPACTION_KEY = 'compact_rev_key'

export const readCompaction = ({ compacted, revision }: Range): KeyValue => ({
  key: COMPACTION_KEY,
  bytes: Buffer.from(String(compacted)),
  revision,
  created: revision,
})

/** etcd's client recognizes these errors by their text. */
const COMPACTED = 'etcdserver: mvcc: required revision has been compacted'
const FUTURE_REVISION = 'etcdserver: mvcc: required revision is a future revision'

export interface ReadSource {
  readonly range: Range
  readonly keys: KeyMap
  /** An entry that is not stored. It hides a stored entry with its key. */
  readonly fixed: Entry | undefined
}

/** @throws GrpcError */
export function readRange({ range: main, keys, fixed }: ReadSource, request: RangeRequest): RangeResponse {
  const etcdPrefix = request.end === '' ? undefined : findRangePrefix(request)
  const location = keys.find(etcdPrefix ?? request.key)
  if (location === undefined) {
    const values = request.key === COMPACTION_KEY ? [readCompaction(main)] : []
    return { revision: main.revision, values, count: values.length, hasMore: false }
  }
  const { range } = location
  const start = toStoreKey(location, request.key)
  const revision = request.revision === 0 ? range.revision : request.revision
  if (revision > range.revision) throw new GrpcError(GrpcCode.outOfRange, FUTURE_REVISION)
  let page: Page
  try {
    if (etcdPrefix === undefined) {
      const entry = start === fixed?.key ? fixed : getAt(range, start, revision)
      page = { entries: entry === undefined ? [] : [entry], remaining: 0 }
    } else {
      const prefix = toStoreKey(location, etcdPrefix)
      const limit = request.countOnly ? 0 : request.limit || Infinity
      page = range.list(prefix, { start, revision, limit })
      if (fixed?.key.startsWith(prefix) === true && compareKeys(fixed.key, start) >= 0)
        page = insertEntry(page, fixed, limit, getAt(range, fixed.key, revision) !== undefined)
    }
  } catch (error) {
    throw error instanceof CompactedError ? new GrpcError(GrpcCode.outOfRange, COMPACTED) : error
  }
  const values = request.countOnly ? [] : page.entries.map((entry) => toKeyValue(location, entry))
  return {
    revision: range.revision,
    values: request.keysOnly ? values.map((value) => ({ ...value, bytes: NO_VALUE })) : values,
    count: page.entries.length + page.remaining,
    hasMore: !request.countOnly && page.remaining > 0,
  }
}

type Page = Pick<ListResult, 'entries' | 'remaining'>

function getAt(range: Range, key: string, revision: number): Entry | undefined {
  if (revision === range.revision) return range.get(key)
  return range.list(key, { revision, limit: 1 }).entries.find((entry) => entry.key === key)
}

function insertEntry({ entries, remaining }: Page, added: Entry, limit: number, replaces: boolean): Page {
  const merged = [...entries.filter(({ key }) => key !== added.key), added]
    .sort((a, b) => compareKeys(a.key, b.key))
    .slice(0, limit)
  return { entries: merged, remaining: entries.length + remaining + (replaces ? 0 : 1) - merged.length }
}
