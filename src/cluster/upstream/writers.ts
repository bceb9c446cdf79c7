/**
 * Tells the etcd adapter who causes a write. etcd's protocol has no caller, and a tenant can choose every name in a request,
 * so this goes by the listener at which the forwarded requests have arrived.
 */
import type { RequestInfo } from '../../apiserver/http/request.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import type { Writer } from './etcd/guards.ts'

/** `controller` is the loopback listener for kube-controller-manager. */
export type Origin = Exclude<Writer, 'server'>

const READS: ReadonlySet<string> = new Set(['get', 'list', 'watch'])

export class Writers {
  readonly #isReady: () => boolean
  /** The number of forwarded writes in flight, by the key prefix of their resource. */
  readonly #counts: Record<Origin, Map<string, number>> = { client: new Map(), controller: new Map() }

  /** @param isReady whether requests are forwarded to kube-apiserver */
  constructor(isReady: () => boolean) {
    this.#isReady = isReady
  }

  /** Counts a request until the result is disposed. */
  track(origin: Origin, { verb, resource }: RequestInfo): Disposable | undefined {
    if (resource === undefined || READS.has(verb)) return undefined
    const counts = this.#counts[origin]
    const prefix = prefixOf(resource.group, resource.resource)
    counts.set(prefix, (counts.get(prefix) ?? 0) + 1)
    return {
      [Symbol.dispose]() {
        const left = counts.get(prefix)! - 1
        if (left === 0) counts.delete(prefix)
        else counts.set(prefix, left)
      },
    }
  }

  /** A write that may be a client's counts as a client's. Controllers repeat a rejected write. */
  identify(prefix: string): Writer {
    if (this.#counts.client.has(prefix)) return 'client'
    if (!this.#isReady()) return 'server'
    return this.#counts.controller.has(prefix) ? 'controller' : 'client'
  }
}
