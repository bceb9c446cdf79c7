/** Reads an object from both clusters with the syncer's own components, without writing anything. */
import { systemClock } from '../../client/clock.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { createFairQueue } from '../../client/fair-queue.ts'
import { resources } from '../../client/resources.ts'
import { snapshotClient } from '../../client/middleware/snapshot.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Tenant } from '../types.ts'
import { serviceOf } from '../resources/endpoint-slice.ts'
import { listAddresses, translateToHost } from '../resources/translation.ts'
import { Host, hostName } from '../host/host.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { HostContext } from '../lifecycle/host-context.ts'
import { CONTROL_PLANE_SELECTION } from '../host/control-plane-services.ts'
import { ConcurrencyLimiter } from '../throttle/concurrency-limiter.ts'
import { Replays } from '../../client/informer/replays.ts'
import { Queues } from '../work/queues.ts'
import { defaultRules, type HostRules } from '../policy/host-rules.ts'
import { ServiceRanges } from '../from-host/service-ranges.ts'
import { ServiceDirectory } from '../from-host/service-directory.ts'
import { updateHostServices } from '../lifecycle/shared-services/shared-services.ts'
import { watchTenant } from '../engine/tenant-watch.ts'
import type { Session, SessionEvents } from '../tenant/session.ts'
import type { InspectedObject } from './blockers.ts'
import { buildExplanation, getEventTime, type Explanation } from './explanation.ts'

export interface InspectOptions {
  readonly host: Client
  readonly tenant: Omit<Tenant, 'startDns'>
  /** The host rules of the manager that serves the virtual cluster. */
  readonly rules: Partial<HostRules>
}

export interface ExplainTarget {
  readonly kind: SyncedKind
  readonly namespace: string
  readonly name: string
}

/** Returns undefined if the virtual cluster has no such object. */
export function explainObject(options: InspectOptions, target: ExplainTarget): Promise<Explanation | undefined> {
  return inspectTenant(options, async ({ session, inspect }) => {
    const object = session.get(target.kind, target.namespace, target.name)
    if (object === undefined) return undefined
    const inspected = await inspect(target.kind, object)
    const events = {
      tenant: await listEvents(options.tenant.client, object),
      host: inspected.host === undefined ? [] : await listEvents(options.host, inspected.host),
    }
    const explanation = buildExplanation({ ...inspected, events })
    return { ...explanation, told: [...explanation.told, ...(await listSliceWarnings({ session, inspect }, target))] }
  })
}

/** A tenant asks about the Service, because the EndpointSlices that mirror its Endpoints have generated names. */
async function listSliceWarnings({ session, inspect }: Inspection, target: ExplainTarget): Promise<string[]> {
  const { kind, namespace, name } = target
  if (kind !== 'Service') return []
  const warnings: string[] = []
  for (const slice of session.informers.EndpointSlice.list(namespace)) {
    if (serviceOf(slice) !== `${namespace}/${name}`) continue
    const { translated } = await inspect('EndpointSlice', slice)
    warnings.push(...translated.warnings.map((warning) => `EndpointSlice ${slice.metadata.name!}: ${warning}`))
  }
  return warnings
}

export interface Inspection {
  readonly session: Session
  readonly inspect: (kind: SyncedKind, object: KubeObject) => Promise<Omit<InspectedObject, 'events'>>
}

/** Reads both clusters once. The inspection is valid until `read` resolves. */
export async function inspectTenant<T>(
  options: InspectOptions,
  read: (inspection: Inspection) => Promise<T>,
): Promise<T> {
  const { steady } = systemClock
  const client = snapshotClient(options.host)
  // The syncer watches kinds that an older kube-apiserver does not serve.
  const tenant = { ...options.tenant, client: snapshotClient(options.tenant.client, { ignoresUnserved: true }) }
  const rules = { ...defaultRules, ...options.rules }
  const host = new Host({
    client,
    limiter: new ConcurrencyLimiter({ steady }),
    clock: systemClock,
    rules,
    cluster: tenant.uid,
  })
  const ranges = new ServiceRanges(client, () => undefined)
  const queues = new Queues(() => createFairQueue())
  const hostContext = new HostContext({
    client,
    host,
    rules,
    queues,
    sessions: new Map(),
    ranges: () => ranges.known.flat(),
    steady,
  })
  const startDns = (): Promise<readonly string[]> =>
    Promise.resolve([...new Set(session.servers.flatMap((one) => (one.role === 'dns' ? one.clusterIPs : [])))])
  const session: Session = hostContext.createSession({ ...tenant, startDns })
  const inspect: Inspection['inspect'] = async (kind, object) => {
    const { namespace = '', name = '' } = object.metadata
    const hostObject = host.find(kind, tenant, namespace, name)
    await hostContext.resolveAddresses(tenant, listAddresses(session, kind, object))
    const wanted = session.shouldSync(kind, object)
    return {
      kind,
      descriptor: session.kinds.of(kind),
      view: session,
      object,
      wanted,
      translated: wanted ? translateToHost(session, kind, object, hostObject) : { object: undefined, warnings: [] },
      place: {
        namespace: tenant.placement.namespace(namespace),
        name: hostObject?.metadata.name ?? hostName(kind, tenant, namespace, name, 0),
      },
      host: hostObject,
      missing: host.whyUnavailable(kind, tenant.uid),
      locate: (one, of) => {
        if (host.find(one, tenant, namespace, of) !== undefined) return 'host'
        return session.get(one, namespace, of) === undefined ? 'nowhere' : 'tenant'
      },
      hasService: (of, service) => session.get('Service', of, service) !== undefined,
    }
  }
  try {
    const servers = client.informer(resources.endpointslices, CONTROL_PLANE_SELECTION)
    await Promise.all([host.ready(), hostContext.ready(), servers.ready(), ranges.start().catch(() => undefined)])
    await hostContext.watchFor(tenant)
    await session.ready()
    const subscription = new ServiceDirectory(client).subscribe(ignore)
    session.onStop(() => subscription.close())
    await updateHostServices(session, subscription)
    const replays = new Replays()
    watchTenant(session, IGNORED_EVENTS, replays)
    await replays.finish(() => true)
    session.completeAllUses()
    await session.ensureDns()
    return await read({ session, inspect })
  } finally {
    session.stop()
    ranges.stop()
  }
}

const ignore = (): void => undefined

/** The inspection needs the references that the watch records, and none of the work that it queues. */
const IGNORED_EVENTS: SessionEvents = {
  down: ignore,
  token: ignore,
  trust: ignore,
  certificate: ignore,
  node: ignore,
  nodes: ignore,
  namespace: ignore,
  ownVolume: ignore,
  volume: ignore,
  classes: ignore,
  coalesce: ignore,
}

export async function listEvents(client: Client, { metadata }: KubeObject): Promise<readonly KubeObject[]> {
  const resource: Resource = resources.events
  const { items } = await client.list(resource, {
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    fieldSelector: `involvedObject.uid=${metadata.uid!}`,
  })
  return items.toSorted((a, b) => (getEventTime(a) < getEventTime(b) ? -1 : 1))
}
