/** A pod's network namespace. It is held by a file descriptor because process ids are reused. */
import { closeSync, openSync, readlinkSync } from 'node:fs'
import type { Rules } from './contract.ts'
import { diffRules } from './diff.ts'
import { runNft } from './run-nft.ts'
import { renderNftables, renderNftablesDiff } from './nftables.ts'
import type { Sandbox } from './sandbox.ts'

export class NetworkNamespace implements Sandbox {
  readonly id: string
  readonly #client: string
  readonly #descriptor: number
  #writing = false
  #closed = false

  /** @param client identifies the pod for session affinity */
  constructor(path: string, client: string) {
    this.#client = client
    this.#descriptor = openSync(path, 'r')
    this.id = readlinkSync(`/proc/self/fd/${this.#descriptor}`)
  }

  async apply(rules: Rules, before?: Rules): Promise<void> {
    this.#writing = true
    try {
      await this.#write(rules, before)
    } finally {
      this.#writing = false
      if (this.#closed) closeSync(this.#descriptor)
    }
  }

  /** Closing waits for a write in flight, which could otherwise use a descriptor number reassigned to another pod. */
  close(): void {
    this.#closed = true
    if (!this.#writing) closeSync(this.#descriptor)
  }

  async #write(rules: Rules, before?: Rules): Promise<void> {
    const change = before === undefined ? undefined : diffRules(before, rules)
    if (before !== undefined && change === undefined) return
    if (change !== undefined)
      try {
        return await runNft(this.#descriptor, renderNftablesDiff(change, this.#client))
      } catch {
        // A process in the pod may have changed the table, so the whole table is recreated.
      }
    await runNft(this.#descriptor, renderNftables(rules, this.#client))
  }
}
