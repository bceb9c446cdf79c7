/** Reads an object from both clusters with the syncer's own components, without writing anything. */
import { systemClock } from '../../client/clock.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { createFairQueue } from '../../client/fair-queue.ts'
import { resources } from '../../client/resources.ts'
import { still } from '../../client/middleware/snapshot.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Tenant } from '../types.ts'
import { translated } from '../resources/translation.ts'
import { Host, hostName } from '../host/host.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { Network } from '../lifecycle/host-context.ts'
import { ANSWERS } from '../host/control-plane-services.ts'
import { Limiter } from '../throttle/concurrency-limiter.ts'
import { Queues } from '../engine/queues.ts'
import { defaultRules, type HostRules } from '../policy/host-rules.ts'
import { Ranges } from '../from-host/service-ranges.ts'
import { Session } from '../tenant/session.ts'
import { explanationOf, timeOf, type Explanation } from './explanation.ts'

export interface LookOptions {
  readonly host: Client
  readonly tenant: Omit<Tenant, 'names'>
  /** The host rules of the manager that serves the virtual cluster. */
  readonly rules: Partial<HostRules>
}

export interface Named {
  readonly kind: SyncedKind
  readonly namespace: string
  readonly name: string
}

/** Returns undefined if the virtual cluster has no such object. */
export async function explainObject(options: LookOptions, named: Named): Promise<Explanation | undefined> {
  const { steady } = systemClock
  const client = still(options.host)
  const tenant = { ...options.tenant, client: still(options.tenant.client) }
  const { kind, namespace, name } = named
  const rules = { ...defaultRules, ...options.rules }
  const host = new Host({
    client,
    limiter: new Limiter({ steady }),
    clock: systemClock,
    rules,
    cluster: tenant.uid,
  })
  const ranges = new Ranges(client, () => undefined)
  const queues = new Queues(() => createFairQueue())
  const network = new Network({
    client,
    host,
    rules,
    queues,
    sessions: new Map(),
    ranges: () => ranges.known.flat(),
    steady,
  })
  const side = network.sideOf(tenant)
  const names = (): Promise<readonly string[]> =>
    Promise.resolve([...new Set(side.servers().flatMap((one) => (one.answers === 'dns' ? one.clusterIPs : [])))])
  const session = new Session(
    { ...tenant, names },
    {
      rules,
      nodes: host.nodes,
      taints: () => host.taints(),
      resources: () => host.resources(),
      linkedServices: (of) => host.renamedServices(tenant.uid, of),
      secretVersion: (of, secret) => host.informers.Secret.get(of, secret)?.metadata.resourceVersion,
      ...side,
    },
  )
  try {
    const servers = client.informer(resources.endpointslices, { labelSelector: ANSWERS })
    await Promise.all([host.ready(), network.ready(), servers.ready(), ranges.start().catch(() => undefined)])
    await session.ready()
    session.start(NOBODY)
    await session.nameIt()
    const object = session.get(kind, namespace, name)
    if (object === undefined) return undefined
    const hostObject = host.find(kind, tenant, namespace, name)
    await network.find(tenant, session.kinds.of(kind).addresses?.(object) ?? [])
    const wanted = session.wanted(kind, object)
    return explanationOf({
      kind,
      descriptor: session.kinds.of(kind),
      view: session,
      object,
      wanted,
      translated: wanted ? translated(session, kind, object, hostObject) : { object: undefined, told: [] },
      place: {
        namespace: tenant.placement.namespace(namespace),
        name: hostObject?.metadata.name ?? hostName(kind, tenant, namespace, name, 0),
      },
      host: hostObject,
      missing: host.missing(kind),
      there: (one, of) => {
        if (host.find(one, tenant, namespace, of) !== undefined) return 'host'
        return session.get(one, namespace, of) === undefined ? 'nowhere' : 'tenant'
      },
      hasService: (of, service) => session.get('Service', of, service) !== undefined,
      events: {
        tenant: await eventsOf(tenant.client, object),
        host: hostObject === undefined ? [] : await eventsOf(client, hostObject),
      },
    })
  } finally {
    session.stop()
    ranges.stop()
  }
}

/** No-op handlers: changes that occur during the inspection are ignored. */
const NOBODY = Object.fromEntries(
  ['down', 'up', 'token', 'trust', 'certificate', 'node', 'nodes', 'namespace', 'ownVolume', 'volume', 'classes'].map(
    (event) => [event, () => undefined],
  ),
) as unknown as Parameters<Session['start']>[0]

export async function eventsOf(client: Client, { metadata }: KubeObject): Promise<readonly KubeObject[]> {
  const resource: Resource = resources.events
  const { items } = await client.list(resource, {
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    fieldSelector: `involvedObject.uid=${metadata.uid!}`,
  })
  return items.toSorted((a, b) => (timeOf(a) < timeOf(b) ? -1 : 1))
}
