/** The syncer's client of a virtual cluster. Each write that the cluster's admission rejects gives an event. */
import type { Client, DeleteQuery, Patch, Resource, WriteQuery } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { ClientMiddleware } from '../../client/middleware/base.ts'
import { apiVersionOf, type KubeObject, type OwnerReference } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { recordSyncerEvent } from './warning-events.ts'

/** A webhook or a policy chooses the code and the reason of its denial, so only the message identifies one. */
const WEBHOOK_OR_POLICY = /admission webhook "|failed calling webhook "|denied request: /
export const MAX_CAUSE_LENGTH = 700

interface Attempt {
  readonly verb: 'create' | 'update' | 'patch' | 'delete'
  readonly resource: Resource
  readonly metadata: KubeObject['metadata']
  readonly query: WriteQuery | DeleteQuery | undefined
  /** The object of a request that would have stored a new one. */
  readonly created?: KubeObject
}

export interface RejectionReportingOptions {
  /** Returns milliseconds since the epoch. */
  now(): number
  /** Called when the event could not be written. */
  onError(error: unknown): void
}

export class RejectionReportingClient extends ClientMiddleware {
  protected readonly inner: Client
  readonly #options: RejectionReportingOptions

  constructor(client: Client, options: RejectionReportingOptions) {
    super()
    this.inner = client
    this.#options = options
  }

  override create<T extends KubeObject = KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<T> {
    const metadata = query?.name === undefined ? object.metadata : { ...object.metadata, name: query.name }
    const created = query?.subresource === undefined && { created: object }
    const attempt: Attempt = { verb: 'create', resource, metadata, query, ...created }
    return this.#observe(this.inner.create<T>(resource, object, query), attempt)
  }

  override update<T extends KubeObject = KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery,
  ): Promise<T> {
    const attempt: Attempt = { verb: 'update', resource, metadata: object.metadata, query }
    return this.#observe(this.inner.update<T>(resource, object, query), attempt)
  }

  override patch<T extends KubeObject = KubeObject>(
    resource: Resource,
    name: string,
    patch: Patch,
    query?: WriteQuery,
  ): Promise<T> {
    const attempt: Attempt = { verb: 'patch', resource, metadata: { name }, query }
    return this.#observe(this.inner.patch<T>(resource, name, patch, query), attempt)
  }

  override delete(resource: Resource, name: string, query?: DeleteQuery): Promise<KubeObject | undefined> {
    const attempt: Attempt = { verb: 'delete', resource, metadata: { name }, query }
    return this.#observe(this.inner.delete(resource, name, query), attempt)
  }

  #observe<T>(write: Promise<T>, attempt: Attempt): Promise<T> {
    return write.catch(async (error: unknown) => {
      // The syncer's own events are exempt. A quota that rejects one would reject the event about that too.
      const isOwnEvent = attempt.resource.kind === 'Event' && attempt.query?.actor?.isExempt === true
      if (isRejection(error) && !isOwnEvent)
        await this.#record(attempt, error).catch((failure: unknown) => this.#options.onError(failure))
      throw error
    })
  }

  async #record(attempt: Attempt, { message: cause }: StatusError): Promise<void> {
    const subject = await this.#findSubject(attempt)
    if (subject === undefined) return
    const { verb, resource, query } = attempt
    const key = `${verb} ${resource.resource}${query?.subresource === undefined ? '' : `/${query.subresource}`}`
    const message =
      `admission in this virtual cluster rejects the syncer's request to ${key}, and the syncer retries until it is ` +
      `allowed: ${cause.slice(0, MAX_CAUSE_LENGTH)}`
    // The key leaves out the cause, because a webhook may give another message for each retry.
    const event = { reason: 'WriteRejected', message, key, renew: true } as const
    await recordSyncerEvent(this.inner, subject, event, this.#options.now())
  }

  /** Returns the object on which a user looks for the event: for an object that does not exist yet, its owner. */
  async #findSubject({ resource, metadata, query, created }: Attempt): Promise<KubeObject | undefined> {
    const namespace = query?.namespace ?? metadata.namespace
    const scope = namespace === undefined ? {} : { namespace }
    const object = created ?? (await ignoreNotFound(this.inner.get(resource, metadata.name!, scope)))
    if (object === undefined) return undefined
    const reference =
      resource.kind === 'Event'
        ? (object['involvedObject'] as OwnerReference | undefined)
        : created?.metadata.ownerReferences?.[0]
    if (reference === undefined)
      return { apiVersion: apiVersionOf(resource), kind: resource.kind, metadata: { ...object.metadata, ...scope } }
    const { apiVersion, kind, name, uid } = reference
    return { apiVersion, kind, metadata: { name, uid, ...scope } }
  }
}

/** The syncer needs no permission, so Forbidden comes from admission. A terminating namespace accepts no event either. */
export function isRejection(error: unknown): error is StatusError {
  if (!(error instanceof StatusError)) return false
  const { message } = error
  return WEBHOOK_OR_POLICY.test(message) || (isReason(error, 'Forbidden') && !message.includes('is being terminated'))
}
