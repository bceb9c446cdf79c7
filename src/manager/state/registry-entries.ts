/** The entries behind the state registry. */
import { ownBytes } from '../../store/bytes.ts'
import type { Range, Write } from '../../store/contract.ts'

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

/** The entries of a keyspace that only this process writes. */
export class KeyspaceEntries implements RegistryEntries {
  #range: Range | undefined
  readonly #followers: { readonly listener: EntryListener; readonly prefixes: string[] }[] = []

  /** @param range @default there are no entries until {@link attach} is called */
  constructor(range?: Range) {
    this.#range = range
  }

  attach(range: Range): void {
    this.#range = range
    for (const { listener, prefixes } of this.#followers.splice(0)) this.follow(listener, ...prefixes)
  }

  follow(listener: EntryListener, ...prefixes: string[]): void {
    const entries = (prefixes.length > 0 ? prefixes : ['']).flatMap((prefix) => this.#range?.list(prefix).entries ?? [])
    for (const { key, bytes } of entries.toSorted((a, b) => a.revision - b.revision)) listener(key, bytes.toString())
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
