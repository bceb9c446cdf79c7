/** watch: the events of a resource, from now, from a revision, or after the current state. */
import type { ApiWatchEvent, ServedResource, Target, WatchCall } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { Entry, StoreEvent } from '../../../store/contract.ts'
import { CompactedError } from '../../../store/contract.ts'
import { StatusError, errors } from '../../../machinery/status.ts'
import { ConversionQueue } from '../versions/conversion-queue.ts'
import { viewEntry } from '../versions/convert.ts'
import type { Core } from '../core.ts'
import { listPrefix } from '../key.ts'
import { checkWatchOptions, parseResourceVersion } from './list-options.ts'
import type { Selection } from './select.ts'
import { compileSelection } from './select.ts'
import { createReencoder } from '../stored.ts'

/** A selector decodes about this many bytes of the current state in one event-loop tick. */
const SELECTED_BYTES_PER_TICK = 1 << 20

/**
 * The current state, if requested, and past events are delivered before this returns, unless a webhook converts them or a
 * selector has many objects to read.
 * A resourceVersion that cannot be served (410, 504) goes to `onEnd`, so that clients get an ERROR event. After an HTTP
 * error, client-go's RetryWatcher would repeat the request forever.
 * @throws StatusError 400, 422 before any event
 */
export function watchObjects(
  core: Core,
  target: Target,
  query: WatchCall,
  listener: (event: ApiWatchEvent) => void,
  onEnd: (error?: StatusError) => void,
): () => void {
  checkWatchOptions(query)
  const { resource } = target
  const { range } = core
  const selection = compileSelection(resource, query)
  const requested = parseResourceVersion(query.resourceVersion, errors.unknown)
  const initial = query.sendInitialEvents ?? (requested === undefined || requested === 0)
  const namespace = target.namespace !== '' ? target.namespace : (selection.namespace ?? '')
  const prefix = listPrefix(resource, namespace)
  const exactKey = keyOfName(resource, selection, prefix)
  const from = initial || requested === undefined || requested === 0 ? range.revision : requested

  let stopped = false
  const stops: (() => void)[] = []
  const stop = (): void => {
    stopped = true
    for (const end of stops.splice(0)) end()
  }
  const line = resource.custom?.conversion === undefined ? undefined : new ConversionQueue(resource, failed)
  function failed(error: unknown): void {
    if (stopped) return
    stop()
    onEnd(error instanceof StatusError ? error : errors.internal(String(error)))
  }
  /** The deliveries that wait while the current state takes several ticks. */
  let waiting: (() => void)[] | undefined
  const afterState = (deliver: () => void): void => {
    if (waiting !== undefined) waiting.push(deliver)
    else if (!stopped) deliver()
  }
  /** Runs `deliver` once its entries are converted, after all earlier events. */
  const deliverInOrder = (entries: readonly (Entry | undefined)[], deliver: () => void): void => {
    if (line === undefined) afterState(deliver)
    else line.add(entries, () => afterState(deliver))
  }
  const send = (event: ApiWatchEvent): void => {
    if (!stopped) listener(event)
  }
  const endWith = (error: StatusError): (() => void) => {
    failed(error)
    return stop
  }
  if (initial && requested !== undefined && requested > range.revision)
    return endWith(errors.tooLargeResourceVersion(requested, range.revision, 1))
  if (!initial && from < range.compacted) return endWith(tooOld(from, range.compacted))
  if (initial) {
    const entries = exactKey === undefined ? range.list(prefix).entries : [range.get(exactKey)]
    const sendState = (first: number): void => {
      const isLate = first > 0 && { isLateInitial: true }
      for (let i = first, bytes = 0; i < entries.length; i++) {
        if (bytes >= SELECTED_BYTES_PER_TICK) {
          waiting ??= []
          return void setImmediate(() => continueState(i))
        }
        const entry = entries[i]
        if (entry === undefined) continue
        if (!selection.empty && line === undefined) bytes += entry.bytes.length
        const view = viewEntry(entry, resource)
        if (selection.matches(view)) send({ type: 'ADDED', entry: view, ...isLate })
      }
      if (query.sendInitialEvents === true && query.allowWatchBookmarks === true) {
        send({ type: 'BOOKMARK', resourceVersion: String(from), initialEventsEnd: true })
      }
      const later = waiting ?? []
      waiting = undefined
      later.forEach(afterState)
    }
    const continueState = (first: number): void => {
      try {
        if (!stopped) sendState(first)
      } catch (error) {
        failed(error)
      }
    }
    deliverInOrder(entries, () => sendState(0))
  }
  const translate = selection.empty ? translateAll : translateSelected
  try {
    stops.push(
      range.watch(resource.prefix, Math.min(from, range.revision), (event) => {
        if (stopped || event.revision <= from) return
        const key = event.entry.key
        if (exactKey === undefined ? !key.startsWith(prefix) : key !== exactKey) return
        if (line !== undefined || waiting !== undefined) {
          return deliverInOrder(selection.empty ? [event.entry] : [event.entry, event.previous], () => {
            const out = translate(event, resource, selection)
            if (out !== undefined) listener(out)
          })
        }
        const out = translate(event, resource, selection)
        if (out !== undefined) listener(out)
      }),
    )
  } catch (error) {
    if (error instanceof CompactedError) return endWith(tooOld(from, error.compacted))
    throw error
  }
  const sendBookmark = (): void => {
    // A watch that starts at a future revision gets no bookmark before that revision.
    const { revision } = range
    if (revision < from) return
    deliverInOrder([], () => send({ type: 'BOOKMARK', resourceVersion: String(revision), initialEventsEnd: false }))
  }
  if (query.allowWatchBookmarks === true) stops.push(core.bookmarks.add(sendBookmark, query.timeoutSeconds))
  const finish = (): void => {
    if (query.allowWatchBookmarks === true) sendBookmark()
    deliverInOrder([], () => {
      if (stopped) return
      stop()
      onEnd()
    })
  }
  core.watches.add(finish)
  stops.push(() => core.watches.delete(finish))
  if (resource.custom !== undefined) {
    const { group, version, resource: plural } = resource.info
    stops.push(
      core.catalog.onChange(() => {
        const now = stopped ? resource : core.catalog.find(group, version, plural)
        if (now === resource) return
        // The events belong to the previous CRD, so clients must restart their watch, as with upstream.
        if (now !== undefined && now.custom?.edition === resource.custom?.edition) return
        stop()
        onEnd()
      }),
    )
  }
  return stop
}

const tooOld = (requested: number, oldest: number): StatusError =>
  errors.expired(`too old resource version: ${requested} (${oldest})`)

function keyOfName(resource: ServedResource, selection: Selection, prefix: string): string | undefined {
  if (selection.name === undefined) return undefined
  if (!resource.info.namespaced) return `${prefix}/${selection.name}`
  return prefix === resource.prefix ? undefined : `${prefix}${selection.name}`
}

function translateAll(event: StoreEvent, resource: ServedResource): ApiWatchEvent {
  const type = event.type === 'delete' ? 'DELETED' : event.previous === undefined ? 'ADDED' : 'MODIFIED'
  return { type, entry: viewEntry(event.entry, resource) }
}

function translateSelected(
  event: StoreEvent,
  resource: ServedResource,
  selection: Selection,
): ApiWatchEvent | undefined {
  const previous = event.previous === undefined ? undefined : viewEntry(event.previous, resource)
  const was = previous !== undefined && selection.matches(previous)
  if (event.type === 'delete') {
    return was ? { type: 'DELETED', entry: viewEntry(event.entry, resource) } : undefined
  }
  const view = viewEntry(event.entry, resource)
  const is = selection.matches(view)
  if (is) return { type: was ? 'MODIFIED' : 'ADDED', entry: view }
  return was ? { type: 'DELETED', entry: left(previous, event.revision) } : undefined
}

/** Previous states with the revision of the event that replaced them; one for all watchers of the event. */
const lefts = new WeakMap<Entry, Entry>()

/** The entry sent for an object that no longer matches a watch: the previous state at the new revision. */
function left(previous: Entry, revision: number): Entry {
  let entry = lefts.get(previous)
  if (entry === undefined) {
    entry = { ...previous, revision, ...createReencoder(objectOf(previous))(revision) }
    lefts.set(previous, entry)
  }
  return entry
}
