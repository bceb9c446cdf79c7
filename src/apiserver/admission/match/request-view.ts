/**
 * A write as webhooks and policies see it: the input to rules, selectors and CEL expressions. It is available in the
 * version of the request URL and in every other served version of the object.
 */
import type { Catalog, CustomResource, ServedResource } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { apiVersionOf } from '../../../machinery/object.ts'
import { convert } from '../../registry/versions/convert.ts'
import { waitWithoutSeat } from '../../registry/core.ts'
import { convertObject } from '../../registry/versions/custom-views.ts'
import { scale } from '../../subresources/scale.ts'
import type { AdmissionRequest, Operation } from '../contract.ts'

export interface GroupVersionKind {
  readonly group: string
  readonly version: string
  readonly kind: string
}

/** The objects in one version. Shared: do not mutate. */
export interface VersionedObjects {
  readonly kind: GroupVersionKind
  /** Null for a DELETE. */
  readonly object: KubeObject | null
  /** Null for a CREATE. */
  readonly old: KubeObject | null
}

export class RequestView {
  readonly request: AdmissionRequest
  readonly operation: Operation
  /** The resource in the version of the URL. */
  readonly requested: ServedResource
  readonly subresource: string
  /** The object's namespace. As upstream, it is a Namespace's own name, and '' for other cluster-scoped objects. */
  readonly namespace: string
  /** '' for a create whose name is still to be generated. */
  readonly name: string
  #versions: Map<ServedResource, VersionedObjects> | undefined

  constructor(request: AdmissionRequest) {
    const { operation, requested, subresource, namespace, name } = request
    this.request = request
    this.operation = operation
    this.requested = requested
    this.subresource = subresource
    this.namespace = isNamespaces(requested) ? name : namespace
    this.name = name
  }

  /** Returns the objects in the given version. The result is cached until {@link changed}. */
  in(served: ServedResource): VersionedObjects {
    const versions = (this.#versions ??= new Map())
    let view = versions.get(served)
    if (view === undefined) {
      const { object, old } = this.request
      const show = (from: KubeObject): KubeObject => convertForView(from, served, this)
      view = {
        kind: kindOf(served, this.subresource),
        object: this.operation === 'DELETE' ? null : show(object),
        old: old === undefined || this.operation === 'CREATE' ? null : show(old),
      }
      versions.set(served, view)
    }
    return view
  }

  /**
   * Converts the objects to a version that needs a conversion webhook. Await the result before calling {@link in}.
   * Returns undefined if there is nothing to wait for.
   * @throws StatusError 500 (rejects) when the webhook fails
   */
  ready(served: ServedResource): Promise<void> | undefined {
    const custom = this.requested.custom
    if (custom?.conversion === undefined || served === this.requested || this.subresource === 'scale') return undefined
    if (this.#versions?.has(served) === true) return undefined
    return this.#convert(served, custom)
  }

  async #convert(served: ServedResource, custom: CustomResource): Promise<void> {
    const { object, old, call } = this.request
    const version = apiVersionOf(served.info)
    const from = [
      this.operation === 'DELETE' ? undefined : object,
      this.operation === 'CREATE' ? undefined : old,
    ] as const
    const [converted, before] = await waitWithoutSeat(
      call,
      Promise.all(from.map((one) => inVersion(one, custom, version))),
    )
    const kind = kindOf(served, this.subresource)
    ;(this.#versions ??= new Map()).set(served, { kind, object: converted ?? null, old: before ?? null })
  }

  /** Discards the cached views after the request's object has changed. */
  changed(): void {
    this.#versions = undefined
  }
}

/** Converts a custom resource to a version by webhook, unless it is already in that version. */
async function inVersion(
  object: KubeObject | undefined,
  custom: CustomResource,
  apiVersion: string,
): Promise<KubeObject | undefined> {
  if (object === undefined || object.apiVersion === apiVersion) return object
  return convertObject(object, custom, apiVersion)
}

export function isNamespaces({ info }: ServedResource): boolean {
  return info.group === '' && info.resource === 'namespaces'
}

function convertForView(
  object: KubeObject,
  served: ServedResource,
  { name, namespace, subresource }: RequestView,
): KubeObject {
  // A Binding, an Eviction or a TokenRequest has only one version.
  if (subresource !== 'scale' && kindOf(served, subresource).kind !== served.info.kind) return object
  const converted = convert(object, apiVersionOf(served.info))
  if (subresource !== 'scale') return converted
  return scale.view!(converted, { resource: served, namespace, name, subresource })
}

/** The kind of the object in a request to a resource or subresource. */
export function kindOf(served: ServedResource, subresource: string): GroupVersionKind {
  const part = subresource === '' ? undefined : served.subresources.get(subresource)
  const { group, version, kind } = part ?? served.info
  return { group, version, kind }
}

interface Known {
  readonly generation: number
  readonly byPrefix: ReadonlyMap<string, readonly ServedResource[]>
}
const known = new WeakMap<Catalog, Known>()

/**
 * The resources of all versions and groups that serve the same objects and have the subresource, including this one.
 */
export function listEquivalentResources(
  catalog: Catalog,
  served: ServedResource,
  subresource: string,
): readonly ServedResource[] {
  let tables = known.get(catalog)
  if (tables?.generation !== catalog.generation) {
    const byPrefix = Map.groupBy(catalog.all(), ({ prefix }) => prefix)
    known.set(catalog, (tables = { generation: catalog.generation, byPrefix }))
  }
  const all = tables!.byPrefix.get(served.prefix) ?? []
  return subresource === '' ? all : all.filter(({ subresources }) => subresources.has(subresource))
}
