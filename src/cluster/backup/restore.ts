/**
 * Restores a keyspace from a backup while nothing else uses it. Only differences are written, at new revisions, like
 * ordinary updates, so clients can resume their watches. A restore is idempotent, so an interrupted one can be
 * repeated.
 */
import { createReadStream } from 'node:fs'
import { createEncoder, createReencoder } from '../../apiserver/registry/stored.ts'
import { keepRawFields } from '../../apiserver/registry/stored-raw.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { BaseEntry, Entry, Range, Store, Write } from '../../store/contract.ts'
import { collectGarbage, GarbageLimit, MAX_GARBAGE_BYTES } from '../../store/garbage.ts'
import { compareKeys } from '../../store/key.ts'
import { decodeEntry, omitDecoded, takeBatch, TRANSACTION_LIMITS } from '../storage/batch.ts'
import { REVISION_BUMP } from '../storage/revision-check.ts'
import { IDENTITY_KEY } from '../pki/identity.ts'
import { retainVolumes } from './retain-volumes.ts'
import { findVolumeKind, losesOwner } from './storage.ts'
import { relinkBootstrapOwners } from './bootstrap-owners.ts'
import { readLines } from './file.ts'
import {
  BackupParser,
  corruptBackupError,
  decodeItem,
  isItemLine,
  INTERNAL_KEY_PREFIX,
  type BackupItem,
} from './format.ts'
import { isStorageKey } from './newer-volumes.ts'
import { adaptForRestore, retainsVolumes, survivesRestore, type RestoreMode } from './objects.ts'
import { isBase } from './create.ts'
import { parseJson } from '../../machinery/codec/json.ts'

export interface RestoreSource extends RestoreMode {
  /** The path of a file with one backup, which has already been validated. */
  readonly file: string
  /** Called after the restore and before any other write. From then on the backup must not be applied again. */
  done?(): Promise<void>
}

export interface Target {
  readonly store: Store
  /** The id of the keyspace. */
  readonly id: string
  readonly base: readonly BaseEntry[]
  /** The highest revision that clients have seen. */
  readonly seen: number
}

/** Returns the restored keyspace. @throws BackupError, StoreError */
export async function restore(target: Target, incoming: RestoreSource): Promise<Range> {
  const lines = readLines(createReadStream(incoming.file))
  const { value: header } = await lines.next()
  const first = header === undefined ? undefined : new BackupParser().read(header as Buffer)
  if (first === undefined || !('head' in first)) throw corruptBackupError('it has no header')
  const { seed, createdAt, revision } = first.head.state
  // The control plane that stopped for this restore has left its data as garbage, and a load leaves its pages.
  const isLarge = (await target.store.measure(target.id)).storedBytes > MAX_GARBAGE_BYTES
  if (isLarge) collectGarbage()
  const range = await openTarget(target, incoming.copy ? undefined : { seed, createdAt })
  if (isLarge) collectGarbage()
  const newest = Math.max(target.seen, revision)
  if (range.revision < newest) range.advance(newest + REVISION_BUMP)
  const restorer = new Restorer(range, target.base, incoming)
  for await (const line of lines) if (isItemLine(line)) await restorer.add(line)
  await restorer.finish()
  if (incoming.copy) await relinkBootstrapOwners(range)
  return range
}

/** Opens the existing keyspace if it is the saved one, and otherwise replaces it with an empty one. */
async function openTarget({ store, id, base }: Target, born: { seed: string; createdAt: number } | undefined) {
  const range = await store.open(id, { base, ...(born && { born }) })
  if (born === undefined || range.identity.seed === born.seed) return range
  await store.drop(id)
  const created = await store.open(id, { base, born })
  created.advance(range.revision + REVISION_BUMP)
  return created
}

class Restorer {
  readonly #range: Range
  readonly #base: ReadonlyMap<string, BaseEntry>
  readonly #mode: RestoreMode
  readonly #garbage = new GarbageLimit()
  /** The keys of the volumes and snapshot contents from before the restore. */
  readonly #volumeKeys = new Set<string>()
  #isBumped = false
  #items: BackupItem[] = []
  #bytes = 0
  /** All keys before this one are restored. */
  #next = ''

  constructor(range: Range, base: readonly BaseEntry[], mode: RestoreMode) {
    this.#range = range
    this.#base = new Map(base.map((one) => [one.key, one]))
    this.#mode = mode
  }

  async add(line: Buffer): Promise<void> {
    this.#garbage.makeRoom(line.length)
    const item = decodeItem(line)
    this.#items.push(item)
    this.#bytes += item.bytes.length
    if (this.#items.length >= TRANSACTION_LIMITS.items || this.#bytes >= TRANSACTION_LIMITS.bytes)
      await this.#flush(item.key)
  }

  async finish(): Promise<void> {
    await this.#flush(undefined)
    if (this.#volumeKeys.size > 0) await retainVolumes(this.#range, this.#volumeKeys)
  }

  /**
   * Notes an entry that the restore is about to change. A bump of the revision tells the syncer that no client has deleted the
   * claims and snapshots that are missing, so it also retains those that have no volume or content yet.
   */
  async #protectStorage(entry: Entry, item: BackupItem | undefined): Promise<void> {
    if (findVolumeKind(entry.key) !== undefined) this.#volumeKeys.add(entry.key)
    if (this.#isBumped || !losesOwner(entry.key, () => decodeEntry(entry), item?.object)) return
    this.#isBumped = true
    this.#range.advance(this.#range.revision + REVISION_BUMP)
    // Only a write stores the revision.
    const bytes = this.#range.get(IDENTITY_KEY)?.bytes
    if (bytes !== undefined) await this.#range.write([{ type: 'put', key: IDENTITY_KEY, encode: () => ({ bytes }) }])
  }

  /** Restores all keys up to and including `last`, or all remaining keys. */
  async #flush(last: string | undefined): Promise<void> {
    const items = new Map(this.#items.map((item) => [item.key, item]))
    this.#items = []
    this.#bytes = 0
    for (let isDone = false; !isDone;) {
      const { entries, remaining } = this.#range.list('', { start: this.#next, limit: TRANSACTION_LIMITS.items })
      const due = last === undefined ? entries : entries.filter(({ key }) => compareKeys(key, last) <= 0)
      const stored = takeBatch(due)
      isDone = stored.length === due.length && (remaining === 0 || due.length < entries.length)
      const until = isDone ? last : stored.at(-1)!.key
      const writes: Write[] = []
      for (const entry of stored) {
        this.#garbage.makeRoom(entry.bytes.length)
        if (retainsVolumes(this.#mode) && isStorageKey(entry.key))
          await this.#protectStorage(entry, items.get(entry.key))
        const write = this.#change(entry, items.get(entry.key))
        if (write !== undefined) writes.push(write)
        items.delete(entry.key)
      }
      for (const [key, item] of items) {
        if (until !== undefined && compareKeys(key, until) > 0) break
        const object = adaptForRestore(item, () => undefined, this.#mode)
        if (object !== null)
          writes.push(key.startsWith(INTERNAL_KEY_PREFIX) ? putVerbatim(item) : putItem(item, object))
        items.delete(key)
      }
      await this.#range.write(writes.map(omitDecoded))
      if (until !== undefined) this.#next = `${until}\0`
    }
  }

  #change(entry: Entry, item: BackupItem | undefined): Write | undefined {
    const { key } = entry
    if (key.startsWith(INTERNAL_KEY_PREFIX)) return undefined
    if (item === undefined) {
      if (isBase(entry) || survivesRestore(key, () => decodeEntry(entry), this.#mode)) return undefined
      const base = this.#base.get(key)
      return base === undefined
        ? deleteEntry(entry)
        : put(key, parseJson(base.render(this.#range.identity).bytes.toString()) as KubeObject)
    }
    if (item.object === null) return deleteEntry(entry)
    const object = adaptForRestore(item, () => decodeEntry(entry), this.#mode)
    if (object === null) return deleteEntry(entry)
    if (object === item.object && item.bytes.equals(entry.bytes)) return undefined
    const write = putItem(item, object)
    return write.encode(entry.revision).bytes.equals(entry.bytes) ? undefined : write
  }
}

function put(key: string, object: KubeObject): Write {
  return { type: 'put', key, encode: createEncoder(object) }
}

function putItem({ key, bytes }: BackupItem, object: KubeObject): Write {
  return { type: 'put', key, encode: keepRawFields(createEncoder(object), key, bytes) }
}

/** Internal entries are not API objects and have no resourceVersion to update. */
function putVerbatim({ key, bytes }: BackupItem): Write {
  const own = ownBytes(bytes.toString())
  return { type: 'put', key, encode: () => ({ bytes: own }) }
}

function deleteEntry(entry: Entry): Write {
  return { type: 'delete', key: entry.key, expect: entry.revision, encode: createReencoder(decodeEntry(entry)) }
}
