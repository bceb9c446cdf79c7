/** list: consistent pages of a resource, at the latest or a requested revision. */
import type { Call, ListCall, Listed, ServedResource, Target } from '../../contract.ts'
import type { Entry, ListResult, Range } from '../../../store/contract.ts'
import { CompactedError } from '../../../store/contract.ts'
import { errors } from '../../../machinery/status.ts'
import { decodeContinue, encodeContinue } from './continue-token.ts'
import { viewEntry, viewForCall } from '../versions/convert.ts'
import { waitForConversion } from '../versions/custom-views.ts'
import type { Core } from '../core.ts'
import { waitWithoutSeat } from '../core.ts'
import { entryHasManyMembers, loadLarge } from '../../large/offload.ts'
import { listPrefix } from '../key.ts'
import { checkListOptions, parseResourceVersion } from './list-options.ts'
import type { Selection } from './select.ts'
import { compileSelection } from './select.ts'

/** Milliseconds that a list waits for a future revision. */
const FUTURE_WAIT = 3000
/** The number of entries read per step. */
const CHUNK = 512
/** Number of entries to scan before yielding to other requests. */
const BETWEEN = 4

const EXPIRED = 'The resourceVersion for the provided list is too old.'
const EXPIRED_PAGE =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.'

/** The parameters of one page. */
interface Page {
  readonly call: Call
  readonly range: Range
  readonly resource: ServedResource
  readonly selection: Selection
  /** The common prefix of all keys. */
  readonly prefix: string
  /** @default all */
  readonly limit?: number | undefined
  /** @default the newest */
  readonly revision?: number | undefined
  /** The first key, without the prefix. */
  readonly start?: string | undefined
}

/** @throws StatusError 400, 410, 422, 504 */
export async function listObjects(core: Core, call: Call, target: Target, query: ListCall): Promise<Listed> {
  checkListOptions(query)
  const { resource } = target
  const selection = compileSelection(resource, query)
  const requested = parseResourceVersion(query.resourceVersion)
  // As upstream, a list with resourceVersion=0 ignores the limit.
  const complete = requested === 0 && (query.continue ?? '') === ''
  const limit = query.limit !== undefined && query.limit > 0 && !complete ? query.limit : undefined
  const prefix = scopeOf(resource, target.namespace, selection)
  if (prefix === undefined) return { entries: [], resourceVersion: String(core.range.revision) }
  const first: Page = { call, range: core.range, resource, selection, prefix, limit }
  if (query.continue !== undefined && query.continue !== '') {
    if (requested !== undefined && requested !== 0) {
      throw errors.badRequest('specifying resource version is not allowed when using continue')
    }
    const token = decodeContinue(query.continue)
    return listed({ ...first, revision: token.revision === -1 ? undefined : token.revision, start: token.start })
  }
  if (requested !== undefined && requested > core.range.revision) {
    // Upstream waits in its watch cache, and Events have no watch cache.
    if (resource.prefix === 'core/events/') throw errors.tooLargeResourceVersion(requested, core.range.revision)
    await waitForRevision(core.range, requested, call.signal)
  }
  // As upstream: a revision with a limit means that very revision unless NotOlderThan is specified.
  const exact =
    query.resourceVersionMatch === 'Exact' ||
    (limit !== undefined && requested !== undefined && requested > 0 && (query.resourceVersionMatch ?? '') === '')
  return listed({ ...first, revision: exact ? requested : undefined })
}

/** The narrowest key prefix; undefined when the selectors contradict the namespace. */
function scopeOf(resource: ServedResource, namespace: string, selection: Selection): string | undefined {
  if (selection.namespace === undefined || !resource.info.namespaced) return listPrefix(resource, namespace)
  if (namespace !== '' && namespace !== selection.namespace) return undefined
  if (selection.namespace === '' || selection.namespace.includes('/')) return undefined
  return listPrefix(resource, selection.namespace)
}

async function listed(page: Page): Promise<Listed> {
  const { call, range, resource, selection, revision, start } = page
  try {
    const exactKey = keyOfName(page)
    if (exactKey !== undefined && revision === undefined && start === undefined) {
      const entry = range.get(exactKey)
      const resourceVersion = String(range.revision)
      const view = entry === undefined ? undefined : await viewForCall(call, entry, resource)
      const entries = view !== undefined && selection.matches(view) ? [view] : []
      return { entries, resourceVersion }
    }
    return selection.empty ? await whole(page) : await selected(page)
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
    throw start === undefined
      ? errors.expired(EXPIRED)
      : errors.expired(EXPIRED_PAGE, encodeContinue({ revision: -1, start }))
  }
}

function keyOfName({ resource, selection, prefix }: Page): string | undefined {
  if (selection.name === undefined) return undefined
  if (!resource.info.namespaced) return `${prefix}/${selection.name}`
  return prefix === resource.prefix ? undefined : `${prefix}${selection.name}`
}

function read({ range, prefix, limit, revision, start }: Page): ListResult {
  return range.list(prefix, {
    ...(limit !== undefined && { limit }),
    ...(revision !== undefined && { revision }),
    ...(start !== undefined && { start: prefix + start }),
  })
}

const behind = (prefix: string, entry: Entry): string => `${entry.key.slice(prefix.length)}\0`

async function whole(page: Page): Promise<Listed> {
  const { call, resource, prefix } = page
  const result = read(page)
  const wait = waitForConversion(result.entries, resource, result)
  if (wait !== undefined) await waitWithoutSeat(call, wait)
  const entries: Entry[] = []
  for (const entry of result.entries) {
    const pause = entries.length % CHUNK === 0 ? call.seat?.yieldIfDue() : undefined
    if (pause !== undefined) await pause
    entries.push(viewEntry(entry, resource))
  }
  const resourceVersion = String(result.revision)
  const last = result.entries.at(-1)
  if (result.remaining === 0 || last === undefined) return { entries, resourceVersion }
  const token = encodeContinue({ revision: result.revision, start: behind(prefix, last) })
  return { entries, resourceVersion, continue: token, remainingItemCount: result.remaining }
}

/** Selectors read every object, so the scan yields to other requests. */
async function selected(page: Page): Promise<Listed> {
  const { call, resource, selection, prefix, limit } = page
  const entries: Entry[] = []
  let at = page.revision
  let from = page.start
  for (;;) {
    const result = read({ ...page, limit: limit === undefined ? undefined : CHUNK, revision: at, start: from })
    at = result.revision
    const wait = waitForConversion(result.entries, resource, result)
    if (wait !== undefined) await waitWithoutSeat(call, wait)
    for (const [i, entry] of result.entries.entries()) {
      const pause = i % BETWEEN === BETWEEN - 1 ? call.seat?.yieldIfDue() : undefined
      if (pause !== undefined) await pause
      if (entryHasManyMembers(entry)) await loadLarge(entry, call.seat)
      const view = viewEntry(entry, resource)
      if (!selection.matches(view)) continue
      entries.push(view)
      if (entries.length === limit) {
        const more = result.remaining > 0 || i < result.entries.length - 1
        const all = { entries, resourceVersion: String(at) }
        return more ? { ...all, continue: encodeContinue({ revision: at, start: behind(prefix, entry) }) } : all
      }
    }
    const last = result.entries.at(-1)
    if (result.remaining === 0 || last === undefined) return { entries, resourceVersion: String(at) }
    from = behind(prefix, last)
  }
}

/**
 * Waits until the keyspace has committed `revision`.
 * @throws StatusError 504 with the cause that reflectors recognize
 */
async function waitForRevision(range: Range, revision: number, signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const stop = range.watch('', range.revision, (event) => {
    if (event.revision >= revision) resolve(true)
  })
  const timer = setTimeout(resolve, FUTURE_WAIT, false)
  const abort = (): void => resolve(false)
  signal?.addEventListener('abort', abort, { once: true })
  const reached = await promise
  stop()
  clearTimeout(timer)
  signal?.removeEventListener('abort', abort)
  if (!reached) throw errors.tooLargeResourceVersion(revision, range.revision, 1)
}
