/** Creates a backup of a cluster at one revision, while the cluster keeps accepting writes. */
import type { Readable } from 'node:stream'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import type { Entry, Range, Store } from '../../store/contract.ts'
import { Frozen } from '../../store/frozen.ts'
import { compareKeys } from '../../store/key.ts'
import { openRange } from '../storage/keyspace.ts'
import { compressed } from './file.ts'
import { endLine, headLine, itemLine, type Head } from './format.ts'

/** The fields of a backup header that only the manager knows. */
export type About = Pick<Head, 'taken' | 'virtualCluster'> & { readonly id: string }

/** The size of an output chunk in bytes. A chunk always ends after a whole object. */
const CHUNK = 256 << 10

/** Whether the entry is an unmodified bootstrap object, which every release provides by itself. */
export const isBase = ({ revision }: Entry): boolean => revision === 1

/** Returns a backup of the keyspace at its current revision. */
export function saved(range: Range, about: About): Readable {
  return compressed(linesOf(range, about))
}

/** Returns a backup of a cluster that is not running. */
export async function savedAtRest(
  store: Store,
  id: string,
  serviceCidr: string | undefined,
  about: About,
): Promise<Readable> {
  return saved(await openRange(store, id, serviceCidr), about)
}

/** The caller must exhaust or return the generator, which releases its snapshot. */
function* linesOf(range: Range, about: About): Generator<Buffer, void, undefined> {
  using frozen = new Frozen(range)
  // Only the keys are used, and they are the same for all clusters.
  const base = bootstrapEntries()
  const { seed, createdAt } = range.identity
  const { id, ...head } = about
  yield Buffer.from(headLine({ ...head, state: { id, seed, createdAt, revision: frozen.revision } }))
  let count = 0
  let lines: Buffer[] = []
  let bytes = 0
  const add = (key: string, value: Buffer | undefined): void => {
    const line = itemLine(key, value)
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
      if (!isBase(entry)) add(entry.key, entry.bytes)
      if (bytes > CHUNK) yield taken()
    }
  }
  for (const { key } of base.slice(next)) add(key, undefined)
  yield taken()
  yield Buffer.from(endLine(count))
}
