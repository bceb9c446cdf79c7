/** What a tenant has made of the nodes that it sees: cordons, taints, labels and resources of its own. */
import { isView, staysHome } from '../../../apiserver/home.ts'
import type { Client, Informer } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { Node, Taint, Toleration } from '../../../controllers/objects.ts'
import { workloads } from '../../../controllers/resources.ts'
import { tolerates } from '../../../controllers/scheduler/node-affinity.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { LabelledNodes } from './choice.ts'
import { declaredOn } from './resources.ts'
import { ownLabels, ownTaints } from './mirrored-node.ts'

const CLOSING = 'closing'
const NONE: ReadonlySet<string> = new Set()
const CORDON: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

/** A view that nobody needs any more is kept for so long (milliseconds). */
export const NODE_LINGER = 30_000

export interface NodeEvents {
  /** A view has to be looked at, after so many milliseconds. */
  node(name: string, delay: number): void
  /** Those of all nodes of the host. */
  all(delay: number): void
  /** Pods may go to other nodes now. */
  choice(): void
}

export class TenantNodes implements LabelledNodes {
  /** Their pods have a place on every node: with one of them the tenant sees all. */
  readonly daemonSets: Informer
  readonly #informer: Informer
  readonly #host: Informer
  /** Until a view changes. */
  #keys: ReadonlySet<string> | undefined
  #declared: readonly KubeObject[] | undefined
  readonly #hosts: () => ReadonlySet<string>

  /**
   * @param host the host's nodes
   * @param hosts names of the extended resources that these have
   */
  constructor(client: Client, host: Informer, hosts: () => ReadonlySet<string>) {
    this.#host = host
    this.#hosts = hosts
    this.#informer = client.informer(resources.nodes)
    this.daemonSets = client.informer(workloads.daemonsets)
    this.#informer.addIndex(CLOSING, (node) => (closingTaints(node).length > 0 ? ['yes'] : []))
  }

  /** Names of nodes of the host that take no new pods with these tolerations. */
  closed(tolerations: readonly Toleration[]): string[] {
    const out: string[] = []
    for (const node of this.#informer.byIndex(CLOSING, 'yes'))
      // A pod there would be taken for one of the node that has joined the virtual cluster under the same name.
      if (this.#isHosts(node) && (!isView(node) || closingTaints(node).some((taint) => !tolerates(tolerations, taint))))
        out.push(node.metadata.name!)
    return out
  }

  get keys(): ReadonlySet<string> {
    this.#keys ??= new Set(this.#informer.list().flatMap((node) => (isView(node) ? Object.keys(ownLabels(node)) : [])))
    return this.#keys
  }

  /** Names of the resources that the tenant has declared, and the host does not have. */
  get ownResources(): ReadonlySet<string> {
    const { declaring } = this
    return declaring.length === 0 ? NONE : new Set(declaring.flatMap(declaredOn)).difference(this.#hosts())
  }

  /** Views on which the tenant has declared resources. */
  get declaring(): readonly KubeObject[] {
    return (this.#declared ??= this.#informer.list().filter((node) => isView(node) && declaredOn(node).length > 0))
  }

  nodes(): readonly Node[] {
    return this.#host.list().map((host) => {
      const view = this.#informer.get('', host.metadata.name!)
      const labels = { ...host.metadata.labels, ...(view !== undefined && isView(view) && ownLabels(view)) }
      return { ...host, metadata: { ...host.metadata, labels } } as Node
    })
  }

  /** Whether a DaemonSet has pods on all nodes of the host that take them. */
  get isEverywhere(): boolean {
    return this.daemonSets.list().some((set) => !isAtHome(set))
  }

  get informers(): readonly Informer[] {
    return [this.#informer, this.daemonSets]
  }

  get(name: string): KubeObject | undefined {
    return this.#informer.get('', name)
  }

  /** Tells what changes. Answers how to stop. */
  watch(events: NodeEvents): () => void {
    const stops = [
      this.#informer.onEvent((event) => {
        const { type, object } = event
        const name = object.metadata.name!
        this.#keys = undefined
        this.#declared = undefined
        if (type === 'update' && isSame(event.old, object)) return
        // Nobody may need a new one: its pods went while nobody watched, or the binding that it was made for failed.
        events.node(name, type === 'add' ? NODE_LINGER : 0)
        if (!equalJson(type === 'update' ? marksOf(event.old) : [], type === 'delete' ? [] : marksOf(object)))
          events.choice()
      }),
      this.daemonSets.onEvent(({ type, object }) => {
        if (isAtHome(object)) return
        const left = this.daemonSets.list().filter((set) => !isAtHome(set)).length
        if (type === 'add' && left === 1) events.all(0)
        if (type === 'delete' && left === 0) events.all(NODE_LINGER)
      }),
    ]
    return () => {
      for (const stop of stops) stop()
    }
  }

  /** Nodes that only the tenant has are no choice of the host's scheduler. */
  #isHosts({ metadata }: KubeObject): boolean {
    return this.#host.get('', metadata.name!) !== undefined
  }
}

/** Whether a DaemonSet is for nodes of the virtual cluster's own alone. */
const isAtHome = (set: KubeObject): boolean => staysHome((set['spec']?.template ?? {}) as KubeObject)

/** What pods are placed by. */
function marksOf(node: KubeObject): unknown[] {
  const [labels, declared] = [ownLabels(node), declaredOn(node)]
  return [
    ...closingTaints(node),
    ...(Object.keys(labels).length === 0 ? [] : [labels]),
    ...(declared.length === 0 ? [] : [declared]),
  ]
}

function isSame(old: KubeObject, now: KubeObject): boolean {
  return (
    equalJson(old['spec'], now['spec']) &&
    equalJson(old['status']?.capacity, now['status']?.capacity) &&
    equalJson(old['status']?.allocatable, now['status']?.allocatable) &&
    equalJson(old.metadata.labels, now.metadata.labels) &&
    equalJson(old.metadata.annotations, now.metadata.annotations)
  )
}

function closingTaints(node: KubeObject): Taint[] {
  const taints = ownTaints(node).filter(({ effect }) => effect !== 'PreferNoSchedule')
  return node['spec']?.unschedulable === true ? [...taints, CORDON] : taints
}
