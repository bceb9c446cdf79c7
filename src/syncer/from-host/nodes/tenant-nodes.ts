/** Tracks a tenant's changes to its mirrored nodes: cordons, taints, labels and extended resources. */
import { isMirroredNode, runsOnOwnNodes } from '../../../apiserver/mixed-nodes.ts'
import type { Client, Informer } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { Node, Taint, Toleration } from '../../../controllers/objects.ts'
import { workloads } from '../../../controllers/resources.ts'
import { tolerates } from '../../../controllers/scheduler/node-affinity.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { type KubeObject, getNamespacedName } from '../../../machinery/object.ts'
import { listDeclaredResources } from '../../translate/node-resources.ts'
import { getTenantLabels, getTenantTaints } from './mirrored-node.ts'
import type { LabelledNodes } from '../../types.ts'
import type { NodeObject, PartialObject } from '../../policy/partial-object.ts'
import type { DaemonSet } from '../../../machinery/types/generated/kinds.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const LABELS_COST: Cost = {
  cause: 'reading the labels of nodes for spec.nodeSelector and spec.affinity.nodeAffinity',
  fix: 'give the nodes fewer labels',
}

const TAINTS_COST: Cost = {
  cause: 'matching spec.tolerations against the taints of nodes',
  fix: 'use fewer tolerations or taints',
}

/** Index of nodes by {@link listChanges}, so that the cost of translating a pod does not grow with the other nodes. */
const CHANGES_INDEX = 'tenant-changes'
const NONE: ReadonlySet<string> = new Set()
const CORDON: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

/** How long an unused mirrored node is kept. */
export const NODE_RETENTION_MS = 30_000

export interface NodeEvents {
  /** Requests a sync of one mirrored node after `delay` milliseconds. */
  node(name: string, delay: number): void
  /** Requests a sync of all host nodes after `delay` milliseconds. */
  all(delay: number): void
  /** Reports that the set of nodes that pods may use has changed. */
  choice(): void
}

export class TenantNodes implements LabelledNodes {
  /** A DaemonSet runs a pod on every node, so a tenant that has one sees all nodes. */
  readonly daemonSets: Informer
  readonly #informer: Informer
  readonly #host: Informer
  /** Cached until a mirrored node changes. */
  #keys: ReadonlySet<string> | undefined
  #declared: readonly NodeObject[] | undefined
  #own: { readonly ofHost: ReadonlySet<string>; readonly names: ReadonlySet<string> } | undefined
  readonly #hostResources: () => ReadonlySet<string>

  /**
   * @param host the host's nodes
   * @param hosts returns the names of the extended resources on the host's nodes
   */
  constructor(client: Client, host: Informer, hosts: () => ReadonlySet<string>) {
    this.#host = host
    this.#hostResources = hosts
    this.#informer = client.informer(resources.nodes)
    this.daemonSets = client.informer(workloads.daemonsets)
    this.#informer.addIndex(CHANGES_INDEX, listChanges)
  }

  /** Returns the names of the host nodes that the tenant has closed to new pods with these tolerations. */
  closed(tolerations: readonly Toleration[]): string[] {
    const out: string[] = []
    for (const node of this.#listChanged('closed'))
      // A host node is also closed if a private node has the same name, because their pods could not be told apart.
      if (this.#isHostNode(node) && (!isMirroredNode(node) || hasUntoleratedTaint(node, tolerations)))
        out.push(node.metadata.name!)
    return out
  }

  get keys(): ReadonlySet<string> {
    this.#keys ??= new Set(this.#listChanged('labelled').flatMap((node) => Object.keys(getTenantLabels(node))))
    return this.#keys
  }

  /** Names of the tenant-declared resources that no host node has. */
  get ownResources(): ReadonlySet<string> {
    const { declaring } = this
    if (declaring.length === 0) return NONE
    const ofHost = this.#hostResources()
    if (this.#own?.ofHost !== ofHost)
      this.#own = { ofHost, names: new Set(declaring.flatMap(listDeclaredResources)).difference(ofHost) }
    return this.#own.names
  }

  /** The mirrored nodes on which the tenant has declared resources. */
  get declaring(): readonly NodeObject[] {
    return (this.#declared ??= this.#listChanged('declaring'))
  }

  nodes(): readonly Node[] {
    return this.#host.list().map((host) => {
      const mirrored = this.#informer.get('', host.metadata.name!)
      const labels = {
        ...host.metadata.labels,
        ...(mirrored !== undefined && isMirroredNode(mirrored) && getTenantLabels(mirrored)),
      }
      chargeWork(Object.keys(labels).length * 40, LABELS_COST)
      return { ...host, metadata: { ...host.metadata, labels } } as Node
    })
  }

  /** Whether any DaemonSet targets the host's nodes. */
  get hasHostDaemonSet(): boolean {
    return this.daemonSets.list().some((set) => !targetsPrivateNodes(set))
  }

  get informers(): readonly Informer[] {
    return [this.#informer, this.daemonSets]
  }

  get(name: string): NodeObject | undefined {
    return this.#informer.get('', name)
  }

  /** Reports changes to `events`. Returns a function that stops the watch. */
  watch(events: NodeEvents): () => void {
    /** The DaemonSets that target the host's nodes. */
    const onHost = new Set<string>()
    const stops = [
      this.#informer.onEvent((event) => {
        const { type, object } = event
        const name = object.metadata.name!
        this.#keys = undefined
        this.#declared = undefined
        this.#own = undefined
        if (type === 'update' && isSameNode(event.old, object)) return
        // A new node may be unused: its pods were deleted while the syncer was stopped, or the binding that needed it
        // failed.
        events.node(name, type === 'add' ? NODE_RETENTION_MS : 0)
        if (
          !equalJson(
            type === 'update' ? getSchedulingChanges(event.old) : [],
            type === 'delete' ? [] : getSchedulingChanges(object),
          )
        )
          events.choice()
      }),
      this.daemonSets.onEvent(({ type, object }) => {
        const before = onHost.size
        if (type === 'delete' || targetsPrivateNodes(object)) onHost.delete(getNamespacedName(object))
        else onHost.add(getNamespacedName(object))
        if (before === 0 && onHost.size > 0) events.all(0)
        if (before > 0 && onHost.size === 0) events.all(NODE_RETENTION_MS)
      }),
    ]
    return () => {
      for (const stop of stops) stop()
    }
  }

  #listChanged(change: NodeChange): NodeObject[] {
    return this.#informer.byIndex(CHANGES_INDEX, change)
  }

  /** Whether the host has a node of this name. The host scheduler cannot choose any other node. */
  #isHostNode({ metadata }: NodeObject): boolean {
    return this.#host.get('', metadata.name!) !== undefined
  }
}

type NodeChange = 'closed' | 'labelled' | 'declaring'

function listChanges(node: NodeObject): NodeChange[] {
  const changes: NodeChange[] = getBlockingTaints(node).length > 0 ? ['closed'] : []
  if (!isMirroredNode(node)) return changes
  if (Object.keys(getTenantLabels(node)).length > 0) changes.push('labelled')
  if (listDeclaredResources(node).length > 0) changes.push('declaring')
  return changes
}

/** Whether a DaemonSet targets only the virtual cluster's private nodes. */
const targetsPrivateNodes = ({ spec }: PartialObject<DaemonSet>): boolean =>
  runsOnOwnNodes((spec?.template ?? {}) as KubeObject)

/** Returns the tenant's changes to a node that affect scheduling. */
function getSchedulingChanges(node: NodeObject): unknown[] {
  const [labels, declared] = [getTenantLabels(node), listDeclaredResources(node)]
  return [
    ...getBlockingTaints(node),
    ...(Object.keys(labels).length === 0 ? [] : [labels]),
    ...(declared.length === 0 ? [] : [declared]),
  ]
}

function isSameNode(old: NodeObject, now: NodeObject): boolean {
  return (
    equalJson(old.spec, now.spec) &&
    equalJson(old.status?.capacity, now.status?.capacity) &&
    equalJson(old.status?.allocatable, now.status?.allocatable) &&
    equalJson(old.metadata.labels, now.metadata.labels) &&
    equalJson(old.metadata.annotations, now.metadata.annotations)
  )
}

function getBlockingTaints(node: NodeObject): Taint[] {
  const taints = getTenantTaints(node).filter(({ effect }) => effect !== 'PreferNoSchedule')
  return node.spec?.unschedulable === true ? [...taints, CORDON] : taints
}

function hasUntoleratedTaint(node: NodeObject, tolerations: readonly Toleration[]): boolean {
  chargeWork((node.spec?.taints?.length ?? 0) * 8, TAINTS_COST)
  return getBlockingTaints(node).some((taint) => {
    chargeWork(tolerations.length * 2, TAINTS_COST)
    return !tolerates(tolerations, taint)
  })
}
