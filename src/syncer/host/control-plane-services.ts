/**
 * What the manager answers for a virtual cluster at addresses of the host: its API server and its names. Tenants know them by
 * cluster IPs and usual ports; behind them is this process at ports of its own, which policies of the host see.
 */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { annotations, DOMAIN } from '../identity.ts'

/** On a Service of the manager's and its EndpointSlices: `api` or `dns`. */
export const ANSWERS = `${DOMAIN}/answers`
/** On such an EndpointSlice: the cluster IPs of its Service, which gets them again if somebody deletes it. */
export const ADDRESSES = `${DOMAIN}/addresses`

/** One port of an API server or name server. */
export interface Server {
  readonly answers: 'api' | 'dns'
  readonly protocol: 'TCP' | 'UDP'
  readonly portName: string
  /** Where tenants' pods ask. */
  readonly clusterIPs: readonly string[]
  /** Where that leads to. */
  readonly addresses: readonly string[]
  readonly port: number
}

/** Whose they are: namespace and name of the VirtualCluster. */
export interface Owner {
  readonly namespace: string
  readonly name: string
}

interface Slice extends KubeObject {
  readonly endpoints?: readonly { readonly addresses: readonly string[] }[]
  readonly ports?: readonly { readonly name: string; readonly protocol: 'TCP' | 'UDP'; readonly port: number }[]
}

const BY_OWNER = 'owner'

export class Servers {
  readonly #slices: Informer

  constructor(host: Client) {
    this.#slices = host.informer(resources.endpointslices, { labelSelector: ANSWERS })
    this.#slices.addIndex(BY_OWNER, (slice) => [slice.metadata.annotations?.[annotations.cluster] ?? ''])
  }

  of({ namespace, name }: Owner): readonly Server[] {
    const out: Server[] = []
    for (const slice of this.#slices.byIndex(BY_OWNER, `${namespace}/${name}`) as Slice[]) {
      const { labels, annotations: notes } = slice.metadata
      // Tenants' objects can be in the same namespace, but have no such label.
      if (slice.metadata.namespace !== namespace) continue
      const addresses = (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses)
      for (const { name: portName, protocol, port } of slice.ports ?? [])
        out.push({
          answers: labels![ANSWERS] as Server['answers'],
          protocol,
          portName,
          clusterIPs: notes?.[ADDRESSES]?.split(',') ?? [],
          addresses,
          port,
        })
    }
    return out
  }

  /** Calls back when those of a virtual cluster are elsewhere. Returns the way to stop. */
  onChange(handler: (owner: string) => void): () => void {
    return this.#slices.onEvent(({ object }) => {
      const owner = object.metadata.annotations?.[annotations.cluster]
      if (owner !== undefined) handler(owner)
    })
  }
}
