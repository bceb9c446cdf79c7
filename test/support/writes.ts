/** Creates ConfigMaps until it is stopped, and remembers those whose write was acknowledged. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from './eventually.ts'

const where = { namespace: 'default' }
const WRITERS = 4
const PAUSE_MS = 50
const START_TIMEOUT_MS = 300_000

export class Writes implements AsyncDisposable {
  readonly #client: Client
  /** The uids by name. */
  readonly #acknowledged = new Map<string, string>()
  readonly #writers: Promise<unknown>
  #isStopped = false

  constructor(client: Client, prefix: string) {
    this.#client = client
    this.#writers = Promise.all(Array.from({ length: WRITERS }, (_, i) => this.#write(`${prefix}-${i}`)))
  }

  async waitForMore(): Promise<void> {
    const count = this.#acknowledged.size + 5 * WRITERS
    await eventually('writes are acknowledged', () => this.#acknowledged.size >= count, START_TIMEOUT_MS)
  }

  /** Stops, and asserts that the cluster has each acknowledged write. */
  async check(): Promise<void> {
    await this[Symbol.asyncDispose]()
    const { items } = await this.#client.list(resources.configmaps, where)
    const stored = new Map(items.map(({ metadata }) => [metadata.name, metadata.uid]))
    const lost = [...this.#acknowledged].filter(([name, uid]) => stored.get(name) !== uid)
    assert.deepEqual(lost, [])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#writers
  }

  async #write(prefix: string): Promise<void> {
    for (let i = 0; !this.#isStopped; i++) {
      const name = `${prefix}-${i}`
      await this.#client.create(resources.configmaps, { metadata: { name } }, where).then(
        ({ metadata }) => this.#acknowledged.set(name, metadata.uid!),
        () => delay(PAUSE_MS),
      )
    }
  }
}
