/**
 * Keeps the endpoints of the Service `default/kubernetes` at the current addresses of a DNS name. The addresses behind a load
 * balancer's name change. The endpoints are stored in the virtual cluster, so the last ones survive failed lookups and restarts.
 */
import { isIP } from 'node:net'
import type { Clock } from '../../client/clock.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { exemptWrites } from '../../client/middleware/acting.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import { mayBeEndpoint } from '../../machinery/kinds/core/endpoint-ip.ts'
import type { KubeObject } from '../../machinery/object.ts'

export interface EndpointPublisherOptions {
  readonly host: string
  readonly port: number
  readonly tenant: Client
  readonly clock: Pick<Clock, 'after'>
  lookup(name: string): Promise<readonly string[]>
  /** Called after {@link EndpointPublisher.addresses} has changed. */
  onChange(): void
  /** Called at the first failure after a success, or after the start. */
  onFailure(message: string): void
}

const LOOKUP_INTERVAL_MS = 30_000
/** Each address becomes part of the API server's certificate. */
const MAX_ADDRESSES = 32
const PLACE = { namespace: 'default', name: 'kubernetes' } as const

export class EndpointPublisher {
  /** The addresses that were last published. */
  addresses: readonly string[] = []
  readonly #options: EndpointPublisherOptions
  #cancelTimer: (() => void) | undefined
  #failing = false
  #stopped = false

  constructor(options: EndpointPublisherOptions) {
    this.#options = options
    void this.#refresh()
  }

  stop(): void {
    this.#stopped = true
    this.#cancelTimer?.()
  }

  async #refresh(): Promise<void> {
    const { host, port, tenant, clock } = this.#options
    try {
      const addresses = selectAddresses(await this.#options.lookup(host))
      if (this.#stopped) return
      await writeEndpoints(exemptWrites(tenant), addresses, port)
      const changed = !equalJson(addresses, this.addresses)
      this.addresses = addresses
      this.#failing = false
      if (changed && !this.#stopped) this.#options.onChange()
    } catch (error) {
      if (!this.#failing && !this.#stopped)
        this.#options.onFailure(
          `spec.expose: cannot update the endpoints of the Service default/kubernetes from the name ${host}: ${(error as Error).message}. ` +
            `Pods on the cluster's own nodes use the previous addresses, if there are any. Check the DNS record; the manager retries every ${LOOKUP_INTERVAL_MS / 1000} s`,
        )
      this.#failing = true
    }
    if (!this.#stopped) this.#cancelTimer = clock.after(LOOKUP_INTERVAL_MS, () => void this.#refresh())
  }
}

/** The Service is single-stack, so IPv6 addresses are used only if there is no IPv4 address. */
function selectAddresses(found: readonly string[]): readonly string[] {
  const usable = [...new Set(found)].filter(mayBeEndpoint).toSorted()
  if (usable.length === 0) throw new Error('the name has only loopback or link-local addresses')
  const ipv4 = usable.filter((address) => isIP(address) === 4)
  return (ipv4.length > 0 ? ipv4 : usable).slice(0, MAX_ADDRESSES)
}

async function writeEndpoints(tenant: Client, addresses: readonly string[], port: number): Promise<void> {
  const ports = [{ name: 'https', port, protocol: 'TCP' }]
  await write(tenant, resources.endpointslices, {
    metadata: { ...PLACE, labels: { 'kubernetes.io/service-name': PLACE.name } },
    addressType: isIP(addresses[0]!) === 4 ? 'IPv4' : 'IPv6',
    endpoints: addresses.map((address) => ({ addresses: [address], conditions: { ready: true } })),
    ports,
  })
  await write(tenant, resources.endpoints, {
    metadata: { ...PLACE, labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
    subsets: [{ addresses: addresses.map((ip) => ({ ip })), ports }],
  })
}

async function write(tenant: Client, resource: Resource, desired: KubeObject): Promise<void> {
  const where = { namespace: PLACE.namespace }
  const existing = await ignoreNotFound(tenant.get(resource, PLACE.name, where))
  if (existing !== undefined && existing['addressType'] === desired['addressType']) {
    const changed = Object.keys(desired).some((key) => key !== 'metadata' && !equalJson(desired[key], existing[key]))
    if (changed) await tenant.patch(resource, PLACE.name, { type: 'merge', body: desired }, where)
    return
  }
  // The address type of an EndpointSlice is immutable.
  if (existing !== undefined) await tenant.delete(resource, PLACE.name, where)
  await tenant.create(resource, desired, where)
}
