/** Runs the Cluster API provider. It starts once the cluster serves the CRDs; until then it only polls discovery. */
import { every, type Clock } from '../../client/clock.ts'
import type { Client, Informer } from '../../client/contract.ts'
import { follow } from '../../client/follow.ts'
import type { FairQueue, Taken } from '../../client/queue.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { watchKubeconfigs } from '../runtime/kubeconfigs/secret.ts'
import { watchVirtualClusters } from '../api/informer.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import {
  CLUSTER_API,
  getOwnerClusterName,
  CONTROL_PLANE_ANNOTATION,
  kinds,
  SECRET_TYPE,
  type Cluster,
  type ControlPlane,
  type Infrastructure,
} from './contract.ts'
import { ControlPlaneReconciler } from './control-plane.ts'
import { RemoteHosts } from './hosts.ts'
import { reconcileInfrastructure } from './infrastructure.ts'
import { parseJson } from '../../machinery/codec/json.ts'

const DISCOVERY_INTERVAL_MS = 30_000
const WORKERS = 4

export interface ProviderOptions {
  readonly client: Client
  /** Wraps a client of another host so that it writes only while this manager is the leader. */
  fenced(client: Client): Client
  newQueue<T>(): FairQueue<T>
  readonly clock: Clock
  readonly log: Log
}

interface Item {
  readonly kind: 'controlPlanes' | 'infrastructures'
  readonly namespace: string
  readonly name: string
}

export class Provider {
  readonly #options: ProviderOptions
  readonly #queue: FairQueue<Item>
  readonly #hosts: RemoteHosts
  readonly #stops: (() => void)[] = []
  #working: Promise<void>[] = []
  readonly #informers: { controlPlanes?: Informer<ControlPlane>; infrastructures?: Informer<Infrastructure> } = {}
  #clusters: Informer<Cluster> | undefined
  #closed = false

  constructor(options: ProviderOptions) {
    this.#options = options
    this.#queue = options.newQueue()
    this.#hosts = new RemoteHosts((client) => {
      const host = options.fenced(client)
      return [host, this.#watchHost(host)]
    })
  }

  /** Does not wait for the CRDs. */
  start(): void {
    const { clock } = this.#options
    const check = (): void => {
      this.#discover(stop).catch((error: unknown) =>
        this.#options.log.debug('cannot discover the Cluster API CRDs', { error: String(error) }),
      )
    }
    const stop = every(clock, DISCOVERY_INTERVAL_MS, check)
    this.#stops.push(stop)
    check()
  }

  async stop(): Promise<void> {
    this.#closed = true
    for (const stop of this.#stops) stop()
    this.#queue.close()
    // Closing the connections at the same time keeps an unresponsive host from blocking the workers.
    await Promise.all([this.#hosts.close(), ...this.#working])
  }

  /** Starts each controller once its CRD is served. The CRDs are installed separately, as two providers. */
  async #discover(found: () => void): Promise<void> {
    const { group, version } = kinds.controlPlanes
    const core = await this.#listServedResources(`${CLUSTER_API.group}/${CLUSTER_API.version}`)
    if (!core.has(kinds.clusters.resource)) return
    const own = await this.#listServedResources(`${group}/${version}`)
    if (this.#closed) return
    if (own.has(kinds.controlPlanes.resource) && this.#informers.controlPlanes === undefined)
      this.#provideControlPlanes()
    if (own.has(kinds.infrastructures.resource) && this.#informers.infrastructures === undefined) {
      this.#informers.infrastructures = this.#options.client.informer<Infrastructure>(kinds.infrastructures)
      this.#watch('infrastructures', this.#informers.infrastructures)
    }
    if (Object.keys(this.#informers).length === 2) found()
  }

  async #listServedResources(path: string): Promise<ReadonlySet<string>> {
    try {
      const text = await this.#options.client.raw('GET', `/apis/${path}`)
      const list = parseJson(text) as { readonly resources: readonly { readonly name: string }[] }
      return new Set(list.resources.map(({ name }) => name))
    } catch (error) {
      if (isReason(error, 'NotFound')) return new Set()
      throw error
    }
  }

  #provideControlPlanes(): void {
    const { client, log } = this.#options
    log.info('starting the Cluster API provider')
    const controlPlanes = client.informer<ControlPlane>(kinds.controlPlanes)
    this.#informers.controlPlanes = controlPlanes
    controlPlanes.addIndex('id', idsOf)
    this.#watch('controlPlanes', controlPlanes)
    this.#stops.push(
      controlPlanes.onEvent((event) => {
        if (event.type === 'delete') void this.#hosts.release(event.object.metadata.uid!)
      }),
      // Watches for changed or deleted kubeconfigs of clusters and of hosts.
      follow(
        client,
        resources.secrets,
        { fieldSelector: `type=${SECRET_TYPE}` },
        (secret) => this.#onSecretChange(secret),
        {
          onDelete: (secret) => this.#onSecretChange(secret),
        },
      ),
      this.#watchHost(client),
    )
  }

  /** Enqueues objects of a kind when they or their Clusters change. */
  #watch(kind: Item['kind'], informer: Informer): void {
    informer.addIndex('cluster', clustersOf)
    if (this.#clusters === undefined) {
      this.#clusters = this.#options.client.informer<Cluster>(kinds.clusters)
      for (let i = 0; i < WORKERS; i++) this.#working.push(this.#work(this.#clusters))
    }
    this.#stops.push(
      informer.onEvent((event) => {
        if (event.type === 'add' || (event.type === 'update' && needsReconcile(event.old, event.object)))
          this.#add(kind, event.object)
      }),
      this.#clusters.onEvent((event) => {
        if (event.type === 'update' && !needsReconcile(event.old, event.object)) return
        const { namespace, name } = event.object.metadata
        for (const object of informer.byIndex('cluster', `${namespace!}/${name!}`)) this.#add(kind, object)
      }),
    )
  }

  /** Watches the VirtualClusters and kubeconfig Secrets on a host. */
  #watchHost(host: Client): () => void {
    const virtualClusters = watchVirtualClusters(host)
    const check = (object: VirtualCluster | undefined): void => {
      const id = object?.metadata.annotations?.[CONTROL_PLANE_ANNOTATION]
      if (id === undefined) return
      for (const one of this.#informers.controlPlanes!.byIndex('id', id)) this.#add('controlPlanes', one)
    }
    const stops = [
      virtualClusters.onEvent((event) => {
        if (event.type !== 'update' || !equalJson(selectWatchedFields(event.old), selectWatchedFields(event.object)))
          check(event.object)
      }),
      watchKubeconfigs(host, ({ namespace, name }) => check(virtualClusters.get(namespace, name))),
    ]
    return () => stops.forEach((stop) => stop())
  }

  #onSecretChange({ metadata }: KubeObject): void {
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === kinds.controlPlanes.kind)
    for (const one of this.#informers.controlPlanes!.list(metadata.namespace))
      if (one.metadata.uid === owner?.uid || one.spec.host?.kubeconfigSecret === metadata.name)
        this.#add('controlPlanes', one)
  }

  #add(kind: Item['kind'], { metadata }: KubeObject): void {
    const item = { kind, namespace: metadata.namespace!, name: metadata.name! }
    this.#queue.add(item.namespace, `${kind}/${item.name}`, item)
  }

  async #work(clusters: Informer<Cluster>): Promise<void> {
    const { client, clock } = this.#options
    const worker = new ControlPlaneReconciler({ client, hosts: this.#hosts, now: () => clock.now() })
    const step = async ({ kind, namespace, name }: Item): Promise<void> => {
      if (kind === 'controlPlanes') {
        const object = this.#informers.controlPlanes!.get(namespace, name)
        return object && worker.reconcile(object)
      }
      const object = this.#informers.infrastructures!.get(namespace, name)
      if (object === undefined) return
      await reconcileInfrastructure(
        client,
        object,
        clusters.get(namespace, getOwnerClusterName(object) ?? ''),
        clock.now(),
      )
    }
    for (;;) {
      const taken = await this.#queue.take()
      if (taken === undefined) return
      await this.#process(taken, step)
    }
  }

  /** Never rejects. */
  async #process({ flow, key, item, done }: Taken<Item>, step: (item: Item) => Promise<void>): Promise<void> {
    try {
      await step(item)
      this.#queue.forget(flow, key)
    } catch (error) {
      if (this.#closed) return
      // A conflict is routine: the retry reads the new version.
      if (!isReason(error, 'Conflict')) {
        const { kind, namespace, name } = item
        this.#options.log.warn(`${kinds[kind].kind} ${namespace}/${name} is not ready yet`, { error: String(error) })
      }
      this.#queue.retry(flow, key, item)
    } finally {
      done()
    }
  }
}

function clustersOf(object: KubeObject): readonly string[] {
  const name = getOwnerClusterName(object)
  return name === undefined ? [] : [`${object.metadata.namespace!}/${name}`]
}

function idsOf({ metadata }: KubeObject): readonly string[] {
  const id = metadata.annotations?.[CONTROL_PLANE_ANNOTATION]
  return id === undefined ? [] : [id]
}

/** Whether an update changes more than the status. */
function needsReconcile(old: KubeObject, now: KubeObject): boolean {
  const selectFields = ({ metadata, ['spec']: spec }: KubeObject) => {
    const { annotations, ownerReferences, deletionTimestamp, uid } = metadata
    return { annotations, ownerReferences, deletionTimestamp, uid, spec }
  }
  return !equalJson(selectFields(old), selectFields(now))
}

/** The fields that a control plane depends on. Usage is excluded, because it changes every few seconds. */
function selectWatchedFields({ metadata, spec, status }: VirtualCluster): unknown {
  const { phase, endpoint, kubeconfigSecret, version, conditions } = status ?? {}
  return { phase, endpoint, kubeconfigSecret, version, conditions, spec, annotations: metadata.annotations }
}
