/**
 * The node lifecycle controller. When a kubelet stops reporting, the node's conditions become Unknown, its pods become
 * not ready, and a taint evicts them after their toleration. A node without a Lease has no kubelet and is left
 * unchanged.
 */
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { Condition } from '../../machinery/conditions.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { forEachLimited } from '../batches.ts'
import { findCondition } from '../conditions.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { annotation, sameValue } from '../meta.ts'
import type { Node, Pod, Taint } from '../objects.ts'
import { BY_NODE, indexByNode, isReady } from '../pods.ts'
import { createRecorder } from '../recorder.ts'
import { BY, isSimulated } from '../simulation/annotations.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { createSkewReporter } from './version-skew.ts'

const LEASES = 'kube-node-lease'
const CHECK_KEY = 'look'
/** Milliseconds between checks of the Leases, which kubelets renew at the same rate. */
const INTERVAL = 10_000
/** Milliseconds without a heartbeat after which a node counts as unreachable. */
const PATIENCE = 50_000
/** The conditions that kubelets report. Network availability is reported by other components. */
const KUBELET_CONDITIONS = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure']
const EXPELLING: Readonly<Record<string, string>> = {
  False: 'node.kubernetes.io/not-ready',
  Unknown: 'node.kubernetes.io/unreachable',
}

interface Heartbeat {
  readonly renewed: unknown
  /** By the time that counts. */
  readonly at: number
}

/** There is one key, which checks all nodes. A cluster without kubelets has no timer. */
export function nodeLifecycleController(context: ControllerContext): Controller {
  const { client } = context
  const nodes = client.informer<Node>(resources.nodes)
  const pods = client.informer<Pod>(resources.pods)
  const aboutNodes = createRecorder(context, 'node-controller', { apiVersion: 'v1', kind: 'Node' })
  const aboutPods = createRecorder(context, 'node-controller', { apiVersion: 'v1', kind: 'Pod' })
  const reportSkew = createSkewReporter(context, aboutNodes)
  const heartbeats = new Map<string, Heartbeat>()
  let leases: Informer | undefined
  /** Counts only time in which this process ran, because kubelets could not report while it was suspended. */
  let counted = 0
  let last = context.steady()

  return {
    name: 'silent-nodes',
    start() {
      indexByNode(pods)
      nodes.onEvent((event) => {
        if (isNeverSilent(event.object)) return
        if (event.type === 'delete') heartbeats.delete(event.object.metadata.name!)
        if (leases === undefined) {
          leases = client.informer(resources.leases, { namespace: LEASES })
          leases.onEvent(({ type }) => {
            if (type === 'add') context.enqueue(CHECK_KEY)
          })
        }
        if (event.type !== 'update' || readiness(event.old) !== readiness(event.object)) context.enqueue(CHECK_KEY)
      })
    },
    async reconcile() {
      await Promise.all([nodes.ready(), pods.ready(), leases?.ready()])
      const now = context.steady()
      counted += Math.min(now - last, INTERVAL)
      last = now
      const kubelets = nodes.list().filter((node) => !isNeverSilent(node) && listen(node))
      if (kubelets.length === 0) return
      context.enqueue(CHECK_KEY, INTERVAL)
      const ready = kubelets.filter((node) => !isSilent(node) && readiness(node) === 'True').length
      const expels = mayEvict(ready, kubelets.length)
      await forEachLimited(kubelets, async (node) => {
        const updated = isSilent(node) ? await lose(node) : node
        const taints = withExpelling(updated, expels, context.now())
        if (!sameValue(taints, updated.spec?.taints ?? []))
          await client.update(resources.nodes, { ...updated, spec: { ...updated.spec, taints } })
      })
      await reportSkew(kubelets)
    },
  }

  /** Records the node's Lease. @returns whether the node has or had a Lease */
  function listen(node: Node): boolean {
    const name = node.metadata.name!
    const lease = leases?.get(LEASES, name) as (KubeObject & { spec?: { renewTime?: string } }) | undefined
    const before = heartbeats.get(name)
    if (lease === undefined) return before !== undefined
    const renewed = lease.spec?.renewTime
    if (before?.renewed !== renewed || before === undefined) heartbeats.set(name, { renewed, at: counted })
    return true
  }

  function isSilent(node: Node): boolean {
    return counted - heartbeats.get(node.metadata.name!)!.at >= PATIENCE
  }

  async function lose(node: Node): Promise<Node> {
    let lost = node
    const conditions = unknownConditions(node, timestamp(context.now()))
    if (!sameValue(conditions, node.status?.conditions)) {
      const status = { ...node.status, conditions }
      lost = await client.update<Node>(resources.nodes, { ...node, status }, { subresource: 'status' })
      aboutNodes.event(node, 'Normal', 'NodeNotReady', `Node ${node.metadata.name!} status is now: NodeNotReady`)
    }
    await forEachLimited(pods.byIndex(BY_NODE, node.metadata.name!).filter(isReady), unready)
    return lost
  }

  async function unready(pod: Pod): Promise<void> {
    const lastTransitionTime = timestamp(context.now())
    const conditions = pod.status!.conditions!.map((one) =>
      one.type === 'Ready' ? { ...one, status: 'False', lastTransitionTime } : one,
    )
    const where = { namespace: pod.metadata.namespace!, subresource: 'status' }
    await client.update(resources.pods, { ...pod, status: { ...pod.status, conditions } }, where)
    aboutPods.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready')
  }
}

/** Nodes that the cluster itself simulates cannot fail independently of it. */
const isNeverSilent = (node: Node): boolean => isSimulated(node) && annotation(node, BY) !== 'joined'

const readiness = (node: Node): string | undefined => findCondition(node.status?.conditions, 'Ready')?.status

/** When all or most nodes are unreachable, the network is the likely cause, so their pods are not evicted. */
export function mayEvict(ready: number, all: number): boolean {
  const lost = all - ready
  return ready > 0 && (lost <= 2 || lost / all < 0.55)
}

function unknownConditions(node: Node, now: string): Condition[] {
  const before = node.status?.conditions ?? []
  const known = before.map((one) =>
    !KUBELET_CONDITIONS.includes(one.type) || one.status === 'Unknown'
      ? one
      : {
          ...one,
          status: 'Unknown',
          reason: 'NodeStatusUnknown',
          message: 'Kubelet stopped posting node status.',
          lastTransitionTime: now,
        },
  )
  const missing = KUBELET_CONDITIONS.filter((type) => findCondition(before, type) === undefined)
  const never = { reason: 'NodeStatusNeverUpdated', message: 'Kubelet never posted node status.' }
  return [
    ...known,
    ...missing.map((type) => ({
      type,
      status: 'Unknown',
      ...never,
      lastHeartbeatTime: node.metadata.creationTimestamp ?? now,
      lastTransitionTime: now,
    })),
  ]
}

/** The node's taints, including the NoExecute taint if eviction is allowed. */
function withExpelling(node: Node, expels: boolean, now: number): Taint[] {
  const taints = node.spec?.taints ?? []
  const wanted = expels ? EXPELLING[readiness(node) ?? ''] : undefined
  const isOwn = ({ key, effect }: Taint) => effect === 'NoExecute' && Object.values(EXPELLING).includes(key)
  const kept = taints.filter((taint) => !isOwn(taint) || taint.key === wanted)
  if (wanted === undefined || kept.some(isOwn)) return kept
  return [...kept, { key: wanted, effect: 'NoExecute', timeAdded: timestamp(now) }]
}
