/**
 * etcd's Watch call. A watcher has no queue: while its client is behind, it keeps only the revision that it has sent,
 * and continues from the keyspace's history. If that history is gone, kube-apiserver gets etcd's compaction error and
 * lists again.
 */
import { CompactedError, type StoreEvent } from '../../../store/contract.ts'
import type { GrpcCall } from './grpc.ts'
import { findRangePrefix, toKeyValue, toStoreKey, type Location } from './keys.ts'
import { COMPACTION_KEY, readCompaction, type ReadSource } from './read.ts'
import { unsupported, type WatchCreateRequest, type WatchRequest } from './requests.ts'
import { encodeWatch, NO_VALUE, type WatchResponse } from './responses.ts'

interface Watcher extends WatchCreateRequest {
  readonly id: number
  /** Undefined if the keys hold nothing. */
  readonly location: Location | undefined
  /** All events up to this revision have been sent. */
  sentRevision: number
  /** Undefined while the watcher is behind. */
  unwatch: (() => void) | undefined
}

/** The watchers of one gRPC stream. */
export class WatchStream {
  readonly #source: ReadSource
  readonly #call: GrpcCall
  readonly #onCompacted: () => void
  readonly #watchers = new Map<number, Watcher>()
  #nextId = 0
  #sentCompacted = 0

  /** @param onCompacted called for each watcher that is canceled because its history is gone */
  constructor(source: ReadSource, call: GrpcCall, onCompacted: () => void) {
    this.#source = source
    this.#call = call
    this.#onCompacted = onCompacted
    call.onDrain(() => {
      for (const watcher of this.#watchers.values()) if (watcher.unwatch === undefined) this.#resume(watcher)
    })
    call.onClose(() => {
      for (const watcher of this.#watchers.values()) this.#remove(watcher)
    })
  }

  handle(request: WatchRequest): void {
    if (request.type === 'create') this.#create(request)
    else if (request.type === 'cancel') this.#cancel(this.#watchers.get(request.id))
    else for (const watcher of this.#watchers.values()) this.#sendProgress(watcher)
  }

  /** Sends the periodic notifications. It must not be called while a commit is delivering its events. */
  notify(): void {
    const { range } = this.#source
    for (const watcher of this.#watchers.values()) {
      if (watcher.notifiesProgress) this.#sendProgress(watcher)
      if (watcher.key !== COMPACTION_KEY || range.compacted === this.#sentCompacted || this.#call.isCongested) continue
      this.#sentCompacted = range.compacted
      const event = { isDelete: false, value: readCompaction(range), previous: undefined }
      this.#send({ id: watcher.id, revision: range.revision, event })
    }
  }

  #create(request: WatchCreateRequest): void {
    const { range, keys } = this.#source
    if (request.end !== '' && findRangePrefix(request) !== request.key) throw unsupported('a watch on part of a prefix')
    const location = keys.find(request.key)
    if (location !== undefined && location.range !== range) throw unsupported(`a watch on ${request.key}`)
    const sentRevision = request.startRevision > 0 ? request.startRevision - 1 : range.revision
    const watcher: Watcher = { ...request, id: this.#nextId++, location, sentRevision, unwatch: undefined }
    this.#watchers.set(watcher.id, watcher)
    this.#send({ id: watcher.id, revision: range.revision, state: 'created' })
    this.#resume(watcher)
  }

  #resume(watcher: Watcher): void {
    const { location } = watcher
    if (location === undefined) return void (watcher.unwatch = () => undefined)
    const { range, fixed } = this.#source
    const prefix = toStoreKey(location, watcher.key)
    let isBehind = false
    const listener = (event: StoreEvent): void => {
      const { key } = event.entry
      if (isBehind || key === fixed?.key || (watcher.end === '' && key !== prefix)) return
      isBehind = this.#call.isCongested
      watcher.sentRevision = isBehind ? event.revision - 1 : event.revision
      if (isBehind) this.#pause(watcher)
      else this.#send({ id: watcher.id, revision: event.revision, event: toEvent(location, event) })
    }
    try {
      watcher.unwatch = range.watch(prefix, watcher.sentRevision, listener)
      if (isBehind) this.#pause(watcher)
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
      this.#onCompacted()
      this.#cancel(watcher, { compactRevision: range.compacted + 1 })
    }
  }

  #pause(watcher: Watcher): void {
    watcher.unwatch?.()
    watcher.unwatch = undefined
  }

  #remove(watcher: Watcher): void {
    this.#pause(watcher)
    this.#watchers.delete(watcher.id)
  }

  #cancel(watcher: Watcher | undefined, cause?: Pick<WatchResponse, 'compactRevision'>): void {
    if (watcher === undefined) return
    this.#remove(watcher)
    this.#send({ id: watcher.id, revision: this.#source.range.revision, state: 'canceled', ...cause })
  }

  /** A notification promises that no earlier event follows. kube-apiserver repeats a request that gets none. */
  #sendProgress({ id, unwatch, sentRevision }: Watcher): void {
    const { revision } = this.#source.range
    if (unwatch !== undefined && sentRevision <= revision && !this.#call.isCongested) this.#send({ id, revision })
  }

  #send(response: WatchResponse): void {
    this.#call.send(encodeWatch(response))
  }
}

function toEvent(location: Location, { type, entry, previous }: StoreEvent): NonNullable<WatchResponse['event']> {
  const value = toKeyValue(location, entry)
  return {
    isDelete: type === 'delete',
    value: type === 'delete' ? { ...value, bytes: NO_VALUE, created: 0 } : value,
    previous: previous && toKeyValue(location, previous),
  }
}
