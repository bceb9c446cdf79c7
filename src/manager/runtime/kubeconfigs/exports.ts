/**
 * Writes, repairs and deletes the Secrets of `spec.kubeconfigSecrets`. An owner reference cannot cross namespaces, so an
 * annotation names the VirtualCluster. A Secret without it is never changed.
 */
import { every, type Clock } from '../../../client/clock.ts'
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { listAll } from '../../../client/list-all.ts'
import { resources } from '../../../client/resources.ts'
import { hasDueToken, renewTokens } from '../../../cluster/authentication/kubeconfig-tokens.ts'
import { Coalesced } from '../../../machinery/coalesced.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Owner } from '../../../syncer/host/control-plane-services.ts'
import { mergeDiff } from '../../../syncer/translate/merge-patch.ts'
import type { ExportedSecret } from './formats.ts'

const EXPORT_LABEL = 'tenantry.dev/exported-kubeconfig'
/** `namespace/name` of the VirtualCluster. */
const OWNER_ANNOTATION = 'tenantry.dev/kubeconfig-of'
/** The keys of the labels and annotations that the manager wrote. Other writers keep theirs. */
const KEYS_ANNOTATION = 'tenantry.dev/kubeconfig-keys'
const OWNER_INDEX = 'owner'
/** One timer looks for due tokens in the Secrets of all clusters. */
export const RENEWAL_CHECK_INTERVAL_MS = 3_600_000

export interface KubeconfigExportsOptions {
  readonly host: Client
  readonly clock: Clock
  /** Aborted when the manager stops. */
  readonly signal: AbortSignal
  enqueue(owner: Owner): void
}

const formatKey = ({ namespace, name }: Partial<Owner>): string => `${namespace!}/${name!}`
const readOwner = ({ metadata }: KubeObject): string => metadata.annotations?.[OWNER_ANNOTATION] ?? ''
const decodeData = (secret: KubeObject): (readonly [key: string, text: string])[] =>
  Object.entries((secret['data'] ?? {}) as StringMap).map(([key, value]) => [
    key,
    Buffer.from(value, 'base64').toString(),
  ])
const isDue = (secret: KubeObject, now: number): boolean =>
  decodeData(secret).some(([, text]) => hasDueToken(text, now))

export class KubeconfigExports {
  readonly #options: KubeconfigExportsOptions
  /** Concurrent deletions share a list that starts after all of them, because it has the Secrets of all clusters. */
  readonly #listByOwner = new Coalesced(async () =>
    Map.groupBy(await listAll(this.#options.host, resources.secrets, { labelSelector: EXPORT_LABEL }), readOwner),
  )
  #informer: Informer | undefined

  constructor(options: KubeconfigExportsOptions) {
    this.#options = options
  }

  /** The watch starts with the first cluster that uses the field. */
  get isWatching(): boolean {
    return this.#informer !== undefined
  }

  /** Returns false if another Secret has the name. @throws StatusError */
  async write(owner: Owner, { namespace, name, data, ...given }: ExportedSecret): Promise<boolean> {
    const { host } = this.#options
    const labels = { ...given.labels, [EXPORT_LABEL]: 'true' }
    const keys = Object.keys({ ...given.labels, ...given.annotations }).join()
    const annotations = { ...given.annotations, [OWNER_ANNOTATION]: formatKey(owner), [KEYS_ANNOTATION]: keys }
    const cached = (await this.#watch()).get(namespace, name)
    const existing = cached ?? (await ignoreNotFound(host.get(resources.secrets, name, { namespace })))
    if (existing === undefined) {
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, labels, annotations }, data }
      await host.create(resources.secrets, secret, { namespace })
      return true
    }
    if (readOwner(existing) !== formatKey(owner)) return false
    const { metadata } = existing
    const written = new Set(metadata.annotations![KEYS_ANNOTATION]?.split(','))
    const selectOwn = (map: StringMap = {}, wanted: StringMap): StringMap =>
      Object.fromEntries(Object.entries(map).filter(([key]) => written.has(key) || Object.hasOwn(wanted, key)))
    const before = {
      labels: selectOwn(metadata.labels, labels),
      annotations: selectOwn(metadata.annotations, annotations),
    }
    const change = mergeDiff(
      { metadata: before, data: existing['data'] },
      { metadata: { labels, annotations }, data },
    ) as Partial<KubeObject> | undefined
    if (change === undefined) return true
    const body = { ...change, metadata: { ...change.metadata, resourceVersion: metadata.resourceVersion } }
    await host.patch(resources.secrets, name, { type: 'merge', body }, { namespace })
    return true
  }

  /** Whether `imitated` is a namespace of the host. A Secret that the cluster already has keeps its name. */
  async isReserved(owner: Owner, { namespace, name }: Owner, imitated: string): Promise<boolean> {
    const { host } = this.#options
    // Such a manager may not read namespaces. It has no classes either, so the escalation policy checks every entry.
    if (host.namespaces !== undefined) return false
    const existing = (await this.#watch()).get(namespace, name)
    if (existing !== undefined && readOwner(existing) === formatKey(owner)) return false
    return (await ignoreNotFound(host.get(resources.namespaces, imitated))) !== undefined
  }

  /** Replaces only the due tokens in the cluster's Secrets. @throws Error for the first Secret that keeps one */
  async renew(owner: Owner, readAdminKey: () => Promise<string>): Promise<void> {
    const { host, clock } = this.#options
    const now = clock.now()
    const due = (await this.#watch()).byIndex(OWNER_INDEX, formatKey(owner)).filter((secret) => isDue(secret, now))
    if (due.length === 0) return
    const adminKey = await readAdminKey()
    const results = await Promise.allSettled(
      due.map(async (secret) => {
        const { name = '', namespace = '', resourceVersion } = secret.metadata
        const texts = decodeData(secret).map(
          ([key, text]) => [key, renewTokens(text, formatKey(secret.metadata), adminKey, now)] as const,
        )
        if (texts.some(([, text]) => hasDueToken(text, now)))
          throw new Error(`the Secret ${namespace}/${name} has a token of other credentials`)
        const body = { metadata: { resourceVersion }, stringData: Object.fromEntries(texts) }
        await host.patch(resources.secrets, name, { type: 'merge', body }, { namespace })
      }),
    )
    // After a conflict, the newer version causes another reconciliation.
    for (const result of results)
      if (result.status === 'rejected' && !isReason(result.reason, 'Conflict')) throw result.reason
  }

  /** Deletes the cluster's other Secrets. One that the cache lacks causes another reconciliation when it arrives. */
  async retain(owner: Owner, wanted: readonly Owner[]): Promise<void> {
    const keys = new Set(wanted.map(formatKey))
    const own = (await this.#watch()).byIndex(OWNER_INDEX, formatKey(owner))
    await this.#delete(own.filter(({ metadata }) => !keys.has(formatKey(metadata))))
  }

  /** Does not use the cache, because no reconciliation follows. */
  async deleteAll(owner: Owner): Promise<void> {
    const secrets = await this.#listByOwner.run()
    await this.#delete(secrets.get(formatKey(owner)) ?? [])
  }

  async #delete(secrets: readonly KubeObject[]): Promise<void> {
    for (const { metadata } of secrets) {
      const query = { namespace: metadata.namespace!, preconditions: { uid: metadata.uid! } }
      await this.#options.host.delete(resources.secrets, metadata.name!, query).catch((error: unknown) => {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      })
    }
  }

  #enqueueOwner(secret: KubeObject): void {
    const [namespace = '', name] = readOwner(secret).split('/')
    if (name !== undefined) this.#options.enqueue({ namespace, name })
  }

  async #watch(): Promise<Informer> {
    const { host, signal, clock } = this.#options
    if (this.#informer === undefined) {
      this.#informer = host.informer(resources.secrets, { labelSelector: EXPORT_LABEL, signal })
      this.#informer.addIndex(OWNER_INDEX, (secret) => [readOwner(secret)])
      this.#informer.onEvent((event) => this.#enqueueOwner(event.type === 'update' ? event.old : event.object))
      const stopChecking = every(clock, RENEWAL_CHECK_INTERVAL_MS, () => {
        for (const secret of this.#informer!.list()) if (isDue(secret, clock.now())) this.#enqueueOwner(secret)
      })
      if (signal.aborted) stopChecking()
      signal.addEventListener('abort', stopChecking)
    }
    await this.#informer.ready()
    return this.#informer
  }
}
