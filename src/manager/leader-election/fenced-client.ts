/**
 * A client whose writes happen within the manager's tenure only.
 *
 * Who wakes from a pause writes nothing: two clocks are looked at when a request gets its connection. One of them goes
 * on while the machine sleeps, nobody sets the other (`elector.ts`). `test/manager/leader-election.test.ts` pauses holders at
 * random and reads the host's audit log.
 */
import type { Client } from '../../client/contract.ts'
import { ClientMiddleware, type Write } from '../../client/middleware/base.ts'
import type { LeaderElector } from './elector.ts'

export class FencedClient extends ClientMiddleware {
  readonly namespaces?: readonly string[]
  protected readonly inner: Client
  readonly #tenure: LeaderElector

  constructor(client: Client, tenure: LeaderElector) {
    super()
    this.inner = client
    this.#tenure = tenure
    if (client.namespaces !== undefined) this.namespaces = client.namespaces
  }

  override raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal) {
    if (method !== 'GET') return Promise.reject(new Error('only reading calls go to any path'))
    return this.inner.raw(method, path, body, signal)
  }

  protected override write<T, Q extends object>(query: Q | undefined, send: Write<T, Q>): Promise<T> {
    return this.#tenure.runAsLeader(() => send(this.inner, { ...query, guard: this.#tenure.guard } as Q))
  }
}
