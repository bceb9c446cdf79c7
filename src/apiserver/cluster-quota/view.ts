/**
 * Maintains the ResourceQuota that shows the cluster-wide quota and its usage to tenants. The object is informational,
 * and changes to it are reverted. Its writes bypass admission, so no webhook can affect it.
 */
import type { Clock } from '../../client/clock.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { RevisionMismatchError, type Range } from '../../store/contract.ts'
import type { TimeBudget } from '../../store/time-budget.ts'
import { objectOf } from '../contract.ts'
import { createEncoder, orderedMeta, createReencoder } from '../registry/stored.ts'
import {
  isMirroredFromHost,
  CLUSTER_QUOTA_NAME,
  QUOTA_VIEW_KEY,
  QUOTA_VIEW_NAMESPACE,
  VIEW_ANNOTATION,
} from './contract.ts'
import type { QuotaLedger } from './ledger.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { retryAfterOutage } from '../store-retry.ts'

/** Milliseconds for which changes are batched into one write. */
const GATHER = 500

export interface QuotaViewOptions {
  readonly range: Range
  readonly ledger: QuotaLedger
  readonly clock: Clock
  readonly budget: Pick<TimeBudget, 'waitForTurn'>
  readonly uuid: () => string
  onError(error: unknown): void
}

export class QuotaView {
  readonly #options: QuotaViewOptions
  readonly #unwatch: () => void
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(options: QuotaViewOptions) {
    this.#options = options
    const { range, ledger } = options
    ledger.onChange(() => this.#later())
    this.#unwatch = range.watch(QUOTA_VIEW_KEY, range.revision, () => this.#later())
    this.#later()
  }

  #later(): void {
    if (this.#stopped) return
    this.#cancel ??= this.#options.clock.after(GATHER, () => {
      this.#cancel = undefined
      this.#write().catch((error: unknown) => {
        if (error instanceof RevisionMismatchError) this.#later()
        else if (!this.#stopped && !retryAfterOutage(error, () => this.#later())) this.#options.onError(error)
      })
    })
  }

  async #write(): Promise<void> {
    const { range, ledger, clock, budget, uuid } = this.#options
    const turn = budget.waitForTurn()
    if (turn !== undefined) await turn
    if (this.#stopped) return
    const entry = range.latest(QUOTA_VIEW_KEY)
    const there = entry === undefined ? undefined : objectOf(entry)
    // The tenant created a ResourceQuota with that name.
    if (there !== undefined && !isMirroredFromHost(there)) return
    const { quota: hard } = ledger
    if (hard === undefined) {
      if (entry === undefined) return
      await range.write([
        { type: 'delete', key: QUOTA_VIEW_KEY, expect: entry.revision, encode: createReencoder(there!) },
      ])
      return
    }
    const body = { spec: { hard }, status: { hard, used: ledger.used } }
    if (there !== undefined && equalJson({ spec: there['spec'], status: there['status'] }, body)) return
    const { uid = uuid(), creationTimestamp = timestamp(clock.now()) } = there?.metadata ?? {}
    const annotations = { [VIEW_ANNOTATION]: 'host' }
    const metadata = orderedMeta({
      name: CLUSTER_QUOTA_NAME,
      namespace: QUOTA_VIEW_NAMESPACE,
      uid,
      resourceVersion: '',
      creationTimestamp,
      annotations,
    })
    const object: KubeObject = { kind: 'ResourceQuota', apiVersion: 'v1', metadata, ...body }
    await range.write([
      { type: 'put', key: QUOTA_VIEW_KEY, expect: entry?.revision ?? 0, encode: createEncoder(object) },
    ])
  }

  stop(): void {
    this.#stopped = true
    this.#unwatch()
    this.#cancel?.()
  }
}
