/** Syncs status, other host-owned fields and Events of one host object to its tenant object. */
import { ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { TimeBudget } from '../../store/time-budget.ts'
import type { RecordWarning } from '../work/warning-events.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import { toTenantEvent } from '../translate/event.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { copyGeneratedSecrets } from '../lifecycle/generated-secrets.ts'
import type { Session } from '../tenant/session.ts'
import type { HooksOf } from '../lifecycle/hooks.ts'
import { BUDGET_EXCEEDED_REASON } from '../../machinery/work-budget.ts'

/** The part of each event-loop tick for the first status of pods. One commit completes the bindings of many. */
const FIRST_STATUS_BUDGET_MS = 10

interface PatchTarget {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: KubeObject
  /** The version that the patch was computed from, which decides on the actor. */
  readonly host: KubeObject
}

export class ToTenantReconciler {
  readonly #host: Host
  readonly #hooksOf: HooksOf
  readonly #recordWarning: RecordWarning
  readonly #firstStatusBudget = new TimeBudget(FIRST_STATUS_BUDGET_MS, () => performance.now())

  constructor(host: Host, hooksOf: HooksOf, recordWarning: RecordWarning) {
    this.#host = host
    this.#hooksOf = hooksOf
    this.#recordWarning = recordWarning
  }

  /** Returns `down` if the object also needs a sync to the host. */
  async sync(session: Session, kind: SyncedKind, namespace: string, name: string): Promise<'down' | undefined> {
    const object = session.get(kind, namespace, name)
    const host = this.#host.find(kind, session.tenant, namespace, name)
    const hooks = this.#hooksOf(kind)
    const intercepted = hooks.interceptStatusSync?.(session, namespace, name, object, host)
    if (intercepted !== undefined) return intercepted
    if (object === undefined) return host === undefined ? undefined : 'down'
    if (host === undefined) return 'down'
    const target = { session, kind, object, host }
    if (identityOf(host)!.uid !== object.metadata.uid) return 'down'
    if (hooks.mustRemove?.(session, object, host) === true) return 'down'
    if (hooks.onHostDeleting !== undefined && isDeleting(host) && !isDeleting(object))
      await hooks.onHostDeleting(session, object, host)
    const update = await session.pacer.run(() => session.kinds.of(kind).toTenant?.(object, host, session))
    if (update === undefined || session.stopped) return undefined
    if (update.overBudget !== undefined) this.#recordWarning(session, object, BUDGET_EXCEEDED_REASON, update.overBudget)
    if (update.warning !== undefined) this.#recordWarning(session, object, 'NotCarried', update.warning)
    if (update.bind !== undefined) {
      if ((await hooks.bind?.(session, object, host, update.bind)) === false) return undefined
      await this.#firstStatusBudget.waitForTurn()
    }
    try {
      if (update.volume !== undefined) await hooks.applyVolume?.(session, update.volume)
      // The patch carries a resourceVersion, so that it cannot overwrite a list that the tenant has changed meanwhile.
      if (update.patch !== undefined || update.annotations !== undefined) {
        const { resourceVersion } = object.metadata
        const metadata = { resourceVersion, ...(update.annotations && { annotations: update.annotations }) }
        await this.#patch(target, 'merge', { metadata, ...update.patch })
      }
    } finally {
      if (update.statusPatch !== undefined)
        await this.#patch(target, 'strategic', { status: update.statusPatch }, 'status')
      else if (update.status !== undefined) {
        const status = mergeDiff(object['status'] ?? {}, update.status)
        await this.#patch(target, 'merge', { status }, 'status')
      }
    }
    if (update.generatedSecrets !== undefined)
      await copyGeneratedSecrets(
        this.#host,
        { session, kind, object, hostObject: host },
        update.generatedSecrets,
        this.#recordWarning,
      )
    return undefined
  }

  /** The patch carries the tenant object's uid, so that it cannot change a recreated object of the same name. */
  async #patch(
    { session, kind, object, host }: PatchTarget,
    type: 'merge' | 'strategic',
    { metadata, ...body }: { readonly metadata?: object } & Record<string, unknown>,
    subresource?: string,
  ): Promise<void> {
    const { uid, namespace, name } = object.metadata
    const actor = this.#hooksOf(kind).getActor?.(object, host, subresource) ?? {}
    await session.tenant.client
      .patch(
        session.caches.resource(kind),
        name!,
        { type, body: { metadata: { uid, ...metadata }, ...body } },
        { namespace: namespace!, actor, ...(subresource !== undefined && { subresource }) },
      )
      // The informer reports a deletion.
      .catch(ignoreReasons('NotFound'))
  }

  /** Copies a host Event to the tenant that owns the involved object. */
  async syncEvent(session: Session, event: KubeObject, host: KubeObject, kind: SyncedKind): Promise<void> {
    const hooks = this.#hooksOf(kind)
    if (hooks.isExpectedEvent?.(event) === true) return
    const before = hooks.beforeEventCopy?.(session, event, host)
    if (before !== undefined) await before
    const identity = identityOf(host)!
    const object = session.get(kind, identity.namespace, identity.name)
    if (object === undefined || object.metadata.uid !== identity.uid) return
    const copy = toTenantEvent(event, host, object, session.tenant)
    const where = { namespace: copy.metadata.namespace! }
    try {
      await session.tenant.client.create(resources.events, copy, where)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error
      const { metadata: _, ...body } = copy
      await session.tenant.client.patch(resources.events, copy.metadata.name!, { type: 'merge', body }, where)
    }
  }
}

const isDeleting = ({ metadata }: KubeObject): boolean => metadata.deletionTimestamp !== undefined
