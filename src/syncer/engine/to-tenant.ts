/** The way up: brings what the host decided back to the tenant. */
import { resources } from '../../client/resources.ts'
import { isTerminal } from '../../controllers/pods.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Complain } from './to-host.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import { toTenantEvent } from '../resources/event.ts'
import { wasOnHost } from '../resources/pod/binding.ts'
import type { PodDepartures } from '../resources/pod/departure.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { copyMade } from '../from-host/generated-secrets.ts'
import { isView } from '../../apiserver/home.ts'
import type { NodeWriter } from '../from-host/nodes/writer.ts'
import type { Session } from '../tenant/session.ts'
import { showVolume } from '../resources/storage/volumes.ts'

export class Up {
  readonly #host: Host
  readonly #nodes: NodeWriter
  readonly #departures: PodDepartures
  readonly #complain: Complain

  constructor(host: Host, nodes: NodeWriter, departures: PodDepartures, complain: Complain) {
    this.#departures = departures
    this.#host = host
    this.#complain = complain
    this.#nodes = nodes
  }

  /** Returns whether the way down has to look at the object too. */
  async sync(session: Session, kind: SyncedKind, namespace: string, name: string): Promise<'down' | undefined> {
    const object = session.get(kind, namespace, name)
    const host = this.#host.find(kind, session.tenant, namespace, name)
    if (kind === 'Pod') {
      const isOver = host === undefined && object !== undefined && (isDeleting(object) || wasOnHost(object))
      if (isOver) await this.#departures.finish(session, object)
      // A deletion that was remembered during the call above has queued this key again, and finds the pod finished.
      this.#departures.forget(session, namespace, name)
      if (isOver) return undefined
    }
    if (object === undefined) return host === undefined ? undefined : 'down'
    if (host === undefined) {
      const lost = this.#host.knows(kind) ? session.kinds.of(kind).lost?.(object, session) : undefined
      if (lost !== undefined) await this.#patch(session, kind, object, 'merge', { status: lost }, 'status')
      return 'down'
    }
    if (identityOf(host)!.uid !== object.metadata.uid) return 'down'
    if (kind === 'Pod' && session.walls.quota !== undefined && isTerminal(object) && !isTerminal(host)) return 'down'
    if (kind === 'Pod' && isDeleting(host) && !isDeleting(object)) await this.#departures.evict(session, object, host)
    const upward = session.kinds.of(kind).toTenant?.(object, host, session)
    if (upward === undefined) return undefined
    if (upward.bind !== undefined) {
      const node = session.tenant.mixed === true ? session.nodes.get(upward.bind) : undefined
      if (node !== undefined && !isView(node)) {
        // A machine has joined the virtual cluster under the name of the host's node a moment ago: it would take the pod for its own.
        await this.#host.delete(resources.pods, host, { gracePeriodSeconds: 0 })
        return undefined
      }
      await this.#bind(session, object, upward.bind)
    }
    try {
      // The spec holds what the tenant decides, too: a list that was changed meanwhile is not written over.
      if (upward.volume !== undefined) await showVolume(session, upward.volume)
      if (upward.patch !== undefined || upward.annotations !== undefined) {
        const { resourceVersion } = object.metadata
        const metadata = { resourceVersion, ...(upward.annotations && { annotations: upward.annotations }) }
        await this.#patch(session, kind, object, 'merge', { metadata, ...upward.patch })
      }
    } finally {
      if (upward.statusPatch !== undefined)
        await this.#patch(session, kind, object, 'strategic', { status: upward.statusPatch }, 'status')
      else if (upward.status !== undefined) {
        const status = mergeDiff(object['status'] ?? {}, upward.status)
        await this.#patch(session, kind, object, 'merge', { status }, 'status')
      }
    }
    if (upward.made !== undefined)
      await copyMade(this.#host, { session, kind, object, twin: host }, upward.made, this.#complain)
    return undefined
  }

  /** A patch carries the tenant uid: an object that was made anew under the name is not touched. */
  async #patch(
    session: Session,
    kind: SyncedKind,
    object: KubeObject,
    type: 'merge' | 'strategic',
    { metadata, ...body }: { readonly metadata?: object } & Record<string, unknown>,
    subresource?: string,
  ): Promise<void> {
    const { uid, namespace, name } = object.metadata
    await session.tenant.client
      .patch(
        session.caches.resource(kind),
        name!,
        { type, body: { metadata: { uid, ...metadata }, ...body } },
        { namespace: namespace!, ...(subresource !== undefined && { subresource }) },
      )
      .catch(ignoreGone)
  }

  async #bind(session: Session, pod: KubeObject, node: string): Promise<void> {
    // Node events keep a view that is there.
    if (session.nodes.get(node) === undefined) await this.#nodes.sync(session, node, true)
    const binding: KubeObject = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: pod.metadata.name!, namespace: pod.metadata.namespace!, uid: pod.metadata.uid! },
      target: { apiVersion: 'v1', kind: 'Node', name: node },
    }
    try {
      await session.tenant.client.create(resources.pods, binding, {
        namespace: pod.metadata.namespace!,
        subresource: 'binding',
        name: pod.metadata.name!,
      })
    } catch (error) {
      // Bound before: this cache was behind.
      if (!isReason(error, 'Conflict')) throw error
    }
  }

  /** Brings one host event to the tenant whose object it is about. */
  async syncEvent(session: Session, event: KubeObject, host: KubeObject, kind: SyncedKind): Promise<void> {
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

/** The object is gone; the cache will say so. */
function ignoreGone(error: unknown): void {
  if (!isReason(error, 'NotFound')) throw error
}
