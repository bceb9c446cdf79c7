/**
 * Mirrors the host objects that the `fromHost` rules select into virtual clusters. Admission rejects changes to the
 * mirrored parts (apiserver/admission/mirrored). A tenant's own object with the same name is left unchanged.
 */
import type { Client, Informer, Resource } from '../../client/contract.ts'
import { exemptWrites } from '../../client/middleware/acting.ts'
import { getNamespaceQuery } from '../../client/path.ts'
import { resources } from '../../client/resources.ts'
import { apiVersionOf, type KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Tenant, TenantName } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import { OptionalInformer } from '../host/optional-informer.ts'
import { annotations, FROM_HOST_LABEL_VALUE } from '../identity.ts'
import { matches } from '../policy/host-rules.ts'
import type { FromHostRule } from '../policy/from-host-rules.ts'

const MIRROR_LABEL = annotations.view
const ROOT_CA = 'kube-root-ca.crt'

export const isMirroredTo = ({ virtualCluster = '*/*' }: FromHostRule, { namespace, name }: TenantName): boolean =>
  matches([virtualCluster], `${namespace}/${name}`)

interface Entry {
  readonly rule: FromHostRule
  readonly resource: Resource
  readonly informer: Informer
}

export class FromHostSyncer {
  readonly #host: Client
  /** The watches of the host, by what they select. Tenants with equal rules share one. */
  readonly #sources = new Map<string, OptionalInformer>()
  readonly #handlers = new Set<() => void>()

  constructor(host: Client) {
    this.#host = host
  }

  /** Returns the watch of the objects that a rule selects. The caller starts it. */
  sourceOf(rule: FromHostRule): OptionalInformer {
    const { namespace, selector: labelSelector = '' } = rule
    const resource = resourceOf(rule)
    const key = JSON.stringify([resource, namespace, labelSelector])
    let informer = this.#sources.get(key)
    if (informer === undefined) {
      informer = new OptionalInformer(this.#host, resource, { ...(namespace && { namespace }), labelSelector })
      informer.onEvent(() => this.#handlers.forEach((handler) => handler()))
      this.#sources.set(key, informer)
    }
    return informer
  }

  /** Checks again which kinds the host serves and permits. */
  async rediscover(): Promise<void> {
    for (const informer of this.#sources.values()) await informer.refresh()
  }

  /** Calls `handler` when a selected host object changes. Returns a function that unsubscribes. */
  onChange(handler: () => void): () => void {
    this.#handlers.add(handler)
    return () => this.#handlers.delete(handler)
  }

  /** Reconciles a virtual cluster's mirrored objects with the host's, and deletes those of its withdrawn rules. */
  async sync(tenant: Tenant, rules: readonly FromHostRule[], hasNamespace: (name: string) => boolean): Promise<void> {
    const client = exemptWrites(tenant.client)
    const all = [...rules, ...(tenant.withdrawnRules?.fromHost ?? [])]
    for (const group of Map.groupBy(all, (rule) => rule.resource).values()) {
      const resource = resourceOf(group[0]!)
      const entries = group
        .filter((rule) => rules.includes(rule) && isMirroredTo(rule, tenant))
        .map((rule) => ({ rule, resource, informer: this.sourceOf(rule) }))
      // The first event of a cache that is still filling queues this work again.
      if (!entries.every(({ informer }) => informer.synced)) continue
      const views = entries
        .flatMap(buildMirroredObjects)
        .filter(({ metadata }) => hasNamespace(metadata.namespace ?? ''))
      const wanted = new Map(views.map((view) => [keyOf(view), view]))
      const existing = new Map(
        (await listMirrored(client, resource, wanted.size === 0)).map((object) => [keyOf(object), object]),
      )
      for (const [key, object] of existing) if (!wanted.has(key)) await remove(client, resource, object)
      for (const [key, view] of wanted) await applyMirroredObject(client, resource, view, existing.get(key))
    }
  }
}

/** @param idle whether there is nothing to mirror, in which case the virtual cluster need not serve the kind */
async function listMirrored(client: Client, resource: Resource, idle: boolean): Promise<readonly KubeObject[]> {
  try {
    return (await client.list(resource, { labelSelector: `${MIRROR_LABEL}=${FROM_HOST_LABEL_VALUE}` })).items
  } catch (error) {
    if (idle && isReason(error, 'NotFound')) return []
    throw error
  }
}

function resourceOf({ resource, kind = '', version = '', namespace }: FromHostRule): Resource {
  if (resource === 'configmaps') return resources.configmaps
  if (resource === 'secrets') return resources.secrets
  const dot = resource.indexOf('.')
  const namespaced = namespace !== undefined
  return { group: resource.slice(dot + 1), version, resource: resource.slice(0, dot), kind, namespaced }
}

function buildMirroredObjects({ rule, resource, informer }: Entry): KubeObject[] {
  const { namespace, to = namespace } = rule
  return (
    informer
      .list(namespace)
      // Every cluster has its own root CA and service account tokens.
      .filter(({ metadata, type }) => metadata.name !== ROOT_CA && type !== 'kubernetes.io/service-account-token')
      .map(({ metadata, ...body }) => ({
        ...body,
        apiVersion: apiVersionOf(resource),
        kind: resource.kind,
        metadata: {
          name: metadata.name!,
          ...(to !== undefined && { namespace: to }),
          labels: { ...metadata.labels, [MIRROR_LABEL]: FROM_HOST_LABEL_VALUE },
        },
      }))
  )
}

const keyOf = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ''}/${metadata.name!}`

async function applyMirroredObject(
  client: Client,
  resource: Resource,
  view: KubeObject,
  existing: KubeObject | undefined,
): Promise<void> {
  const where = getNamespaceQuery(view)
  const { status, ...whole } = view as KubeObject & { status?: object }
  try {
    let now = existing
    if (now === undefined) now = await client.create(resource, whole, where)
    else {
      const body = mergeDiff(bodyOf(now), bodyOf(whole)) as Record<string, unknown> | undefined
      const { uid } = now.metadata
      if (body !== undefined) {
        const { labels, ...fields } = body
        const patch = { ...fields, metadata: { uid, ...(labels !== undefined && { labels }) } }
        now = await client.patch(resource, view.metadata.name!, { type: 'merge', body: patch }, where)
      }
    }
    const change = status === undefined ? undefined : mergeDiff(now['status'] ?? {}, status)
    if (change === undefined) return
    const body = { metadata: { uid: now.metadata.uid }, status: change }
    await client.patch(resource, view.metadata.name!, { type: 'merge', body }, { ...where, subresource: 'status' })
  } catch (error) {
    // An immutable field has changed, so the object is recreated.
    if (isReason(error, 'Invalid') && existing !== undefined) {
      await remove(client, resource, existing)
      return applyMirroredObject(client, resource, view, undefined)
    }
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Conflict')) throw error
  }
}

/** Returns the mirrored fields of an object, including its labels. */
function bodyOf({ metadata, ...object }: KubeObject): Record<string, unknown> {
  const body = Object.entries(object).filter(([field]) => !['apiVersion', 'kind', 'status'].includes(field))
  return { ...Object.fromEntries(body), labels: metadata.labels }
}

async function remove(client: Client, resource: Resource, object: KubeObject): Promise<void> {
  try {
    const preconditions = { uid: object.metadata.uid! }
    await client.delete(resource, object.metadata.name!, { ...getNamespaceQuery(object), preconditions })
  } catch (error) {
    if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
  }
}
