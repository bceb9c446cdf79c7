/**
 * Writes, repairs and deletes the Secrets of `spec.kubeconfigSecrets`. An owner reference cannot cross namespaces, so an
 * annotation names the VirtualCluster. A Secret without it is never changed.
 */
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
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

export interface KubeconfigExportsOptions {
  readonly host: Client
  /** Aborted when the manager stops. */
  readonly signal: AbortSignal
  enqueue(owner: Owner): void
}

const formatKey = ({ namespace, name }: Partial<Owner>): string => `${namespace!}/${name!}`
const readOwner = ({ metadata }: KubeObject): string => metadata.annotations?.[OWNER_ANNOTATION] ?? ''

export class KubeconfigExports {
  readonly #options: KubeconfigExportsOptions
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

  /** Deletes the cluster's other Secrets. One that the cache lacks causes another reconciliation when it arrives. */
  async retain(owner: Owner, wanted: readonly Owner[]): Promise<void> {
    const keys = new Set(wanted.map(formatKey))
    const own = (await this.#watch()).byIndex(OWNER_INDEX, formatKey(owner))
    await this.#delete(own.filter(({ metadata }) => !keys.has(formatKey(metadata))))
  }

  /** Does not use the cache, because no reconciliation follows. */
  async deleteAll(owner: Owner): Promise<void> {
    const { items } = await this.#options.host.list(resources.secrets, { labelSelector: EXPORT_LABEL })
    await this.#delete(items.filter((secret) => readOwner(secret) === formatKey(owner)))
  }

  async #delete(secrets: readonly KubeObject[]): Promise<void> {
    for (const { metadata } of secrets) {
      const query = { namespace: metadata.namespace!, preconditions: { uid: metadata.uid! } }
      await this.#options.host.delete(resources.secrets, metadata.name!, query).catch((error: unknown) => {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      })
    }
  }

  async #watch(): Promise<Informer> {
    const { host, signal, enqueue } = this.#options
    if (this.#informer === undefined) {
      this.#informer = host.informer(resources.secrets, { labelSelector: EXPORT_LABEL, signal })
      this.#informer.addIndex(OWNER_INDEX, (secret) => [readOwner(secret)])
      this.#informer.onEvent((event) => {
        const [namespace = '', name] = readOwner(event.type === 'update' ? event.old : event.object).split('/')
        if (name !== undefined) enqueue({ namespace, name })
      })
    }
    await this.#informer.ready()
    return this.#informer
  }
}
