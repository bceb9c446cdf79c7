/** How one process sees the host: its client, its informer, the class, the ConfigMaps and the Services. */
import type { InformerEvent, Resource } from '../../../src/client/contract.ts'
import { timestamp } from '../../../src/machinery/codec/times.ts'
import { goDuration } from '../../../src/machinery/duration.ts'
import type { KubeObject, ObjectMeta } from '../../../src/machinery/object.ts'
import { FORK_POLICY_PARTS } from '../../../src/manager/escalation/fork-policy.ts'
import type { PortClaims } from '../../../src/manager/ports/claims.ts'
import type { Owner } from '../../../src/syncer/host/control-plane-services.ts'
import { AUTHENTICATION, CLASS_NAME } from '../system.ts'
import { CLUSTERS, SLICES } from './host.ts'
import type { Process } from './process.ts'

/** The specs of the objects that the installation has created, by resource. */
const INSTALLED = new Map<string, object>([
  ['customresourcedefinitions', {}],
  ['namespaces', {}],
  ...FORK_POLICY_PARTS.map(([{ resource }, spec]) => [resource, spec] as const),
])

export function createClient(process: Process) {
  const { world } = process
  const { host, loop } = world
  return {
    list: ({ resource }: Resource) =>
      process.call('host', () => ({ metadata: {}, items: resource === SLICES ? host.listSlices() : [] })),
    get: ({ resource }: Resource, name: string) =>
      process.call('host', () => {
        const spec = INSTALLED.get(resource)
        return spec ? { metadata: { creationTimestamp: timestamp(0) }, spec } : host.get(resource, name)
      }),
    create: ({ resource }: Resource, object: KubeObject) =>
      resource === 'events'
        ? process.call('host', () => ({ metadata: { creationTimestamp: timestamp(loop.now()) } }))
        : process.write('host', () => host.create(resource, object)),
    patch: ({ resource }: Resource, name: string, { body }: { body: object }) =>
      process.write('host', () => host.patch(resource, name, body)),
    delete: ({ resource }: Resource, name: string, { preconditions }: { preconditions: ObjectMeta }) =>
      process.write('host', () => {
        const { metadata, spec } = host.get(resource, name, preconditions)
        const endsAt = Date.parse(metadata.creationTimestamp!) + (goDuration(spec?.ttl ?? '') ?? Infinity)
        world.require(resource !== CLUSTERS || endsAt <= loop.now(), `${name} was deleted before its time to live`)
        host.delete(resource, name, preconditions)
      }),
  }
}

/** Delivers the events in order, each after any number of turns. */
export function createInformer<T extends KubeObject>(
  process: Process,
  objects: readonly T[],
  watchers: Set<(event: InformerEvent<T>) => void>,
) {
  type Event = InformerEvent<T>
  const cache = new Map(objects.map((one) => [one.metadata.name!, one]))
  const indexes = new Map<string, (object: T) => string[]>()
  const listeners = new Set<(event: Event) => void>()
  const pending: Event[] = []
  watchers.add(function watch(sent) {
    if (process.isDead) return void watchers.delete(watch)
    pending.push(sent)
    void process.call('watch', () => {
      const event = pending.shift()!
      if (event.type === 'delete') cache.delete(event.object.metadata.name!)
      else cache.set(event.object.metadata.name!, event.object)
      for (const listener of listeners) listener(event)
    })
  })
  return {
    get: (_: string, name: string) => cache.get(name),
    list: () => [...cache.values()],
    addIndex: indexes.set.bind(indexes),
    byIndex: (index: string, key: string) =>
      [...cache.values()].filter((one) => indexes.get(index)!(one).includes(key)),
    onEvent(listener: (event: Event) => void) {
      for (const object of cache.values()) listener({ type: 'add', object })
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
}

export function createClasses({ world }: Process) {
  const find = (name: string) => (name === CLASS_NAME ? world.class : undefined)
  return {
    informer: { get: (_: string, name: string) => find(name) },
    find,
    findDefault: () => undefined,
    selects: () => true,
    getProblem: () => undefined,
  }
}

export function createReferencedObjects(process: Process) {
  const { world, resources } = process
  return {
    watch({ name }: Owner, _: string, listener: () => void) {
      const notify = (): void => void process.call('local', () => resources.has(`watch ${name}`) && listener())
      const ready = process.call('local', () => undefined)
      world.changes.on('config', notify)
      resources.add(`watch ${name}`)
      return {
        signal: { aborted: false },
        ready: () => ready,
        get exists() {
          return world.configs.has(name)
        },
        read: () => (world.configs.has(name) ? AUTHENTICATION : undefined),
        removeListener() {
          world.changes.off('config', notify)
          resources.delete(`watch ${name}`)
        },
      }
    },
  }
}

export function createServices(process: Process, claims: PortClaims) {
  const { services } = process.world
  return {
    endpoints: [],
    reachable: false,
    isPortPublished: (port: number) => services.values().some((one) => one === port),
    takeMoves: () => [],
    has: ({ name }: Owner) => services.has(name),
    getApiPort: ({ name }: Owner) => services.get(name),
    async ensure({ name }: Owner) {
      if (!services.has(name)) await process.write('host', () => services.set(name, undefined))
      return { name, names: [], addresses: ['127.0.0.1'], service: { metadata: {} } }
    },
    async setEndpoints({ name }: Owner, _service: unknown, _role: string, { https }: { https: number }) {
      if (services.get(name) !== https)
        await process.write('host', () => services.has(name) && services.set(name, https))
    },
    async remove({ namespace, name }: Owner) {
      await process.write('host', () => services.delete(name))
      await claims.release(`${namespace}/${name}`)
    },
  }
}
