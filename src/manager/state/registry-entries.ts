/** The entries behind the state registry. */
import { forEachInBatches } from '../../client/batches.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { Entry, Range, Write } from '../../store/contract.ts'

/** Keys with their new values. An undefined value deletes the key, if it exists. */
export type EntryChanges = readonly (readonly [key: string, value: string | undefined])[]

export type EntryListener = (key: string, value: string | undefined) => void

/** Computes changes from the current entries. It runs again if another replica has written in the meantime. */
export type Update = (read: (key: string) => string | undefined) => EntryChanges

export interface RegistryEntries {
  /**
   * Calls the listener with every entry, oldest first, and then with each change once it is durable.
   * @param prefixes the listener ignores other keys, so they may be left out. Each virtual cluster has several entries.
   */
  follow(listener: EntryListener, ...prefixes: string[]): void
  /** Returns the last durable value that this process knows. */
  get(key: string): string | undefined
  /** Applies all changes or none. */
  write(changes: EntryChanges): Promise<void>
  /** Like `write`, but no other write comes between the reads and the changes. */
  update(update: Update): Promise<void>
}

const NOTHING = { bytes: Buffer.alloc(0) }
const ENTRIES_PER_TICK = 1000

/** Like `entries.follow`, but spreads the existing entries across ticks. Resolves when the listener has caught up. */
export async function followInBatches(
  entries: RegistryEntries,
  listener: EntryListener,
  prefixes: readonly string[],
): Promise<void> {
  let backlog: Parameters<EntryListener>[] | undefined = []
  entries.follow((...change) => (backlog === undefined ? listener(...change) : backlog.push(change)), ...prefixes)
  while (backlog.length > 0)
    await forEachInBatches(backlog.splice(0), (change) => listener(...change), ENTRIES_PER_TICK)
  backlog = undefined
}

function listOldestFirst(range: Range | undefined, prefixes: readonly string[]): Entry[] {
  const entries = (prefixes.length > 0 ? prefixes : ['']).flatMap((prefix) => range?.list(prefix).entries ?? [])
  return entries.toSorted((a, b) => a.revision - b.revision)
}

/** The entries of a keyspace that only this process writes. */
export class KeyspaceEntries implements RegistryEntries {
  #range: Range | undefined
  readonly #followers: { readonly listener: EntryListener; readonly prefixes: string[] }[] = []

  /** @param range @default there are no entries until {@link attach} has resolved */
  constructor(range?: Range) {
    this.#range = range
  }

  /** Nothing can be read or written until the followers have all entries. */
  async attach(range: Range): Promise<void> {
    for (const { listener, prefixes } of this.#followers) {
      const replay = ({ key, bytes }: Entry): void => listener(key, bytes.toString())
      await forEachInBatches(listOldestFirst(range, prefixes), replay, ENTRIES_PER_TICK)
    }
    this.#range = range
  }

  follow(listener: EntryListener, ...prefixes: string[]): void {
    for (const { key, bytes } of listOldestFirst(this.#range, prefixes)) listener(key, bytes.toString())
    this.#followers.push({ listener, prefixes })
  }

  get(key: string): string | undefined {
    return this.#range?.get(key)?.bytes.toString()
  }

  async update(update: Update): Promise<void> {
    const changes = update((key) => this.#range!.latest(key)?.bytes.toString())
    if (changes.length > 0) await this.write(changes)
  }

  async write(changes: EntryChanges): Promise<void> {
    await this.#range!.write(
      changes.flatMap(([key, value]): Write[] => {
        if (value !== undefined) return [{ type: 'put', key, encode: () => ({ bytes: ownBytes(value) }) }]
        return this.#range!.latest(key) === undefined ? [] : [{ type: 'delete', key, encode: () => NOTHING }]
      }),
    )
    for (const [key, value] of changes) for (const { listener } of this.#followers) listener(key, value)
  }
}
