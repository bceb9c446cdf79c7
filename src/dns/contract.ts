/**
 * DNS for virtual clusters, answered from what the process holds already (Kubernetes DNS-Based Service Discovery 1.1).
 *
 * Guarantees:
 *  1. A cluster that nobody asks costs its two sockets: no watch, no index, no timer.
 *  2. Answers follow the cluster's state at the moment of the question.
 *  3. Nothing that one cluster asked or was answered is used for another.
 *
 * Informers exist while somebody asks; answers are kept as bytes until the state changes. Reading and writing messages
 * is our own (`wire.ts`, `encode.ts`): the usual package takes three times as long and repeats every name, so that a
 * third as many addresses have room. A cluster that floods is connected to itself for a moment: the kernel then drops
 * what others send, for a tenth of what looking at it costs.
 */
import type { Client } from '../client/contract.ts'
import type { KubeObject } from '../machinery/object.ts'

/** The parts of a Service that are seen in DNS. */
export interface ZoneService extends KubeObject {
  readonly spec?: {
    readonly type?: string
    readonly clusterIP?: string
    readonly clusterIPs?: readonly string[]
    readonly externalName?: string
    readonly ports?: readonly ZonePort[]
  }
}

export interface ZonePort {
  readonly name?: string
  readonly port?: number
  readonly protocol?: string
}

/** The parts of an EndpointSlice that are seen in DNS. */
export interface ZoneSlice extends KubeObject {
  readonly ports?: readonly ZonePort[] | null
  readonly endpoints?:
    | readonly {
        readonly addresses?: readonly string[]
        readonly hostname?: string
        /** Also true for what publishNotReadyAddresses lets in: who writes slices decides. */
        readonly conditions?: { readonly ready?: boolean }
      }[]
    | null
}

/** The parts of a Pod that are seen in DNS. */
export interface ZonePod extends KubeObject {
  readonly spec?: { readonly hostname?: string; readonly subdomain?: string }
  readonly status?: { readonly phase?: string; readonly podIPs?: readonly { readonly ip?: string }[] }
}

/** The state is still on its way from a cluster of another process. */
export class NotYet extends Error {
  readonly ready: Promise<unknown>

  constructor(ready: Promise<unknown>) {
    super('the state of the cluster is not here yet')
    this.ready = ready
  }
}

/**
 * What an answer is made of, by look-up. Names are in lower case, addresses as `machinery/ip` formats them. Look-ups throw
 * {@link NotYet} until there is something to look at.
 */
export interface ZoneView {
  /** Grows whenever an answer may have changed. */
  readonly revision: number
  /** When that was, in seconds since the epoch: the zone's serial number. */
  readonly changed: number
  hasNamespace(name: string): boolean
  service(namespace: string, name: string): ZoneService | undefined
  /** Finds a Service by the `name.namespace` that its copy has on the host. */
  serviceByHostName(hostName: string): ZoneService | undefined
  slices(namespace: string, service: string): readonly ZoneSlice[]
  /** Those with this address; finished and ending ones have none. */
  podsAt(address: string): readonly ZonePod[]
  /** By cluster IP. */
  servicesAt(address: string): readonly ZoneService[]
  /** Those with an endpoint of this address. */
  slicesAt(address: string): readonly ZoneSlice[]
}

export interface ZoneOptions {
  /** The cluster domain. @default 'cluster.local' */
  readonly domain?: string
  /** Seconds that clients may keep a record. @default 5 */
  readonly ttl?: number
  /** Where pods reach the name server, for who asks for its address. @default it has a name and no address */
  readonly addresses?: readonly string[]
  /** The host's cluster domains, under which host-side names of the cluster's Services resolve too. @default `domain` only */
  readonly hostDomains?: readonly string[]
  /** Whether `kube-dns.kube-system` resolves to `addresses` even if the cluster has such a Service. @default false */
  readonly ownsKubeDns?: boolean
}

/** A virtual cluster whose names are served. */
export interface ZoneSource {
  /** Its identity in this process: what it may use is counted by it. */
  readonly id: string
  /**
   * A client for DNS alone, which reads Services, EndpointSlices, Pods and Namespaces. Called when a question needs it;
   * closed when nobody has asked for some minutes.
   */
  open(): Client
  readonly zone?: ZoneOptions
  /** Returns the `name.namespace` of a Service's copy on the host. @default host-side names do not resolve */
  readonly hostNameOf?: (namespace: string, service: string) => string
}

/** Another name server. */
export interface Resolver {
  readonly address: string
  /** @default 53 */
  readonly port?: number
}
