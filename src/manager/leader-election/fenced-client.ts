/**
 * A client that writes only while the manager is the leader.
 *
 * A process that resumes after a suspension writes nothing, because two clocks are checked when a request gets its
 * connection. One clock advances while the machine sleeps, and the other cannot be adjusted (`elector.ts`).
 * `test/manager/leader-election.test.ts` suspends leaders at random and checks the host's audit log.
 */
import type { Client } from '../../client/contract.ts'
import { ClientMiddleware, type Write } from '../../client/middleware/base.ts'
import type { Leadership } from './elector.ts'

export class FencedClient extends ClientMiddleware {
  readonly namespaces?: readonly string[]
  protected readonly inner: Client
  readonly #leadership: Leadership

  constructor(client: Client, leadership: Leadership) {
    super()
    this.inner = client
    this.#leadership = leadership
    if (client.namespaces !== undefined) this.namespaces = client.namespaces
  }

  override raw(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: string, signal?: AbortSignal) {
    if (method !== 'GET') return Promise.reject(new Error('the fenced client allows only GET requests to raw paths'))
    return this.inner.raw(method, path, body, signal)
  }

  protected override write<T, Q extends object>(query: Q | undefined, send: Write<T, Q>): Promise<T> {
    return this.#leadership.runAsLeader(() => send(this.inner, { ...query, guard: this.#leadership.guard } as Q))
  }
}
