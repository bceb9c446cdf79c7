/** What happens on the host, and which work it makes for whom. */
import type { Client } from '../../client/contract.ts'
import { follow } from '../../client/follow.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Host } from '../host/host.ts'
import { annotations, identityOf } from '../identity.ts'
import { extendedOf } from '../from-host/nodes/resources.ts'
import { isNews } from '../from-host/nodes/mirrored-node.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { Queues } from './queues.ts'
import { sameBody } from '../tenant/changes.ts'
import type { Session } from '../tenant/session.ts'
import { madeFor } from '../from-host/generated-secrets.ts'
import { isProjected, makeAgain, type Projected } from '../resources/projected/projected.ts'
import type { HooksOf } from '../lifecycle/hooks.ts'

export interface HostWatchOptions {
  readonly client: Client
  readonly host: Host
  readonly projected: Projected
  readonly queues: Queues
  /** By tenant. */
  readonly sessions: ReadonlyMap<string, Session>
  readonly hooksOf: HooksOf
  /** Called with an object of ours that has come or gone. */
  readonly onChange: (object: KubeObject, gone: boolean) => void
}

/** Objects whose events may wait: most events of a host are about others' objects, which never come. */
const MAX_EARLY = 200
/** Events about one of them that may wait. */
const MAX_ABOUT = 10

export class HostWatch {
  readonly #options: HostWatchOptions
  readonly #stops: (() => void)[] = []
  /** Events that came before the host told of what they are about, by its uid; the newest last. */
  readonly #early = new Map<string, KubeObject[]>()

  constructor(options: HostWatchOptions) {
    this.#options = options
  }

  /** The host's caches must be filled. */
  start(): void {
    const { host, onChange } = this.#options
    for (const kind of host.kinds.all) this.#watch(kind)
    for (const kind of ['Namespace', 'ServiceAccount'] as const)
      this.#stops.push(
        host.informers[kind].onEvent(({ type, object }) => {
          // Of those that go it is news how far they are.
          if (type !== 'update' || object.metadata.deletionTimestamp !== undefined) onChange(object, type === 'delete')
        }),
      )
    this.#watchNodes()
    this.#watchEvents()
  }

  stop(): void {
    for (const stop of this.#stops.splice(0)) stop()
  }

  /** Looks at everything that the host has of a tenant: it may have changed, or lost its twin, while nobody watched. */
  revisit(session: Session): void {
    const { host } = this.#options
    const { uid } = session.tenant
    for (const kind of host.kinds.all) for (const object of host.ofTenant(kind, uid)) this.changed(kind, object, true)
    this.namespaces(session)
    if (session.seesAll) for (const node of host.nodes.list()) this.#options.queues.node(session, node.metadata.name!)
  }

  /** Looks whether the host namespaces of a tenant are still needed. */
  namespaces(session: Session): void {
    for (const namespace of this.#options.host.ofTenant('Namespace', session.tenant.uid)) {
      const identity = identityOf(namespace)
      if (identity !== undefined) this.#options.queues.namespace(session, identity.name)
    }
  }

  /** @param lost whether the object, or its twin, is not there any more, or may not be */
  changed(kind: SyncedKind, object: KubeObject, lost: boolean): void {
    const { queues, projected, sessions } = this.#options
    const identity = identityOf(object)
    const session = identity && sessions.get(identity.tenant)
    if (session === undefined) return
    const { namespace, name } = identity!
    if (isProjected(projected, kind, object)) {
      projected.certificates.arrived(session, object)
      if (lost || madeFor(object) !== undefined) makeAgain(projected, queues, session, object)
      if (lost) queues.namespace(session, namespace)
      return
    }
    this.#options.hooksOf(kind).onHostChange?.(session, object, identity!, lost)
    if (session.kinds.of(kind).toTenant !== undefined) queues.object('up', session, kind, namespace, name)
    if (!lost) return
    queues.object('down', session, kind, namespace, name)
    queues.namespace(session, namespace)
  }

  #watch(kind: SyncedKind): void {
    const { host, projected, queues, sessions, onChange } = this.#options
    const hooks = this.#options.hooksOf(kind)
    this.#stops.push(
      host.informers[kind].onEvent((event) => {
        if (event.type === 'delete') hooks.onHostDeleted?.(event.object)
        this.changed(kind, event.object, event.type === 'delete')
        hooks.afterHostEvent?.(event)
        if (event.type !== 'update') onChange(event.object, event.type === 'delete')
        if (event.type === 'delete') return
        this.#tellEarly(event.object)
        const wrote = event.type === 'add' || rewritten(event.old, event.object)
        if (!wrote && (hooks.ignoresHostEdits === true || !edited(event.old, event.object))) return
        const identity = identityOf(event.object)
        const session = identity && sessions.get(identity.tenant)
        if (session === undefined) return
        const { namespace, name } = identity!
        if (!wrote) queues.edited(session, kind, namespace, name)
        else if (isProjected(projected, kind, event.object)) makeAgain(projected, queues, session, event.object)
        else if (event.type === 'update' || this.#isOutrun(session, kind, event.object))
          queues.object('down', session, kind, namespace, name)
      }),
    )
  }

  /**
   * Whether a tenant has changed or deleted an object, or has no use for it any more, since its twin was made: whoever looked at
   * the cache then saw none, or the one before.
   */
  #isOutrun(session: Session, kind: SyncedKind, host: KubeObject): boolean {
    const { namespace, name } = identityOf(host)!
    const now = session.get(kind, namespace, name)
    if (now === undefined || !session.wanted(kind, now)) return true
    return now.metadata.resourceVersion !== host.metadata.annotations![annotations.revision]
  }

  #watchNodes(): void {
    const { host, queues, sessions } = this.#options
    this.#stops.push(
      host.nodes.onEvent((event) => {
        const name = event.object.metadata.name!
        for (const kind of host.kinds.all) this.#options.hooksOf(kind).onHostNodeEvent?.(event)
        if (event.type === 'update' && !isNews(event.old, event.object)) return
        const before = event.type === 'update' ? extendedOf(event.old) : []
        const isOther = !equalJson(before, event.type === 'delete' ? [] : extendedOf(event.object))
        for (const session of sessions.values()) {
          if (session.seesAll || session.nodes.get(name) !== undefined) queues.node(session, name)
          // A name that the host has is its own on all nodes.
          if (isOther) for (const { metadata } of session.nodes.declaring) queues.node(session, metadata.name!)
        }
      }),
    )
  }

  #watchEvents(): void {
    // Those that are older than this process were brought before, or are past. A host has many, and most are others'.
    this.#stops.push(follow(this.#options.client, resources.events, { unmanaged: true }, (event) => this.#tell(event)))
  }

  #tell(event: KubeObject): void {
    const { host, queues, sessions } = this.#options
    const involved = event['involvedObject']
    const kind = host.kinds.named(involved ?? {})
    if (kind === undefined) return
    const about = host.informers[kind].get(involved.namespace ?? '', involved.name)
    if (about === undefined || about.metadata.uid !== involved.uid) return this.#keep(event, involved.uid as string)
    const session = sessions.get(identityOf(about)?.tenant ?? '')
    if (session !== undefined) queues.event(session, kind, event, about)
  }

  /** Events have a watch of their own, which may be ahead of the others. */
  #keep(event: KubeObject, uid: string | undefined): void {
    if (uid === undefined) return
    const all = this.#early.get(uid) ?? []
    this.#early.delete(uid)
    this.#early.set(uid, [...all, event].slice(-MAX_ABOUT))
    if (this.#early.size > MAX_EARLY) this.#early.delete(this.#early.keys().next().value!)
  }

  #tellEarly({ metadata }: KubeObject): void {
    const all = this.#early.get(metadata.uid!)
    if (all === undefined) return
    this.#early.delete(metadata.uid!)
    for (const event of all) this.#tell(event)
  }
}

/** What the syncer noted of what it wrote last. */
const appliedTo = ({ metadata }: KubeObject): string | undefined => metadata.annotations?.[annotations.applied]

/** Whether a syncer wrote it. Its tenant may have put back meanwhile what it was, which the cache showed all the time. */
function rewritten(old: KubeObject, now: KubeObject): boolean {
  return appliedTo(now) !== undefined && appliedTo(now) !== appliedTo(old)
}

/** Whether somebody else changed what the tenant alone decides, or the marks by which an object is known. */
function edited(old: KubeObject, now: KubeObject): boolean {
  if (now.metadata.deletionTimestamp !== undefined) return false
  return appliedTo(now) !== appliedTo(old) || !sameBody(old, now)
}
