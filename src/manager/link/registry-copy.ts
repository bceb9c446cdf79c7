/** The registry in a worker: a copy that the supervisor keeps current, and whose updates the supervisor decides. */
import type { EntryChanges, EntryListener, RegistryEntries, Update } from '../state/registry-entries.ts'
import type { Proposal, SupervisorCalls } from './protocol.ts'

export class RegistryCopy implements RegistryEntries {
  readonly #propose: SupervisorCalls['propose']
  /** Oldest first. */
  readonly #entries = new Map<string, string>()
  readonly #listeners: EntryListener[] = []

  /** @param propose must resolve after the changes have reached {@link apply} */
  constructor(propose: SupervisorCalls['propose']) {
    this.#propose = propose
  }

  apply(changes: EntryChanges): void {
    for (const [key, value] of changes) {
      this.#entries.delete(key)
      if (value !== undefined) this.#entries.set(key, value)
      for (const listener of this.#listeners) listener(key, value)
    }
  }

  list(): EntryChanges {
    return [...this.#entries]
  }

  follow(listener: EntryListener): void {
    for (const [key, value] of this.#entries) listener(key, value)
    this.#listeners.push(listener)
  }

  get(key: string): string | undefined {
    return this.#entries.get(key)
  }

  write(changes: EntryChanges): Promise<void> {
    return this.update(() => changes)
  }

  async update(update: Update): Promise<void> {
    // The copy gets a change only once it is durable, and the supervisor also compares with pending ones.
    const newer = new Map<string, string | undefined>()
    for (;;) {
      const reads = new Map<string, string | undefined>()
      const changes = update((key) => reads.set(key, (newer.has(key) ? newer : this.#entries).get(key)).get(key))
      if (reads.size + changes.length === 0) return
      const conflicts = await this.#propose({ reads: [...reads], changes })
      if (conflicts.length === 0) return
      for (const [key, value] of conflicts) newer.set(key, value)
    }
  }
}

/** The supervisor's side of `SupervisorCalls.propose`. */
export async function decideProposal(entries: RegistryEntries, { reads, changes }: Proposal): Promise<EntryChanges> {
  let conflicts: EntryChanges = []
  await entries.update((read) => {
    conflicts = reads.filter(([key, value]) => read(key) !== value).map(([key]) => [key, read(key)])
    return conflicts.length === 0 ? changes : []
  })
  return conflicts
}
