/** The VirtualClusterClasses of the host, as every replica reads them. */
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { retryTransient } from '../../../client/retry.ts'
import type { Log } from '../../../controllers/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import {
  everything,
  isEverything,
  labelSelectorOf,
  matchesLabels,
  SelectorError,
  type LabelSelector,
} from '../../../machinery/selector/labels.ts'
import { isReason } from '../../../machinery/status.ts'
import { listDefaultClasses, type VirtualClusterClass } from '../../api/class.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import { describeNamespaceScope } from '../../isolation/namespace-scope.ts'
import { findClassProblem, type ManagerDefaults } from './validation.ts'

export interface ClassCatalogOptions extends ManagerDefaults {
  readonly host: Client
  readonly log: Log
  /** Reconciles the selected VirtualClusters again. */
  requeue(selects: (object: VirtualCluster) => boolean): void
}

/** An invalid selector selects every namespace, so that an invalid default class is reported instead of skipped. */
export function getNamespaceSelector({ spec }: VirtualClusterClass): LabelSelector {
  try {
    return labelSelectorOf(spec.namespaceSelector ?? {})
  } catch (error) {
    if (error instanceof SelectorError) return everything
    throw error
  }
}

export class ClassCatalog {
  /** Undefined if this manager cannot read classes. */
  informer: Informer<VirtualClusterClass> | undefined
  readonly #options: ClassCatalogOptions
  readonly #stops: (() => void)[] = []
  /** The result of the last validation of each class, by name. */
  readonly #problems = new Map<string, { readonly version: string; readonly problem: string | undefined }>()
  /** Started by the first class that has a selector. */
  #namespaces: Informer | undefined

  constructor(options: ClassCatalogOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    const { host, log, requeue } = this.#options
    if (host.namespaces !== undefined) return
    try {
      await retryTransient(() => host.list(resources.virtualclusterclasses, { limit: 1 }))
    } catch (error) {
      if (!isReason(error, 'NotFound') && !isReason(error, 'Forbidden')) throw error
      return log.warn(`classes are unavailable: ${this.explainUnavailable()}`)
    }
    const informer = host.informer<VirtualClusterClass>(resources.virtualclusterclasses)
    await informer.ready()
    this.informer = informer
    const stop = informer.onEvent((event) => {
      const { name } = event.object.metadata
      if (event.type === 'update' && getVersion(event.old) === getVersion(event.object)) return
      if (event.type === 'delete') this.#problems.delete(name!)
      requeue(({ spec, status }) => spec.className === name || status?.class?.name === name)
    })
    this.#stops.push(stop)
  }

  close(): void {
    for (const stop of this.#stops) stop()
  }

  /** Returns why {@link informer} is undefined, and the fix. */
  explainUnavailable(): string {
    const scope = describeNamespaceScope(this.#options.host)
    return scope === undefined
      ? 'the host has no VirtualClusterClass CRD, or the manager may not list classes; run "tenantry install" with crd.install=true, and restart the manager'
      : `classes are cluster-scoped, but ${scope.where}; set the fields in the VirtualCluster instead`
  }

  /** A miss is confirmed with the API server, because a class is often created just before its first virtual cluster. */
  async find(name: string): Promise<VirtualClusterClass | undefined> {
    const { host } = this.#options
    return this.informer?.get('', name) ?? ignoreNotFound(host.get(resources.virtualclusterclasses, name))
  }

  /** Returns the name of the default class for new virtual clusters in a namespace. */
  async findDefault(namespace: string): Promise<string | undefined> {
    for (const candidate of listDefaultClasses(this.informer?.list() ?? []))
      if (await this.selects(candidate, namespace)) return candidate.metadata.name
    return undefined
  }

  /** Whether the virtual clusters of a namespace may use a class. */
  async selects(object: VirtualClusterClass, namespace: string): Promise<boolean> {
    const selector = getNamespaceSelector(object)
    if (isEverything(selector)) return true
    this.#namespaces ??= this.#watchNamespaces()
    await this.#namespaces.ready()
    // The cache may not have the labels of a namespace that was just created or labelled.
    const { metadata } = await this.#options.host.get(resources.namespaces, namespace)
    return matchesLabels(selector, metadata.labels)
  }

  /** Returns a message that names the invalid field of a class, or undefined. */
  getProblem(object: VirtualClusterClass): string | undefined {
    const [name, version] = [object.metadata.name!, getVersion(object)]
    if (this.#problems.get(name)?.version !== version)
      this.#problems.set(name, { version, problem: findClassProblem(object.spec, this.#options) })
    return this.#problems.get(name)!.problem
  }

  #watchNamespaces(): Informer {
    const informer = this.#options.host.informer(resources.namespaces, { unmanaged: true })
    const stop = informer.onEvent((event) => {
      const { name, labels } = event.object.metadata
      if (event.type === 'update' && !equalJson(event.old.metadata.labels, labels))
        this.#options.requeue(({ metadata, spec }) => metadata.namespace === name && spec.className !== undefined)
    })
    this.#stops.push(stop)
    return informer
  }
}

export const getVersion = ({ metadata }: VirtualClusterClass): string => `${metadata.uid!}/${metadata.generation!}`
