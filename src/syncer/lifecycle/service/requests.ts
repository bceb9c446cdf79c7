/**
 * Handles a tenant's Service writes before they are stored. The host gets each write first, because only the host
 * allocates cluster IPs, node ports and load balancers, and its response becomes part of the response to the tenant.
 *
 * The host Service is the same that the syncer would create. It carries the uid that the tenant's Service will have,
 * and is adopted once that is stored. After a crash, a leftover host Service matches no tenant uid and is deleted as an
 * orphan.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { ipsOf, specOf } from '../../../apiserver/registry/services/spec.ts'
import type { RequestedService, AllocatedService, ServiceHost } from '../../../apiserver/registry/services/host.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import { WriteLocks } from '../../throttle/write-locks.ts'
import { identityOf } from '../../identity.ts'
import type { ServiceRanges } from '../../from-host/service-ranges.ts'
import { SessionEndedError, type Queues } from '../../work/queues.ts'
import type { HostWrite, HasPendingRequest, ServiceWriter } from './writer.ts'
import type { Session } from '../../tenant/session.ts'

export interface ServiceRequestsOptions {
  readonly writer: ServiceWriter
  readonly ranges: ServiceRanges
  readonly queues: Queues
  /** By tenant. */
  readonly sessions: ReadonlyMap<string, Session>
  /** A monotonic clock, in milliseconds. */
  steady(): number
}

/** The maximum number of queued requests per tenant. */
const MAX_QUEUED_REQUESTS = 256
/** How long a request waits for the host's response. */
const HOST_TIMEOUT_MS = 25_000

export class ServiceRequests {
  readonly #options: ServiceRequestsOptions

  constructor(options: ServiceRequestsOptions) {
    this.#options = options
  }

  /** Returns the `ServiceHost` for one tenant's API server. */
  forTenant(uid: string): ServiceHost {
    return { allocate: (request) => this.#handleRequest(uid, request) }
  }

  /** See {@link WriteLocks.getDelay}. */
  pause(session: Session, namespace: string, name: string): number {
    return session.serviceLocks?.getDelay(`${namespace}/${name}`) ?? 0
  }

  /** A change of the tenant's settings replaces its session, and the next session serves the waiting requests. */
  async #handleRequest(uid: string, request: RequestedService): Promise<AllocatedService> {
    const deadline = this.#options.steady() + HOST_TIMEOUT_MS
    for (;;) {
      const session = this.#getSession(uid)
      try {
        return await this.#sendToHost(session, request, Math.max(0, deadline - this.#options.steady()))
      } catch (error) {
        if (!(error instanceof SessionEndedError)) throw error
      }
    }
  }

  async #sendToHost(
    session: Session,
    { service, old, dryRun }: RequestedService,
    timeoutMs: number,
  ): Promise<AllocatedService> {
    const { queues, writer } = this.#options
    if (queues.of('requests').length(session.tenant.uid) >= MAX_QUEUED_REQUESTS)
      throw errors.tooManyRequests(
        'too many Service requests are waiting for the host cluster, please try again later',
        1,
      )
    if (dryRun) {
      const { host, warnings } = await withHostTimeout(
        queues.runRequest(session, () => writer.dryRun(session, service, old)),
        timeoutMs,
      )
      return { spec: specOf(host), warnings, end: () => {} }
    }
    const end = this.#lock(session, service)
    const pending: HasPendingRequest = (host) => {
      const identity = identityOf(host)!
      return session.serviceLocks!.isWriting(keyOf(identity), identity.uid!)
    }
    const writing = queues.runRequest(session, () =>
      old === undefined ? writer.create(session, service, pending) : writer.update(session, service, old, pending),
    )
    const undo = (done: HostWrite): void =>
      void done.undo().then(
        () => end(),
        () => end(),
      )
    try {
      const done = await withHostTimeout(writing, timeoutMs)
      for (const ip of ipsOf(specOf(done.host))) this.#options.ranges.observeAllocation(ip)
      return {
        spec: specOf(done.host),
        warnings: done.warnings,
        end: (revision) => (revision === undefined ? undo(done) : end(done, revision)),
      }
    } catch (error) {
      // A write that succeeds after the timeout is rolled back.
      writing.then(undo, () => end())
      throw error
    }
  }

  /** Locks a Service against the sync engine until the returned function is called. */
  #lock(session: Session, service: KubeObject): (done?: HostWrite, revision?: number) => void {
    const { sessions, queues, steady } = this.#options
    const locks = (session.serviceLocks ??= new WriteLocks(steady))
    // The lock outlasts a restart of the sync, after which only the next session's caches follow the tenant.
    const getSession = (): Session => sessions.get(session.tenant.uid) ?? session
    const { namespace, name, uid } = service.metadata as { namespace: string; name: string; uid: string }
    const key = keyOf(service.metadata)
    locks.acquire(key, uid)
    return (done, revision = 0) => {
      const stored = (): number => Number(getSession().get('Service', namespace, name)?.metadata.resourceVersion ?? 0)
      locks.release(key, uid, done && (() => stored() < revision || done.isCacheStale()))
      for (const direction of ['down', 'up'] as const)
        queues.addObject(direction, getSession(), 'Service', namespace, name)
    }
  }

  /** A request must not wait for a session: its control plane may be stopping, and would drop the connection. */
  #getSession(uid: string): Session {
    const session = this.#options.sessions.get(uid)
    if (session !== undefined && !session.stopped) return session
    throw errors.serviceUnavailable(
      'the Service was not written, because the sync to the host cluster is stopped; try again, or see the status of the VirtualCluster',
      1,
    )
  }
}

const keyOf = ({ namespace, name }: ObjectMeta): string => `${namespace!}/${name!}`

/** @throws StatusError 504 on timeout */
async function withHostTimeout<T>(work: Promise<T>, timeoutMs: number): Promise<T> {
  const over = new AbortController()
  const late = sleep(timeoutMs, undefined, { ref: false, signal: over.signal }).then(() => {
    throw errors.timeout('the host cluster did not respond in time, so the Service was not written; try again')
  })
  late.catch(() => {})
  try {
    return await Promise.race([work, late])
  } finally {
    over.abort()
  }
}
