/** Keeps the finalizer and the status of each class, and the classes in the escalation policy. One replica runs it. */
import type { Client, Informer } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import type { FairQueue } from '../../../client/queue.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { isReason } from '../../../machinery/status.ts'
import {
  CLASS_FINALIZER,
  collectClassDefaults,
  listDefaultClasses,
  type CLASS_REASONS,
  type ClassCondition,
  type VirtualClusterClass,
  type VirtualClusterClassStatus,
} from '../../api/class.ts'
import { withConditions } from '../../api/conditions.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ClassTable } from '../../escalation/class-expressions.ts'
import { ClassPolicy } from '../../escalation/class-policy.ts'
import { keyOf } from '../../state/registry.ts'
import { getNamespaceSelector, getVersion, type ClassCatalog } from './catalog.ts'

export interface ClassControllerOptions {
  readonly host: Client
  readonly catalog: ClassCatalog
  readonly virtualClusters: Informer<VirtualCluster>
  readonly queue: FairQueue<string>
  readonly log: Log
  now(): number
}

type Readiness = readonly [reason: keyof typeof CLASS_REASONS, message: string]

/** All classes are reconciled together, under this one key, because the policy holds all of them. */
const KEY = 'classes'
const CLASS_INDEX = 'class'
const MAX_LISTED_NAMES = 10
/** A change of a class reaches thousands of clusters, which must not cause as many writes of its status. */
const RECOUNT_DELAY_MS = 500
const TOO_LARGE =
  'the class is too large for it, so users need the verb "escalate" to set further fields; move inline content of spec.defaults into ConfigMaps, or delete other classes'

export class ClassController {
  readonly #options: ClassControllerOptions
  readonly #policy: ClassPolicy
  readonly #stops: (() => void)[] = []
  #working: Promise<void> | undefined

  constructor(options: ClassControllerOptions) {
    this.#options = options
    this.#policy = new ClassPolicy(options.host, () => this.#enqueue())
  }

  start(): void {
    const { catalog, virtualClusters } = this.#options
    const { informer } = catalog
    if (informer === undefined) return
    virtualClusters.addIndex(CLASS_INDEX, listUsedClasses)
    this.#stops.push(
      informer.onEvent(() => this.#enqueue()),
      virtualClusters.onEvent((event) => {
        const before = event.type === 'update' ? listUsedClasses(event.old) : NO_CLASSES
        if (!equalJson(before, listUsedClasses(event.object))) this.#enqueue()
        else if (event.type === 'update' && identifyVersion(event.old) !== identifyVersion(event.object))
          this.#options.queue.addAfter(KEY, KEY, KEY, RECOUNT_DELAY_MS)
      }),
    )
    this.#enqueue()
    this.#working = this.#work(informer)
  }

  async stop(): Promise<void> {
    for (const stop of this.#stops) stop()
    this.#options.queue.close()
    await this.#working
    this.#policy.close()
  }

  #enqueue(): void {
    this.#options.queue.add(KEY, KEY, KEY)
  }

  async #work(informer: Informer<VirtualClusterClass>): Promise<void> {
    const { queue, log } = this.#options
    for (let taken = await queue.take(); taken !== undefined; taken = await queue.take()) {
      try {
        await this.#reconcile(informer.list())
        queue.forget(KEY, KEY)
      } catch (error) {
        if (!isReason(error, 'Conflict')) log.warn('cannot reconcile the classes', { error: String(error) })
        queue.retry(KEY, KEY, KEY)
      } finally {
        taken.done()
      }
    }
  }

  /** An error for one object does not hold up the others. It is thrown at the end. */
  async #reconcile(classes: readonly VirtualClusterClass[]): Promise<void> {
    const policy = this.#policy.update(classes.length === 0 ? undefined : this.#buildTable(classes))
    const findPolicyError = (name: string): Promise<string | undefined> =>
      policy.then(
        (omitted) => (omitted.includes(name) ? TOO_LARGE : undefined),
        (error: Error) => error.message,
      )
    const updates = classes.map(async (object) => {
      const users = this.#options.virtualClusters.byIndex(CLASS_INDEX, object.metadata.name!)
      await this.#setFinalizer(object, users.length > 0)
      const policyError = await findPolicyError(object.metadata.name!)
      const behind = users.filter((user) => isBehind(user, object))
      const counts = { virtualClusters: users.length, virtualClustersBehind: behind.length }
      await this.#writeStatus(object, counts, this.#describe(object, users, behind, policyError))
    })
    for (const result of await Promise.allSettled([policy, ...updates]))
      if (result.status === 'rejected') throw result.reason
  }

  #buildTable(classes: readonly VirtualClusterClass[]): ClassTable {
    const toEntry = (object: VirtualClusterClass) => ({
      name: object.metadata.name!,
      selector: getNamespaceSelector(object),
    })
    return {
      valid: classes
        .filter((object) => this.#options.catalog.getProblem(object) === undefined)
        .map((object) => ({ ...toEntry(object), defaults: collectClassDefaults(object) })),
      defaultClasses: listDefaultClasses(classes).map(toEntry),
    }
  }

  #describe(
    object: VirtualClusterClass,
    users: readonly VirtualCluster[],
    behind: readonly VirtualCluster[],
    policyError: string | undefined,
  ): Readiness {
    if (object.metadata.deletionTimestamp !== undefined && users.length > 0)
      return [
        'InUse',
        `the class cannot be deleted while it is used by ${listNames(users)}; delete them or change their spec.className, and correct what their condition SpecValid reports`,
      ]
    const problem = this.#options.catalog.getProblem(object)
    if (problem !== undefined) return ['Invalid', problem]
    if (policyError !== undefined) return ['PolicyOutdated', `cannot update the escalation policy: ${policyError}`]
    const exception = `; see the conditions of those that are behind: ${listNames(behind)}`
    return ['Valid', `virtual clusters can use the class${behind.length === 0 ? '' : exception}`]
  }

  async #setFinalizer({ metadata }: VirtualClusterClass, isUsed: boolean): Promise<void> {
    const { finalizers = [], resourceVersion, deletionTimestamp } = metadata
    // The API server accepts no new finalizer on an object that is being deleted.
    if (finalizers.includes(CLASS_FINALIZER) === isUsed || (isUsed && deletionTimestamp !== undefined)) return
    const wanted = isUsed ? [...finalizers, CLASS_FINALIZER] : finalizers.filter((name) => name !== CLASS_FINALIZER)
    await this.#patch(metadata.name!, { metadata: { resourceVersion, finalizers: wanted } })
  }

  async #writeStatus(
    { metadata, status: before }: VirtualClusterClass,
    counts: Pick<VirtualClusterClassStatus, 'virtualClusters' | 'virtualClustersBehind'>,
    [reason, message]: Readiness,
  ): Promise<void> {
    const at = { now: this.#options.now(), generation: metadata.generation ?? 1 }
    const update = ['Ready', reason === 'Valid' ? 'True' : 'False', reason, message] as const
    const conditions = withConditions<ClassCondition>(before?.conditions ?? [], [update], at)
    const status = { ...counts, observedGeneration: at.generation, conditions }
    if (!equalJson(status, before))
      await this.#patch(metadata.name!, { metadata: { uid: metadata.uid }, status }, 'status')
  }

  async #patch(name: string, body: object, subresource?: string): Promise<void> {
    const query = subresource === undefined ? {} : { subresource }
    await ignoreNotFound(
      this.#options.host.patch(resources.virtualclusterclasses, name, { type: 'merge', body }, query),
    )
  }
}

const NO_CLASSES: readonly string[] = []

/**
 * A virtual cluster that the manager has rejected does not hold the class that it only names. A paused cluster may never
 * start again, so it does not hold the class that it has left.
 */
function listUsedClasses({ spec, status }: VirtualCluster): readonly string[] {
  const applied = status?.class?.name
  if (spec.className === applied) return applied === undefined ? NO_CLASSES : [applied]
  const isRejected = status?.phase === 'Failed' || status?.conditions?.some(({ type }) => type === 'SpecValid') === true
  // The manager writes a default class into the spec again.
  const hasLeft = spec.paused === true && (spec.className !== undefined || status?.class?.default !== true)
  return [hasLeft ? undefined : applied, isRejected ? undefined : spec.className].filter((name) => name !== undefined)
}

/** Returns undefined for a virtual cluster that has no class, or holds back a field. */
function identifyVersion({ status }: VirtualCluster): string | undefined {
  const applied = status?.class
  return applied === undefined || applied.heldBack !== undefined ? undefined : `${applied.uid}/${applied.generation}`
}

/** A virtual cluster that is yet to get its first version of the class is not behind. */
const isBehind = (user: VirtualCluster, object: VirtualClusterClass): boolean =>
  user.status?.class?.name === object.metadata.name && identifyVersion(user) !== getVersion(object)

function listNames(clusters: readonly VirtualCluster[]): string {
  const more = clusters.length > MAX_LISTED_NAMES ? ` and ${clusters.length - MAX_LISTED_NAMES} more` : ''
  return clusters.map(keyOf).sort().slice(0, MAX_LISTED_NAMES).join(', ') + more
}
