/** Writes the state of a cluster down as it is at one revision, while it goes on. */
import type { Readable } from 'node:stream'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import type { Entry, Range, Store } from '../../store/contract.ts'
import { Frozen } from '../../store/frozen.ts'
import { compareKeys } from '../../store/key.ts'
import { openRange } from '../storage/keyspace.ts'
import { compressed } from './file.ts'
import { endLine, headLine, itemLine, type Head } from './format.ts'

/** What only the manager knows of a backup. */
export type About = Pick<Head, 'taken' | 'virtualCluster'> & { readonly id: string }

/** Bytes that are handed on at a time, or one object. */
const CHUNK = 256 << 10

/** Entries that nobody has written: the range of any release has them. */
export const isBase = ({ revision }: Entry): boolean => revision === 1

/** The file of a range as it is now. */
export function saved(range: Range, about: About): Readable {
  return compressed(linesOf(range, about))
}

/** The same of a cluster that does not run. */
export async function savedAtRest(
  store: Store,
  id: string,
  serviceCidr: string | undefined,
  about: About,
): Promise<Readable> {
  return saved(await openRange(store, id, serviceCidr), about)
}

/** Must be read to its end, or returned from. */
function* linesOf(range: Range, about: About): Generator<Buffer, void, undefined> {
  using frozen = new Frozen(range)
  // Its keys are those of all clusters.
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
  // Base entries come in the order of keys, too: what is passed over was deleted.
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
