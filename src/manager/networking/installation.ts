/**
 * What the managers and the DNS pods of an installation know about each other. They find each other's pods in the
 * EndpointSlices of two headless Services, and share a key in a Secret.
 */
import { randomBytes } from 'node:crypto'
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { LinkAddress } from '../../dns/replication/link.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Endpoint, EndpointSlice as ApiEndpointSlice } from '../../machinery/types/kinds.ts'

export const MANAGER_SERVICE_NAME = 'tenantry-manager'
export const DNS_PODS_SERVICE_NAME = 'tenantry-dns-pods'
export const DNS_KEY_SECRET_NAME = 'tenantry-dns-key'
/** The port on which DNS pods receive zones. It adjoins the default DNS port range, so that one firewall rule covers both. */
export const DNS_LINK_PORT = 10_999
/** Annotation on the EndpointSlice of a virtual cluster's DNS Service: the id of the zone that DNS pods serve there. */
export const ZONE_ANNOTATION = 'tenantry.dev/zone'
/** Annotation on the same slice: `true` if the zone has settings, without which no name can be answered correctly. */
export const ZONE_SETTINGS_ANNOTATION = 'tenantry.dev/zone-has-settings'

const SERVICE_NAME_LABEL = 'kubernetes.io/service-name'
const KEY_BYTES = 32

export type EndpointSlice = KubeObject &
  Pick<ApiEndpointSlice, 'addressType'> &
  Partial<Pick<ApiEndpointSlice, 'endpoints' | 'ports'>>

/** One address of a pod of the installation. */
export interface InstallationPod extends LinkAddress {
  readonly name: string | undefined
  readonly isReady: boolean
  readonly isTerminating: boolean
}

/** Returns the endpoint that leads to an address. Load balancer controllers skip endpoints without a reference to a pod. */
export function buildEndpoint(address: string, pod?: { readonly namespace: string; readonly name: string }): Endpoint {
  return {
    addresses: [address],
    conditions: { ready: true, serving: true, terminating: false },
    ...(pod && { targetRef: { kind: 'Pod', namespace: pod.namespace, name: pod.name } }),
  }
}

export class Installation {
  readonly namespace: string
  readonly #host: Client
  readonly #slices: Informer<EndpointSlice>
  readonly #secrets: Informer

  constructor(host: Client, namespace: string) {
    this.namespace = namespace
    this.#host = host
    const labelSelector = `${SERVICE_NAME_LABEL} in (${MANAGER_SERVICE_NAME},${DNS_PODS_SERVICE_NAME})`
    this.#slices = host.informer(resources.endpointslices, { namespace, labelSelector })
    this.#secrets = host.informer(resources.secrets, {
      namespace,
      fieldSelector: `metadata.name=${DNS_KEY_SECRET_NAME}`,
    })
  }

  async ready(): Promise<void> {
    await Promise.all([this.#slices.ready(), this.#secrets.ready()])
  }

  /** Calls `handler` when a pod of the installation changes. Returns a function that unsubscribes. */
  onChange(handler: () => void): () => void {
    return this.#slices.onEvent(handler)
  }

  listManagers(): InstallationPod[] {
    return this.#listPods(MANAGER_SERVICE_NAME)
  }

  /** Lists a dual-stack pod once for each address. */
  listDnsPods(): InstallationPod[] {
    return this.#listPods(DNS_PODS_SERVICE_NAME)
  }

  /** Lists each DNS pod once, with an address of the same IP family as `ownAddress`. */
  listLinkTargets(ownAddress: string): InstallationPod[] {
    return this.listDnsPods().filter(({ address }) => address.includes(':') === ownAddress.includes(':'))
  }

  getKey(): Buffer | undefined {
    return readKey(this.#secrets.get(this.namespace, DNS_KEY_SECRET_NAME))
  }

  /** Calls `handler` when the Secret changes. Returns a function that unsubscribes. */
  onKeyChange(handler: () => void): () => void {
    return this.#secrets.onEvent(handler)
  }

  /** The installation creates the Secret without data, because a generated key would change with every upgrade. */
  async ensureKey(): Promise<void> {
    const { namespace } = this
    const secret = this.#secrets.get(namespace, DNS_KEY_SECRET_NAME)
    if (secret === undefined || readKey(secret) !== undefined) return
    const body = {
      metadata: { resourceVersion: secret.metadata.resourceVersion },
      data: { key: randomBytes(KEY_BYTES).toString('base64') },
    }
    await this.#host.patch(resources.secrets, DNS_KEY_SECRET_NAME, { type: 'merge', body }, { namespace })
  }

  #listPods(service: string): InstallationPod[] {
    return this.#slices
      .list()
      .filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === service)
      .flatMap(({ endpoints, ports }) =>
        (endpoints ?? []).map(({ addresses, conditions, targetRef }) => ({
          address: addresses[0]!,
          port: ports?.[0]?.port ?? DNS_LINK_PORT,
          name: targetRef?.name,
          // Both Services publish addresses that are not ready, so only `serving` reflects the pod's readiness.
          isReady: conditions?.serving === true && conditions.terminating !== true,
          isTerminating: conditions?.terminating === true,
        })),
      )
  }
}

function readKey(secret: KubeObject | undefined): Buffer | undefined {
  const key = Buffer.from((secret?.['data']?.key as string | undefined) ?? '', 'base64')
  return key.length === KEY_BYTES ? key : undefined
}
