/**
 * EndpointSlices that tenants write themselves, and those that come of Endpoints that they write. Those of Services with a
 * selector the host makes by itself.
 */
import { resources } from '../../client/resources.ts'
import { MANAGED_BY, MANAGER as SELECTING, SERVICE_NAME } from '../../controllers/endpoints/slices.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { Descriptor, Translation } from '../types.ts'
import { servicesLabel } from './pod/node-agent.ts'
import type { Fields } from '../policy/fields.ts'

/** Who keeps them on the host: its own controllers leave others' alone. */
const KEEPER = 'tenantry'

export const ENDPOINT_SLICE_FIELDS = {
  EndpointSlice: { carried: 'addressType endpoints ports', served: 'kind apiVersion metadata' },
  Endpoint: {
    carried: 'addresses conditions hostname nodeName zone hints deprecatedTopology',
    // One of the tenant's own objects.
    served: 'targetRef',
  },
  EndpointConditions: { carried: 'ready serving terminating' },
  EndpointHints: { carried: 'forZones forNodes' },
  ForZone: { carried: 'name' },
  ForNode: { carried: 'name' },
  EndpointPort: { carried: 'name protocol port appProtocol' },
} as const satisfies Fields
const CARRIED = ENDPOINT_SLICE_FIELDS.Endpoint.carried.split(' ')

interface Endpoint extends Record<string, unknown> {
  readonly addresses: readonly string[]
}

const endpointsOf = (slice: KubeObject): readonly Endpoint[] => (slice['endpoints'] as Endpoint[] | undefined) ?? []

/** The Service of a slice, as `namespace/name`. */
export function serviceOf({ metadata }: KubeObject): string | undefined {
  const name = metadata.labels?.[SERVICE_NAME]
  return name === undefined || name === '' ? undefined : `${metadata.namespace!}/${name}`
}

/** The addresses of a slice that somebody wrote. */
export function writtenAddresses(slice: KubeObject): readonly string[] {
  return endpointSlices.wanted!(slice) ? endpointsOf(slice).flatMap(({ addresses }) => addresses) : []
}

export const endpointSlices: Descriptor = {
  kind: 'EndpointSlice',
  resource: resources.endpointslices,
  // The host's own slices have the labels of their Services, ours among them.
  selector: `${MANAGED_BY}=${KEEPER}`,

  wanted(slice) {
    return slice.metadata.labels?.[MANAGED_BY] !== SELECTING && serviceOf(slice) !== undefined
  },

  references(slice) {
    const service = serviceOf(slice)
    return service === undefined ? [] : [`Service/${service}`]
  },

  addresses: writtenAddresses,

  toHost(slice, view, host): Translation {
    const { placement } = view.tenant
    const namespace = slice.metadata.namespace!
    const service = view.hostName('Service', namespace, slice.metadata.labels![SERVICE_NAME]!)
    // Another's Service there could have the name.
    if (service === undefined) return { absent: undefined }
    if (slice['addressType'] === 'FQDN')
      return { absent: 'addressType FQDN: only IP addresses are carried to the host' }
    const endpoints: Record<string, unknown>[] = []
    /** By reason: the first one, and how many more. */
    const refused = new Map<string, { readonly first: string; more: number }>()
    for (const [i, endpoint] of endpointsOf(slice).entries()) {
      const address = endpoint.addresses.find((one) => view.addressRefusal(one) !== undefined)
      if (address === undefined) {
        const carried = CARRIED.filter((field) => endpoint[field] !== undefined)
        endpoints.push(Object.fromEntries(carried.map((field) => [field, endpoint[field]])))
        continue
      }
      const why = view.addressRefusal(address)!
      const known = refused.get(why)
      if (known === undefined) refused.set(why, { first: `endpoints[${i}] (${address})`, more: 0 })
      else known.more++
    }
    return {
      object: {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          name: placement.name(namespace, slice.metadata.name!),
          namespace: placement.namespace(namespace),
          labels: { [SERVICE_NAME]: service, [MANAGED_BY]: KEEPER, ...servicesLabel(view.walls, host) },
        },
        addressType: slice['addressType'],
        endpoints,
        ...(slice['ports'] !== undefined && { ports: slice['ports'] }),
      },
      told: [...refused].map(
        ([why, { first, more }]) =>
          `${first} is not carried to the host: ${why}${more === 0 ? '' : `; ${more} more like it`}`,
      ),
    }
  },

  change(desired, host) {
    const body: Record<string, unknown> = {}
    for (const field of ['endpoints', 'ports'] as const)
      if (!equalJson(desired[field] ?? [], host[field] ?? [])) body[field] = desired[field] ?? null
    return Object.keys(body).length === 0 ? undefined : { type: 'merge', body }
  },
}
