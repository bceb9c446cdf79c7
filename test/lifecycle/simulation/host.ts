/** The host's API server for one namespace: merge patches, preconditions, generations and finalizers. */
import type { InformerEvent } from '../../../src/client/contract.ts'
import { timestamp } from '../../../src/machinery/codec/times.ts'
import { equalJson } from '../../../src/machinery/equality.ts'
import type { KubeObject, ObjectMeta } from '../../../src/machinery/object.ts'
import { applyMergePatch } from '../../../src/machinery/patch/merge.ts'
import { errors } from '../../../src/machinery/status.ts'
import type { VirtualCluster } from '../../../src/manager/api/virtual-cluster.ts'

export const NAMESPACE = 'tenantry'
export const CLUSTERS = 'virtualclusters'
export const SLICES = 'endpointslices'

export class Host {
  /** By `resource/name`. */
  readonly objects = new Map<string, KubeObject>()
  readonly watchers = new Set<(event: InformerEvent<VirtualCluster>) => void>()
  readonly sliceWatchers = new Set<(event: InformerEvent) => void>()
  readonly #now: () => number
  #revision = 0

  constructor(now: () => number) {
    this.#now = now
  }

  findCluster(name: string): VirtualCluster | undefined {
    return this.objects.get(`${CLUSTERS}/${name}`) as VirtualCluster | undefined
  }

  listSlices(): KubeObject[] {
    return [...this.objects].flatMap(([key, object]) => (key.startsWith(SLICES) ? [object] : []))
  }

  get(resource: string, name: string, { uid, resourceVersion }: ObjectMeta = {}): KubeObject {
    const object = this.objects.get(`${resource}/${name}`)
    if (object === undefined) throw errors.notFound({ group: '', resource }, name)
    const { metadata } = object
    if ((uid && uid !== metadata.uid) || (resourceVersion && resourceVersion !== metadata.resourceVersion))
      throw errors.conflict({ group: '', resource }, name, 'the object has been modified')
    return object
  }

  create(resource: string, object: KubeObject): KubeObject {
    const name = object.metadata.name!
    if (this.objects.has(`${resource}/${name}`)) throw errors.alreadyExists({ group: '', resource }, name)
    const born = { uid: `${name}-${this.#revision}`, generation: 1, creationTimestamp: timestamp(this.#now()) }
    return this.#store(resource, object, { ...born, namespace: NAMESPACE })
  }

  patch(resource: string, name: string, body: { readonly metadata?: ObjectMeta }): KubeObject {
    const old = this.get(resource, name, body.metadata)
    const object = applyMergePatch(old, JSON.parse(JSON.stringify(body))) as KubeObject
    if (equalJson(old, object)) return old
    const generation = old.metadata.generation! + (equalJson(old['spec'], object['spec']) ? 0 : 1)
    return this.#store(resource, object, { generation })
  }

  delete(resource: string, name: string, preconditions?: ObjectMeta): void {
    const old = this.get(resource, name, preconditions)
    if (old.metadata.deletionTimestamp === undefined)
      this.#store(resource, old, {
        deletionTimestamp: timestamp(this.#now()),
        generation: old.metadata.generation! + 1,
      })
  }

  #store(resource: string, given: KubeObject, changes: ObjectMeta): KubeObject {
    const metadata = { ...given.metadata, ...changes, resourceVersion: String(++this.#revision) }
    const [key, object] = [`${resource}/${metadata.name!}`, { ...given, metadata }]
    const old = this.objects.get(key)
    const isGone = metadata.deletionTimestamp !== undefined && !metadata.finalizers?.length
    if (isGone) this.objects.delete(key)
    else this.objects.set(key, object)
    const event = { type: isGone ? 'delete' : old ? 'update' : 'add', object, old } as InformerEvent<VirtualCluster>
    if (resource === CLUSTERS) for (const watcher of this.watchers) watcher(event)
    if (resource === SLICES) for (const watcher of this.sliceWatchers) watcher(event)
    return object
  }
}
