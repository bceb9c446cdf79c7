/** Creates a backup of a cluster at one revision, while the cluster keeps accepting writes. */
import type { Readable } from 'node:stream'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import type { Entry, Range, Scan, Store } from '../../store/contract.ts'
import { RangeSnapshot } from '../../store/snapshot.ts'
import { compareKeys } from '../../store/key.ts'
import { openRange } from '../storage/keyspace.ts'
import { compressBackup } from './file.ts'
import { formatTrailer, formatHeader, formatItem, type BackupHeader } from './format.ts'
import { isStrayInternalKey } from './stray-entries.ts'

/** The fields of a backup header that only the manager knows. */
export type BackupMetadata = Omit<BackupHeader, 'state'> & {
  readonly id: string
}

/** The size of an output chunk in bytes. A chunk always ends after a whole object. */
const CHUNK_BYTES = 256 << 10

/** Whether the entry is an unmodified bootstrap object, which every release provides by itself. */
export const isBase = ({ revision }: Entry): boolean => revision === 1

/** Returns a backup of the keyspace at its current revision. */
export function createBackup(range: Range, about: BackupMetadata): Readable {
  return compressBackup(generateLines(range, about))
}

/** Returns a backup of a cluster that is not running. */
export async function createOfflineBackup(
  store: Store,
  id: string,
  serviceCidr: string | undefined,
  about: BackupMetadata,
): Promise<Readable> {
  return createBackup(await openRange(store, id, serviceCidr), about)
}

/** Returns a backup of a cluster without loading its data, or undefined if the data is in memory already. */
export async function createStreamedBackup(
  store: Store,
  id: string,
  about: BackupMetadata,
): Promise<Readable | undefined> {
  const scan = await store.scan(id)
  return scan && compressBackup(generateScannedLines(scan, about))
}

function encodeHeader(
  { id, ...head }: BackupMetadata,
  { identity: { seed, createdAt }, revision }: Omit<Scan, 'rows'>,
): Buffer {
  return Buffer.from(formatHeader({ ...head, state: { id, seed, createdAt, revision } }))
}

async function* generateScannedLines(scan: Scan, about: BackupMetadata): AsyncGenerator<Buffer, void, undefined> {
  yield encodeHeader(about, scan)
  const baseKeys = new Set(bootstrapEntries().map(({ key }) => key))
  let count = 0
  for await (const { key, bytes } of scan.rows) {
    if ((bytes === undefined && !baseKeys.has(key)) || isStrayInternalKey(key)) continue
    yield formatItem(key, bytes)
    count++
  }
  yield Buffer.from(formatTrailer(count))
}

/** The caller must exhaust or return the generator, which releases its snapshot. */
function* generateLines(range: Range, about: BackupMetadata): Generator<Buffer, void, undefined> {
  using frozen = new RangeSnapshot(range)
  // Only the keys are used, and they are the same for all clusters.
  const base = bootstrapEntries()
  yield encodeHeader(about, { identity: range.identity, revision: frozen.revision })
  let count = 0
  let lines: Buffer[] = []
  let bytes = 0
  const add = (key: string, value: Buffer | undefined): void => {
    const line = formatItem(key, value)
    lines.push(line)
    bytes += line.length
    count++
  }
  const taken = (): Buffer => {
    const chunk = Buffer.concat(lines)
    lines = []
    bytes = 0
    return chunk
  }
  // Base entries are sorted by key too, so a base key that the snapshot skips was deleted.
  let next = 0
  for (let page; (page = frozen.page()) !== undefined; yield taken()) {
    for (const entry of page) {
      let passed = base[next]
      for (; passed !== undefined && compareKeys(passed.key, entry.key) < 0; passed = base[++next])
        add(passed.key, undefined)
      if (passed?.key === entry.key) next++
      if (!isBase(entry) && !isStrayInternalKey(entry.key)) add(entry.key, entry.bytes)
      if (bytes > CHUNK_BYTES) yield taken()
    }
  }
  for (const { key } of base.slice(next)) add(key, undefined)
  yield taken()
  yield Buffer.from(formatTrailer(count))
}
