/**
 * The host endpoints of each virtual cluster's API server and DNS server. Tenants use cluster IPs and the standard
 * ports. The host's NetworkPolicies see the manager's addresses and ports behind them.
 */
import type { Client, Informer, InformerOptions } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { annotations, DOMAIN } from '../identity.ts'
import type { ControlPlaneEndpoint } from '../types.ts'

/** Label on a control plane Service and its EndpointSlices: `api` or `dns`. */
export const CONTROL_PLANE_ROLE_LABEL = `${DOMAIN}/answers`
/** Informers with equal options share one cache. */
export const CONTROL_PLANE_SELECTION: InformerOptions = { labelSelector: CONTROL_PLANE_ROLE_LABEL, unmanaged: true }
/** Annotation on such an EndpointSlice: the cluster IPs of its Service, which are restored if the Service is deleted. */
export const CLUSTER_IPS_ANNOTATION = `${DOMAIN}/addresses`

/** The namespace and name of a VirtualCluster. */
export interface Owner {
  readonly namespace: string
  readonly name: string
}

interface Slice extends KubeObject {
  readonly endpoints?: readonly { readonly addresses: readonly string[]; readonly targetRef?: object }[]
  readonly ports?: readonly { readonly name: string; readonly protocol: 'TCP' | 'UDP'; readonly port: number }[]
}

/** An index of Services and EndpointSlices by the `namespace/name` of their virtual cluster. */
export const OWNER_INDEX = 'owner'

/** Only objects in the VirtualCluster's namespace count. Tenant objects may be there too, but never have the label. */
export function findOwner({ metadata }: KubeObject): Owner | undefined {
  const [namespace, name, ...rest] = metadata.annotations?.[annotations.cluster]?.split('/') ?? []
  return name === undefined || rest.length > 0 || namespace !== metadata.namespace
    ? undefined
    : { namespace: namespace!, name }
}

export function addOwnerIndex(informer: Informer): void {
  informer.addIndex(OWNER_INDEX, (object) =>
    findOwner(object) === undefined ? [] : [object.metadata.annotations![annotations.cluster]!],
  )
}

export class ControlPlaneEndpoints {
  readonly #slices: Informer

  constructor(host: Client) {
    this.#slices = host.informer(resources.endpointslices, CONTROL_PLANE_SELECTION)
    addOwnerIndex(this.#slices)
  }

  of({ namespace, name }: Owner): readonly ControlPlaneEndpoint[] {
    const out: ControlPlaneEndpoint[] = []
    for (const slice of this.#slices.byIndex(OWNER_INDEX, `${namespace}/${name}`) as Slice[]) {
      const { labels, annotations: sliceAnnotations } = slice.metadata
      const addresses = (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses)
      const arePods = (slice.endpoints ?? []).every(({ targetRef }) => targetRef !== undefined)
      for (const { name: portName, protocol, port } of slice.ports ?? [])
        out.push({
          role: labels![CONTROL_PLANE_ROLE_LABEL] as ControlPlaneEndpoint['role'],
          protocol,
          portName,
          clusterIPs: sliceAnnotations?.[CLUSTER_IPS_ANNOTATION]?.split(',') ?? [],
          addresses,
          arePods,
          port,
        })
    }
    return out
  }

  /** Calls `handler` when the endpoints of a virtual cluster change. Returns a function that unsubscribes. */
  onChange(handler: (owner: string) => void): () => void {
    return this.#slices.onEvent(({ object }) => {
      const owner = object.metadata.annotations?.[annotations.cluster]
      if (owner !== undefined) handler(owner)
    })
  }
}
