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
} from '../../api/class.ts'
import { withConditions } from '../../api/conditions.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ClassTable } from '../../escalation/class-expressions.ts'
import { ClassPolicy } from '../../escalation/class-policy.ts'
import { keyOf } from '../../state/registry.ts'
import { getNamespaceSelector, type ClassCatalog } from './catalog.ts'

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
      await this.#writeStatus(object, users.length, this.#describe(object, users, policyError))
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

  #describe(object: VirtualClusterClass, users: readonly VirtualCluster[], policyError: string | undefined): Readiness {
    if (object.metadata.deletionTimestamp !== undefined && users.length > 0) {
      const more = users.length > MAX_LISTED_NAMES ? ` and ${users.length - MAX_LISTED_NAMES} more` : ''
      const names = users.map(keyOf).sort().slice(0, MAX_LISTED_NAMES).join(', ') + more
      return [
        'InUse',
        `the class cannot be deleted while it is used by ${names}; delete them or change their spec.className`,
      ]
    }
    const problem = this.#options.catalog.getProblem(object)
    if (problem !== undefined) return ['Invalid', problem]
    if (policyError !== undefined) return ['PolicyOutdated', `cannot update the escalation policy: ${policyError}`]
    return ['Valid', 'virtual clusters can use the class']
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
    virtualClusters: number,
    [reason, message]: Readiness,
  ): Promise<void> {
    const at = { now: this.#options.now(), generation: metadata.generation ?? 1 }
    const update = ['Ready', reason === 'Valid' ? 'True' : 'False', reason, message] as const
    const conditions = withConditions<ClassCondition>(before?.conditions ?? [], [update], at)
    const status = { virtualClusters, observedGeneration: at.generation, conditions }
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

/** A virtual cluster that the manager has rejected does not hold the class that it only names. */
function listUsedClasses({ spec, status }: VirtualCluster): readonly string[] {
  const applied = status?.class?.name
  const named = status?.phase === 'Failed' || spec.className === applied ? undefined : spec.className
  return [applied, named].filter((name) => name !== undefined)
}
