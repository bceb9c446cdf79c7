/**
 * Maintains the ResourceQuota that shows the cluster-wide quota and its usage to tenants. The object is informational,
 * and changes to it are reverted. Its writes bypass admission, so no webhook can affect it.
 */
import type { Clock } from '../../client/clock.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { RevisionMismatch, type Range } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'
import { encoder, orderedMeta, reencoder } from '../registry/stored.ts'
import { isShown, QUOTA, SHOWN } from './contract.ts'
import type { Ledger } from './ledger.ts'
import { timestamp } from '../../machinery/codec/times.ts'

const NAMESPACE = 'default'
const KEY = `core/resourcequotas/${NAMESPACE}/${QUOTA}`
/** Milliseconds in which many changes become one write. */
const GATHER = 500

export interface ViewOptions {
  readonly range: Range
  readonly ledger: Ledger
  readonly clock: Clock
  readonly uuid: () => string
  onError(error: unknown): void
}

export class QuotaView {
  readonly #options: ViewOptions
  readonly #unwatch: () => void
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(options: ViewOptions) {
    this.#options = options
    const { range, ledger } = options
    ledger.onChange(() => this.#later())
    this.#unwatch = range.watch(KEY, range.revision, () => this.#later())
    this.#later()
  }

  #later(): void {
    if (this.#stopped) return
    this.#cancel ??= this.#options.clock.after(GATHER, () => {
      this.#cancel = undefined
      this.#write().catch((error: unknown) => {
        if (error instanceof RevisionMismatch) this.#later()
        else if (!this.#stopped) this.#options.onError(error)
      })
    })
  }

  async #write(): Promise<void> {
    const { range, ledger, clock, uuid } = this.#options
    const entry = range.latest(KEY)
    const there = entry === undefined ? undefined : objectOf(entry)
    // A quota of that name that is the users' own.
    if (there !== undefined && !isShown(there)) return
    const { quota: hard } = ledger
    if (hard === undefined) {
      if (entry === undefined) return
      await range.write([{ type: 'delete', key: KEY, expect: entry.revision, encode: reencoder(there!) }])
      return
    }
    const body = { spec: { hard }, status: { hard, used: ledger.used } }
    if (there !== undefined && equalJson({ spec: there['spec'], status: there['status'] }, body)) return
    const { uid = uuid(), creationTimestamp = timestamp(clock.now()) } = there?.metadata ?? {}
    const annotations = { [SHOWN]: 'host' }
    const metadata = orderedMeta({ name: QUOTA, namespace: NAMESPACE, uid, resourceVersion: '', creationTimestamp, annotations }) // prettier-ignore
    const object: KubeObject = { kind: 'ResourceQuota', apiVersion: 'v1', metadata, ...body }
    await range.write([{ type: 'put', key: KEY, expect: entry?.revision ?? 0, encode: encoder(object) }])
  }

  stop(): void {
    this.#stopped = true
    this.#unwatch()
    this.#cancel?.()
  }
}
