/** The StatefulSet controller: manages pods with stable names, ordering and per-pod storage. */
import type { Informer } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { labelSelectorOf } from '../../machinery/selector/labels.ts'
import { isReason } from '../../machinery/status.ts'
import { forEachLimited, slowStart } from '../batches.ts'
import { claimObjects } from '../adoption.ts'
import type { Controller, ControllerContext, Subject } from '../contract.ts'
import { findRevisionsToPrune, RevisionHistory, templateOf, type Revision } from '../history.ts'
import { controllerOf, controllerReference, keyOf, label, sameValue, splitKey } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { timeUntilAvailable, BY_CONTROLLER, indexPods, isReady, isTerminal, ORPHANS } from '../pods.ts'
import { createRecorder, type EventRecorder } from '../recorder.ts'
import { workloads } from '../resources.ts'
import { claimOwners, mustWaitFor } from './claims.ts'
import type { Claim, StatefulSet, StatefulSetStatus } from './objects.ts'
import {
  identityLabels,
  isCreated,
  isParallel,
  isTerminating,
  isUnavailable,
  layoutOf,
  ordinalOf,
  POD_NAME,
  revisionOf,
  type Layout,
  type Version,
  buildClaim,
  listClaimNames,
  newPod,
} from './pods.ts'
import { completeRollout, selectOutdatedPods, statusOf, type Revisions } from './status.ts'
import { indexSelectors } from '../affected.ts'

export function statefulSetController(context: ControllerContext): Controller {
  return new StatefulSetController(context)
}

class StatefulSetController implements Controller {
  readonly name = 'statefulset'
  readonly #context: ControllerContext
  readonly #sets: Informer<StatefulSet>
  readonly #pods: Informer<Pod>
  readonly #history: RevisionHistory
  readonly #recorder: EventRecorder

  constructor(context: ControllerContext) {
    this.#context = context
    this.#sets = context.client.informer<StatefulSet>(workloads.statefulsets)
    this.#pods = context.client.informer<Pod>(resources.pods)
    this.#history = new RevisionHistory(context.client, workloads.statefulsets)
    this.#recorder = createRecorder(context, 'statefulset-controller', { apiVersion: 'apps/v1', kind: 'StatefulSet' })
  }

  findSubject(key: string): Subject | undefined {
    return { resource: workloads.statefulsets, key }
  }

  start(): void {
    indexPods(this.#pods)
    const enqueueAdopters = indexSelectors(this.#context, this.#sets, (set) => labelSelectorOf(set.spec.selector))
    this.#history.start((key) => this.#context.enqueue(key))
    this.#sets.onEvent(({ type, object }) => {
      if (type !== 'delete') this.#context.enqueue(keyOf(object))
    })
    this.#pods.onEvent((event) => {
      if (event.type === 'update') this.#enqueueOwner(event.old)
      this.#enqueueOwner(event.object)
      if (controllerOf(event.object) === undefined && event.type !== 'delete') enqueueAdopters(event.object)
    })
  }

  #enqueueOwner(pod: Pod): void {
    const owner = controllerOf(pod)
    if (owner?.kind !== 'StatefulSet' || !owner.apiVersion.startsWith('apps/')) return
    this.#context.enqueue(`${pod.metadata.namespace!}/${owner.name}`)
  }

  async reconcile(key: string): Promise<void> {
    if (!this.#sets.synced || !this.#pods.synced) await Promise.all([this.#sets.ready(), this.#pods.ready()])
    const { namespace, name } = splitKey(key)
    const set = this.#sets.get(namespace, name)
    if (set === undefined) return
    const pods = await this.#claim(set)
    const revisions = await this.#history.list(set)
    const { revision, collisionCount } = await this.#history.ensure(set, revisions, set.status?.collisionCount ?? 0)
    const current = revisions.find(({ metadata }) => metadata.name === set.status?.currentRevision) ?? revision
    const names: Revisions = { current: current.metadata.name!, update: revision.metadata.name!, collisionCount }
    const pass = new ReconcilePass(this.#context, this.#recorder, set, pods, versionOf(current), versionOf(revision))
    let failure: unknown
    try {
      await pass.run()
    } catch (error) {
      failure = error
    }
    const now = this.#context.now()
    // A renumbered revision is now the newest, regardless of its position in the list.
    await this.#write(set, completeRollout(set, statusOf(set, pass.pods(), names, now)))
    if (failure !== undefined) throw failure
    const inUse = new Set([names.current, names.update, ...pods.map(revisionOf)])
    const limit = set.spec.revisionHistoryLimit ?? 10
    for (const old of findRevisionsToPrune(revisions, inUse, limit)) await this.#history.remove(old)
    this.#checkAgain(key, set, pods, now)
  }

  #claim(set: StatefulSet): Promise<Pod[]> {
    const candidates = [
      ...this.#pods.byIndex(BY_CONTROLLER, set.metadata.uid!),
      ...this.#pods.byIndex(ORPHANS, set.metadata.namespace!),
    ]
    return claimObjects(
      {
        client: this.#context.client,
        owner: set,
        ownerResource: workloads.statefulsets,
        selector: labelSelectorOf(set.spec.selector),
        reference: controllerReference('apps/v1', 'StatefulSet', set),
        resource: resources.pods,
      },
      candidates.filter((pod) => ordinalOf(pod, set) !== undefined),
    )
  }

  async #write(set: StatefulSet, status: StatefulSetStatus): Promise<void> {
    if (sameValue(status, set.status)) return
    const where = { namespace: set.metadata.namespace!, subresource: 'status' }
    await ignoreNotFound(this.#context.client.update(workloads.statefulsets, { ...set, status }, where))
  }

  /** With minReadySeconds, a pod becomes available without any event. */
  #checkAgain(key: string, set: StatefulSet, pods: readonly Pod[], now: number): void {
    const minReady = set.spec.minReadySeconds ?? 0
    if (minReady === 0) return
    const waits = pods.filter(isReady).map((pod) => timeUntilAvailable(pod, minReady, now))
    const next = Math.min(...waits.filter((wait) => wait > 0))
    if (next !== Infinity) this.#context.enqueue(key, next)
  }
}

function versionOf(revision: Revision): Version {
  return { name: revision.metadata.name!, template: templateOf(revision) }
}

/** One reconcile of one StatefulSet. */
class ReconcilePass {
  readonly #context: ControllerContext
  readonly #recorder: EventRecorder
  readonly #set: StatefulSet
  readonly #layout: Layout
  readonly #current: Version
  readonly #update: Version

  constructor(
    context: ControllerContext,
    recorder: EventRecorder,
    set: StatefulSet,
    pods: readonly Pod[],
    current: Version,
    update: Version,
  ) {
    this.#context = context
    this.#recorder = recorder
    this.#set = set
    this.#current = current
    this.#update = update
    this.#layout = layoutOf(set, pods, current, update)
  }

  /** The current pods. */
  pods(): Pod[] {
    return [...this.#layout.replicas, ...this.#layout.condemned]
  }

  async run(): Promise<void> {
    if (this.#set.metadata.deletionTimestamp !== undefined) return
    const { replicas, condemned } = this.#layout
    const now = this.#context.now()
    const firstUnhealthy = [...replicas, ...condemned.toReversed()].find((pod) => isUnavailable(pod, this.#set, now))
    const ordered = !isParallel(this.#set)
    if (await this.#each(replicas, (pod, i) => this.#replica(pod, i, ordered, now))) return
    for (const pod of condemned) await this.#keepClaims(pod)
    if (await this.#each(condemned, (pod) => this.#condemned(pod, ordered, firstUnhealthy, now))) return
    for (const pod of selectOutdatedPods(this.#set, replicas, this.#update.name, now)) await this.#delete(pod)
  }

  /**
   * Runs the steps in order until one stops. For a parallel set, it runs all of them, and those of missing pods with slow
   * start. Returns whether this reconcile is finished.
   */
  async #each(pods: readonly Pod[], step: (pod: Pod, index: number) => Promise<boolean>): Promise<boolean> {
    if (!isParallel(this.#set)) {
      for (const [i, pod] of pods.entries()) if (await step(pod, i)) return true
      return false
    }
    const advance = async ([i, pod]: [number, Pod]): Promise<void> => void (await step(pod, i))
    const existing = [...pods.entries()].filter(([, pod]) => isCreated(pod))
    const missing = [...pods.entries()].filter(([, pod]) => !isCreated(pod))
    let next = 0
    const { error } = await slowStart(missing.length, () => advance(missing[next++]!))
    await forEachLimited(existing, advance)
    if (error !== undefined) throw error
    return false
  }

  /** Advances one replica by a step. Returns whether the following replicas must wait. */
  async #replica(pod: Pod, index: number, ordered: boolean, now: number): Promise<boolean> {
    if (isTerminal(pod)) {
      if (!isTerminating(pod)) await this.#delete(pod)
      return true
    }
    if (!isCreated(pod)) {
      if (await this.#claimsAreStale(pod)) return true
      this.#layout.replicas[index] = await this.#create(pod)
      if (ordered) return true
    } else if (pod.status?.phase === 'Pending') await this.#makeClaims(pod)
    const own = this.#layout.replicas[index]!
    if (ordered && (own.status?.phase !== 'Running' || isUnavailable(own, this.#set, now))) return true
    await this.#identify(own)
    await this.#keepClaims(own)
    return false
  }

  /**
   * Deletes the highest ordinal first, each after the previous one is gone. Returns whether this reconcile is finished.
   */
  async #condemned(pod: Pod, ordered: boolean, firstUnhealthy: Pod | undefined, now: number): Promise<boolean> {
    if (isTerminating(pod)) return ordered
    if (ordered && pod !== firstUnhealthy && isUnavailable(pod, this.#set, now)) return true
    await this.#delete(pod)
    return true
  }

  async #create(pod: Pod): Promise<Pod> {
    const name = pod.metadata.name!
    let created: Pod
    try {
      await this.#makeClaims(pod)
      const where = { namespace: pod.metadata.namespace! }
      const version = revisionOf(pod) === this.#update.name ? this.#update : this.#current
      const built = newPod(this.#set, ordinalOf(pod, this.#set)!, version)
      created = await this.#context.client.create<Pod>(resources.pods, built, where)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) this.#recordEvent('Create', name, error)
      throw error
    }
    this.#recordEvent('Create', name)
    await this.#keepClaims(created)
    return created
  }

  async #delete(pod: Pod): Promise<void> {
    const { name, namespace, uid } = pod.metadata
    try {
      const where = { namespace: namespace!, preconditions: { uid: uid! } }
      await this.#context.client.delete(resources.pods, name!, where)
    } catch (error) {
      if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return
      this.#recordEvent('Delete', name!, error)
      throw error
    }
    this.#recordEvent('Delete', name!)
  }

  /** An adopted pod may lack its identity labels. */
  async #identify(pod: Pod): Promise<void> {
    const { name, namespace, uid } = pod.metadata
    if (label(pod, POD_NAME) === name) return
    const labels = identityLabels(name!, ordinalOf(pod, this.#set)!)
    const body = { metadata: { uid, labels } }
    await this.#context.client.patch(resources.pods, name!, { type: 'merge', body }, { namespace: namespace! })
    this.#recordEvent('Update', name!)
  }

  #claims(pod: Pod): string[] {
    return listClaimNames(this.#set, ordinalOf(pod, this.#set)!)
  }

  async #makeClaims(pod: Pod): Promise<void> {
    for (const [i, name] of this.#claims(pod).entries()) {
      const found = await this.#findClaim(name)
      if (found !== undefined) {
        if (found.metadata.deletionTimestamp !== undefined) throw new Error(`pvc ${name} is being deleted`)
        continue
      }
      const text = `Create Claim ${name} Pod ${pod.metadata.name!} in StatefulSet ${this.#set.metadata.name!}`
      try {
        const where = { namespace: this.#set.metadata.namespace! }
        await this.#context.client.create(resources.persistentvolumeclaims, buildClaim(this.#set, i, name), where)
      } catch (error) {
        if (isReason(error, 'AlreadyExists')) continue
        const why = error instanceof Error ? error.message : String(error)
        this.#recorder.event(this.#set, 'Warning', 'FailedCreate', `${text} failed error: ${why}`)
        throw error
      }
      this.#recorder.event(this.#set, 'Normal', 'SuccessfulCreate', `${text} success`)
    }
  }

  async #claimsAreStale(pod: Pod): Promise<boolean> {
    for (const wanted of this.#claims(pod)) {
      const found = await this.#findClaim(wanted)
      if (found !== undefined && mustWaitFor(found, this.#set, pod)) return true
    }
    return false
  }

  /** Sets the owners of claims so that they are deleted according to the retention policy. */
  async #keepClaims(pod: Pod): Promise<void> {
    for (const wanted of this.#claims(pod)) {
      const found = await this.#findClaim(wanted)
      if (found === undefined) continue
      const ownerReferences = claimOwners(found, this.#set, pod)
      if (ownerReferences === undefined) continue
      const next = { ...found, metadata: { ...found.metadata, ownerReferences } }
      await this.#context.client.update(resources.persistentvolumeclaims, next)
    }
  }

  async #findClaim(name: string): Promise<Claim | undefined> {
    const where = { namespace: this.#set.metadata.namespace! }
    return ignoreNotFound(this.#context.client.get<Claim>(resources.persistentvolumeclaims, name, where))
  }

  #recordEvent(verb: 'Create' | 'Update' | 'Delete', pod: string, error?: unknown): void {
    const text = `${verb} Pod ${pod} in StatefulSet ${this.#set.metadata.name!}`
    if (error === undefined) {
      this.#recorder.event(this.#set, 'Normal', `Successful${verb}`, `${text} successful`)
      return
    }
    const why = error instanceof Error ? error.message : 'unknown'
    this.#recorder.event(this.#set, 'Warning', `Failed${verb}`, `${text} failed error: ${why}`)
  }
}
