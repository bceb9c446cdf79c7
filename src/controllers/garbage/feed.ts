/** The garbage collector's source of objects: one shared informer per resource. */
import type { Client, Informer, Resource } from '../../client/contract.ts'
import { Replays } from '../../client/informer/replays.ts'
import { resources as known } from '../../client/resources.ts'
import { ownsKeyPrefix } from '../../machinery/kinds/crd/reserved.ts'
import { apiVersionOf, type KubeObject, parseApiVersion } from '../../machinery/object.ts'
import { discover, type AggregatedResources, type DiscoveredResource } from '../discovery.ts'

export interface FeedHandler {
  put(resource: Resource, object: KubeObject): void
  remove(resource: Resource, object: KubeObject): void
  /** The resource is no longer served. */
  dropped(resource: Resource): void
}

interface Source {
  readonly resource: Resource
  readonly from: 'builtin' | 'custom' | 'remote'
  readonly informer: Informer
  readonly stop: () => void
}

/** Numerous objects that are never owners or dependents. */
const IGNORED: ReadonlySet<string> = new Set(['/events', 'events.k8s.io/events'])

/** The JSON of every object that the owner graph holds contains one of these. */
export const OWNERSHIP_WORDS: readonly string[] = ['"ownerReferences"', '"deletionTimestamp"']

/** The watched resources of extension API servers, which control how much is cached here. */
const MOST_REMOTE = 8

export class ObjectFeed {
  readonly #client: Client
  readonly #handler: FeedHandler
  readonly #sources = new Map<string, Source>()
  readonly #kinds = new Map<string, Resource>()
  readonly #builtin: readonly DiscoveredResource[] | undefined
  readonly #aggregated: AggregatedResources | undefined
  #customByRevision: ReadonlyMap<number, Resource[]> | undefined

  /** `builtin` lists the cluster's resources other than custom resources. If absent, discovery is used. */
  constructor(
    client: Client,
    handler: FeedHandler,
    { builtin, aggregated }: { builtin?: readonly DiscoveredResource[]; aggregated?: AggregatedResources } = {},
  ) {
    this.#client = client
    this.#handler = handler
    this.#builtin = builtin
    this.#aggregated = aggregated
  }

  /** Subscribes to all served resources, and unsubscribes from those that are no longer served. */
  async refresh(signal: AbortSignal): Promise<void> {
    const builtin = this.#builtin ?? (await discover(this.#client, signal)).resources
    const crds = this.#client.informer(known.customresourcedefinitions)
    await crds.ready()
    const custom = this.#listCustom(crds)
    const wanted = new Map<string, Resource>()
    const remote = (this.#aggregated?.served() ?? []).filter((one) => isCollectable(one)).slice(0, MOST_REMOTE)
    for (const resource of [...builtin.filter((one) => isCollectable(one)), ...custom, ...remote]) {
      const key = `${resource.group}/${resource.resource}`
      if (!IGNORED.has(key) && !wanted.has(key)) wanted.set(key, resource)
    }
    for (const [key, source] of this.#sources) {
      const now = wanted.get(key)
      if (now?.version === source.resource.version && now.kind === source.resource.kind) continue
      // Built-in resources never disappear, so a failed discovery of one is temporary.
      if (now === undefined && source.from === 'builtin') continue
      source.stop()
      this.#sources.delete(key)
      this.#kinds.delete(kindKey(source.resource))
      this.#handler.dropped(source.resource)
    }
    // After the first refresh the collector is at work, and must not meet an owner without all of its dependents.
    const replays = this.#sources.size === 0 ? new Replays() : undefined
    for (const [key, resource] of wanted) {
      this.#kinds.set(kindKey(resource), resource)
      if (this.#sources.has(key)) continue
      const from = custom.has(resource) ? 'custom' : remote.includes(resource as never) ? 'remote' : 'builtin'
      if (replays === undefined) this.#subscribe(key, resource, from)
      else replays.collect(() => this.#subscribe(key, resource, from))
    }
    if (replays?.isDone === false) await replays.finish(() => !signal.aborted)
    // An unresponsive extension API server must not block garbage collection.
    const own = [...this.#sources.values()].filter(({ from }) => from !== 'remote')
    await Promise.all(own.map(({ informer }) => informer.ready()))
  }

  /** Decodes only the CRDs that have changed, and one at a time: all of them at once may not fit into memory. */
  #listCustom(crds: Informer): Set<Resource> {
    const states = crds.states?.()
    if (states === undefined) return new Set(crds.list().flatMap((crd) => customResource(crd)))
    const before = this.#customByRevision
    this.#customByRevision = new Map(
      states.map((state) => [state.revision, before?.get(state.revision) ?? customResource(state.read()!)]),
    )
    return new Set([...this.#customByRevision.values()].flat())
  }

  /** The resource of the kind that an owner reference names; `undefined` if that kind is not served. */
  resourceOf(apiVersion: string, kind: string): Resource | undefined {
    const gv = parseApiVersion(apiVersion)
    return gv === undefined ? undefined : this.#kinds.get(`${gv.group}/${kind}`)
  }

  /** Returns an object from the cache. */
  cached(resource: Resource, namespace: string, name: string): KubeObject | undefined {
    return this.#sources.get(`${resource.group}/${resource.resource}`)?.informer.get(namespace, name)
  }

  #subscribe(key: string, resource: Resource, from: Source['from']): void {
    const informer = this.#client.informer(resource)
    const stop = informer.onEvent(
      ({ type, object }) => {
        if (type === 'delete') this.#handler.remove(resource, object)
        else this.#handler.put(resource, object)
      },
      { existingWith: OWNERSHIP_WORDS },
    )
    this.#sources.set(key, { resource, from, informer, stop })
  }
}

function kindKey(resource: Resource): string {
  return `${resource.group}/${resource.kind}`
}

function isCollectable({ verbs }: DiscoveredResource): boolean {
  return ['delete', 'list', 'watch', 'get'].every((verb) => verbs.includes(verb))
}

/** The resource of an established CRD, in its storage version if that is served. */
function customResource(crd: KubeObject): Resource[] {
  if (!ownsKeyPrefix(crd)) return []
  const { spec, status } = crd
  const conditions: { type: string; status: string }[] = status?.conditions ?? []
  if (!conditions.some((one) => one.type === 'Established' && one.status === 'True')) return []
  if (crd.metadata.deletionTimestamp !== undefined) return []
  const versions: { name: string; served: boolean; storage: boolean }[] = spec.versions
  const served = versions.filter((version) => version.served)
  const version = served.find(({ storage }) => storage) ?? served[0]
  if (version === undefined) return []
  return [
    {
      group: spec.group,
      version: version.name,
      resource: spec.names.plural,
      kind: spec.names.kind,
      namespaced: spec.scope === 'Namespaced',
    },
  ]
}

/** `apps/v1` of a resource. */
export function versionOf(resource: Resource): string {
  return apiVersionOf(resource)
}
