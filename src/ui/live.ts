/**
 * Keeps the state of a host and its virtual clusters as tables for the dashboard. It reads with the user's own
 * permissions and never writes.
 */
import type { Client, Informer } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { quantities } from '../machinery/pod-resources.ts'
import { StatusError } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { annotations, identityOf, MANAGED_SELECTOR } from '../syncer/identity.ts'
import type { ClusterRow, EventRow, HostRow, PodRow, Tables, Used } from './contract.ts'
import { toAmounts, fetchPodUsage, getRequests, sumAmounts, type Measured } from './measures.ts'
import { findProblem, stateOf } from './pod.ts'
import { listQuotaUsage } from './quota.ts'

export interface LiveOptions {
  readonly host: Client
  readonly label: string
  /** See HostRow. */
  readonly options: string
  /** Opens a client of a virtual cluster's API server. @throws Error if it is unreachable */
  openTenant(cluster: VirtualCluster): Promise<Client>
}

/** The interval between queries of the metrics API. */
const MEASURE_INTERVAL_MS = 10_000
/** The host counts as unreachable after this time. */
const HOST_TIMEOUT_MS = 5000
/** Only the newest events are shown. */
const MAX_EVENTS = 200
const TERMINAL_PHASES: ReadonlySet<unknown> = new Set(['Succeeded', 'Failed'])
/** Indexes host pods by `namespace/name` of their virtual cluster. */
const CLUSTER_INDEX = 'cluster'
/** Indexes events by the uid of their involved object. */
const INVOLVED_OBJECT_INDEX = 'about'

/** The connection to a virtual cluster. The client and the informers are absent until it is open. */
interface Tenant {
  /** The uid of the VirtualCluster. */
  readonly uid: string
  client?: Client
  pods?: Informer
  /** Warning events only. */
  events?: Informer
}

export class LiveState {
  readonly #options: LiveOptions
  readonly #clusters: Informer<VirtualCluster>
  readonly #pods: Informer
  readonly #nodes: Informer
  readonly #events: Informer
  readonly #listeners = new Set<() => void>()
  readonly #tenants = new Map<string, Tenant>()
  #measured: Measured
  #timer: NodeJS.Timeout | undefined
  /** Whether the host is unreachable. */
  #unreachable = false

  constructor(options: LiveOptions) {
    const { host } = options
    this.#options = options
    this.#clusters = host.informer<VirtualCluster>(resources.virtualclusters)
    this.#pods = host.informer(resources.pods, { labelSelector: MANAGED_SELECTOR })
    this.#nodes = host.informer(resources.nodes)
    this.#events = host.informer(resources.events, { fieldSelector: 'type=Warning' })
    this.#pods.addIndex(CLUSTER_INDEX, ({ metadata }) => [metadata.annotations?.[annotations.cluster] ?? ''])
  }

  async start(): Promise<void> {
    const informers = [this.#clusters, this.#pods, this.#nodes, this.#events]
    await Promise.all(informers.map((informer) => informer.ready()))
    for (const informer of informers) informer.onEvent(() => this.#changed())
    await this.#measure()
    this.#scheduleMeasure()
  }

  #scheduleMeasure(): void {
    const again = async (): Promise<void> => {
      // Poll the host only while a tab is open.
      if (this.#listeners.size > 0) await this.#measure()
      this.#scheduleMeasure()
    }
    this.#timer = setTimeout(() => void again(), MEASURE_INTERVAL_MS)
  }

  /** Calls the listener after each change. Returns a function that unsubscribes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    for (const { client } of this.#tenants.values()) await client?.close()
  }

  overview(): Pick<Tables, 'clusters' | 'events' | 'host'> {
    const clusters = this.#clusters.list().map((one) => [idOf(one), this.#clusterRow(one)] as const)
    return { host: { host: this.#hostRow() }, clusters: Object.fromEntries(clusters), events: this.#eventRows() }
  }

  /** Returns the pods of one virtual cluster under the tenant's names, including those that are not synced. */
  pods(cluster: string): Tables['pods'] {
    const rows = new Map<string, PodRow>()
    for (const pod of this.#tenantPods(cluster)) {
      const why = this.#tenants.get(cluster)?.events?.byIndex(INVOLVED_OBJECT_INDEX, pod.metadata.uid!).at(-1)
      const problem = why && `${String(why['reason'])}: ${String(why['message'])}`
      rows.set(idOf(pod), { ...namesOf(pod), ...stateOf(pod), ...(problem !== undefined && { problem }) })
    }
    for (const pod of this.#pods.byIndex(CLUSTER_INDEX, cluster)) {
      const identity = identityOf(pod)
      if (identity === undefined) continue
      const used = this.#measured?.get(idOf(pod))
      const key = `${identity.namespace}/${identity.name}`
      const own = { namespace: identity.namespace, name: identity.name }
      // The host pod takes precedence, because the tenant pod's status is copied from it.
      rows.set(key, { ...own, ...stateOf(pod), host: namesOf(pod), ...(used !== undefined && { used }) })
    }
    return Object.fromEntries(rows)
  }

  #tenantPods(cluster: string): readonly KubeObject[] {
    const [namespace = '', name = ''] = cluster.split('/')
    const object = this.#clusters.get(namespace, name)
    const tenant = this.#tenants.get(cluster)
    if (tenant !== undefined && tenant.uid !== object?.metadata.uid) {
      this.#tenants.delete(cluster)
      void tenant.client?.close()
    } else if (tenant?.pods?.synced === true) return tenant.pods.list()
    if (object?.status?.phase === 'Running' && !this.#tenants.has(cluster)) void this.#open(cluster, object)
    return []
  }

  async #open(cluster: string, object: VirtualCluster): Promise<void> {
    const tenant: Tenant = { uid: object.metadata.uid! }
    this.#tenants.set(cluster, tenant)
    try {
      tenant.client = await this.#options.openTenant(object)
      tenant.pods = tenant.client.informer(resources.pods)
      tenant.events = tenant.client.informer(resources.events, { fieldSelector: 'type=Warning' })
      tenant.events.addIndex(INVOLVED_OBJECT_INDEX, ({ involvedObject }) => [
        (involvedObject as { uid?: string }).uid ?? '',
      ])
      for (const informer of [tenant.pods, tenant.events]) informer.onEvent(() => this.#changed())
    } catch {
      // The dashboard still shows the virtual cluster's host pods.
    }
  }

  #hostRow(): HostRow {
    const nodes = this.#nodes.list()
    const ready = nodes.filter((node) =>
      ((node['status']?.conditions ?? []) as { type: string; status: string }[]).some(
        ({ type, status }) => type === 'Ready' && status === 'True',
      ),
    )
    const { label, options } = this.#options
    return {
      label,
      options,
      nodes: nodes.length,
      nodesReady: ready.length,
      capacity: sumAmounts(nodes.map((node) => toAmounts(quantities(node['status']?.allocatable)))),
      metrics: this.#measured !== undefined,
      unavailable: this.#unreachable,
    }
  }

  #clusterRow(object: VirtualCluster): ClusterRow {
    const id = idOf(object)
    const pods = this.#pods.byIndex(CLUSTER_INDEX, id)
    const count = (...phases: string[]) =>
      pods.filter((pod) => phases.includes(pod['status']?.phase ?? 'Pending')).length
    const { status, spec, metadata } = object
    const wrong = status?.conditions?.find((condition) => condition.status === 'False')
    const wait = status?.waitMilliseconds
    const used = this.#usedBy(pods)
    const podProblems = summarizePodProblems(pods)
    const quota = listQuotaUsage(object)
    return {
      ...namesOf(object),
      phase: status?.phase ?? 'Pending',
      engine: spec.engine,
      placement: spec.placement,
      created: Date.parse(metadata.creationTimestamp ?? ''),
      running: count('Running'),
      waiting: count('Pending'),
      failed: count('Failed', 'Unknown'),
      requested: sumAmounts(
        pods
          .filter((pod) => pod['spec'].nodeName !== undefined && !TERMINAL_PHASES.has(pod['status']?.phase))
          .map(getRequests),
      ),
      ...(status?.endpoint !== undefined && { endpoint: status.endpoint }),
      ...(status?.version !== undefined && { version: status.version }),
      ...(used !== undefined && { used }),
      ...(wait !== undefined && { wait: wait / 1000 }),
      ...(wrong !== undefined && { problem: wrong.message }),
      ...(podProblems !== undefined && { podProblems }),
      ...(status?.store !== undefined && { store: status.store }),
      ...(quota.length > 0 && { quota }),
    }
  }

  #usedBy(pods: readonly KubeObject[]): Used | undefined {
    const all = this.#measured
    if (all === undefined) return undefined
    return sumAmounts(pods.map((pod) => all.get(idOf(pod))))
  }

  /** Warnings about virtual clusters and about their pods. */
  #eventRows(): Tables['events'] {
    const rows: (readonly [string, EventRow])[] = []
    for (const event of this.#events.list()) {
      const about = this.#about(event)
      if (about !== undefined) rows.push([event.metadata.uid!, { ...about, ...summarizeEvent(event) }])
    }
    rows.sort(([, a], [, b]) => b.time - a.time)
    return Object.fromEntries(rows.slice(0, MAX_EVENTS))
  }

  #about({ involvedObject }: KubeObject): Pick<EventRow, 'about' | 'cluster'> | undefined {
    const { kind, namespace = '', name = '' } = involvedObject as { kind?: string; namespace?: string; name?: string }
    if (kind === 'VirtualCluster') return { about: `VirtualCluster ${name}`, cluster: `${namespace}/${name}` }
    const pod = kind === 'Pod' ? this.#pods.get(namespace, name) : undefined
    const identity = pod && identityOf(pod)
    if (identity === undefined) return undefined
    return {
      about: `Pod ${identity.namespace}/${identity.name}`,
      cluster: pod!.metadata.annotations?.[annotations.cluster] ?? '',
    }
  }

  async #measure(): Promise<void> {
    const { host } = this.#options
    this.#unreachable = !(await isReachable(host))
    // Keep the last known usage.
    if (this.#unreachable) return this.#changed()
    this.#measured = await fetchPodUsage(host, MANAGED_SELECTOR)
    this.#changed()
  }

  #changed(): void {
    for (const listener of this.#listeners) listener()
  }
}

function summarizePodProblems(pods: readonly KubeObject[]): ClusterRow['podProblems'] {
  // A terminating pod is not a problem.
  const unhealthy = pods.filter(
    ({ metadata, status }) => !metadata.deletionTimestamp && findProblem(status) !== undefined,
  )
  const [first] = unhealthy
  if (first === undefined) return undefined
  const { namespace, name } = identityOf(first) ?? namesOf(first)
  return { count: unhealthy.length, first: `Pod ${namespace}/${name}: ${findProblem(first['status'])!}` }
}

/** An error response also shows that the host is reachable. */
async function isReachable(host: Client): Promise<boolean> {
  try {
    await host.raw('GET', '/version', undefined, AbortSignal.timeout(HOST_TIMEOUT_MS))
    return true
  } catch (error) {
    return error instanceof StatusError
  }
}

function idOf({ metadata }: KubeObject): string {
  return `${metadata.namespace!}/${metadata.name!}`
}

function namesOf({ metadata }: KubeObject): { readonly namespace: string; readonly name: string } {
  return { namespace: metadata.namespace!, name: metadata.name! }
}

function summarizeEvent(event: KubeObject): Pick<EventRow, 'time' | 'reason' | 'message' | 'count'> {
  const { lastTimestamp, eventTime, series, metadata } = event as KubeObject & {
    lastTimestamp?: string
    eventTime?: string
    series?: { lastObservedTime?: string; count?: number }
  }
  const time = series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? ''
  return {
    time: Date.parse(time),
    reason: String(event['reason'] ?? ''),
    message: String(event['message'] ?? ''),
    count: Number(series?.count ?? event['count'] ?? 1),
  }
}
