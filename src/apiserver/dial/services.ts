/** Resolves a cluster's Services to endpoints from its keyspace. */
import { isIP } from 'node:net'
import type { KubeObject } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import type { Endpoint } from '../../machinery/types/kinds.ts'
import type { Range } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'
import type { Address, ServiceResolver, TunnelDialer } from './contract.ts'

/** The cluster state that Service resolution reads. */
export interface ServiceSource {
  service(namespace: string, name: string): KubeObject | undefined
  /** EndpointSlices of the namespace. */
  slices(namespace: string): readonly KubeObject[]
}

interface Port {
  readonly name?: string
  readonly port?: number
}

/** A ready endpoint of a Service's port. */
export interface ReadyEndpoint extends Address {
  readonly slice: KubeObject
  /** The object behind the endpoint, if specified. */
  readonly targetRef: Endpoint['targetRef']
}

const SERVICE_NAME = 'kubernetes.io/service-name'

/**
 * Resolves to a random ready endpoint of the Service's port (k8s.io/apiserver/pkg/util/proxy, ResolveEndpoint), or for
 * ExternalName to that name and the requested port.
 * @param random a number in [0, 1)
 * @param tunnelTo returns the tunnel to an endpoint that is not dialed directly
 */
export function endpointResolver(
  source: ServiceSource,
  random: () => number,
  tunnelTo?: (namespace: string, endpoint: ReadyEndpoint) => TunnelDialer | undefined,
): ServiceResolver {
  return {
    resolve(namespace, name, port) {
      const service = source.service(namespace, name)
      if (service === undefined) throw errors.notFound({ group: '', resource: 'service' }, name)
      const spec = (service['spec'] ?? {}) as { type?: string; externalName?: string; ports?: Port[] }
      if (spec.type === 'ExternalName') return { host: spec.externalName ?? '', port }
      const found = spec.ports?.find((each) => each.port === port)
      if (found === undefined) {
        throw errors.serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`)
      }
      const { ipFamilies } = spec as { ipFamilies?: readonly string[] }
      const ready = readyAddresses(source.slices(namespace), name, found.name ?? '', ipFamilies?.[0])
      if (ready.length === 0) {
        throw errors.serviceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`)
      }
      const one = ready[Math.floor(random() * ready.length)]!
      const through = tunnelTo?.(namespace, one)
      return { host: one.host, port: one.port, ...(through !== undefined && { through }) }
    },
  }
}

/** Returns the ready addresses, restricted to the preferred IP family if it has any. */
function readyAddresses(
  slices: readonly KubeObject[],
  service: string,
  portName: string,
  family: string | undefined,
): readonly ReadyEndpoint[] {
  const preferred: ReadyEndpoint[] = []
  const others: ReadyEndpoint[] = []
  for (const ready of readyEndpoints(slices, service, portName)) {
    const list = family === undefined || ready.slice['addressType'] === family ? preferred : others
    list.push(ready)
  }
  return preferred.length > 0 ? preferred : others
}

/** The ready endpoints of a Service's port, by the port's name. */
export function* readyEndpoints(
  slices: readonly KubeObject[],
  service: string,
  portName: string,
): Iterable<ReadyEndpoint> {
  for (const slice of slices) {
    if (slice.metadata.labels?.[SERVICE_NAME] !== service) continue
    const port = (slice['ports'] as Port[] | undefined)?.find((each) => (each.name ?? '') === portName)?.port
    if (port === undefined) continue
    for (const { addresses, conditions, targetRef } of (slice['endpoints'] ?? []) as Endpoint[]) {
      const [host] = addresses ?? []
      // An endpoint must be an IP address. Only ExternalName Services may cause a DNS lookup.
      if (host !== undefined && conditions?.ready !== false && isIP(host) !== 0) yield { slice, host, port, targetRef }
    }
  }
}

/** Reads Services and EndpointSlices from a keyspace. */
export function rangeServices(range: Range): ServiceSource {
  return {
    service(namespace, name) {
      if (namespace.includes('/') || name.includes('/')) return undefined
      const entry = range.get(`core/services/${namespace}/${name}`)
      return entry === undefined ? undefined : objectOf(entry)
    },
    slices: (namespace) => range.list(`discovery.k8s.io/endpointslices/${namespace}/`).entries.map(objectOf),
  }
}
