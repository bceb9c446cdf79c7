/**
 * Allocates Service IPs and ports on the host cluster. The host is called before the Service is written, so the
 * response to the write already contains the final values.
 *
 * The host Service is created with the UID that the tenant's Service will have. If the host rejects it, the tenant gets
 * the same error. If the write fails, the host Service is deleted; after a crash, the next resync deletes the orphan.
 * The request releases its seat and waits in a separate fair queue (`syncer/lifecycle/service/requests.ts`). An update
 * requests only values that the Service does not have yet. Virtual clusters on the dedicated engine send the request
 * over their channel to the manager.
 *
 * If the two sides still differ (older Services, a rebuilt host), the syncer writes the host's addresses into the
 * tenant's Service. No other identity may do that.
 */
import { needsHealthCheck } from '../../../machinery/kinds/core/service-fields.ts'
import type { Call } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { warn } from '../core.ts'
import type { ServiceAllocator } from './allocator.ts'
import { isClusterDnsService } from './cluster-dns.ts'
import type { Reservation } from './draft.ts'
import { mirrorsHostService } from './host-service.ts'
import type { ServiceSpec } from './spec.ts'
import { hasIps, indexNodePorts, ipsOf, isHeadless, nodePortsOf, specOf, usesPorts } from './spec.ts'

/** A Service that is about to be written. */
export interface RequestedService {
  /** The Service to be written, with its UID. The host allocates the absent values. */
  readonly service: KubeObject
  /** The current Service. Undefined for a create. */
  readonly old?: KubeObject
  readonly dryRun: boolean
}

export interface AllocatedService {
  /** The spec of the host Service. */
  readonly spec: ServiceSpec
  /** Warnings for the client about values that differ from the request. */
  readonly warnings: readonly string[]
  /**
   * Called once, with the revision at which the Service was written. If the write failed, the revision is omitted and
   * the allocation is rolled back. Not called for dry runs.
   */
  end(revision?: number): void
}

export interface ServiceHost {
  /** @throws StatusError the host's rejection, with names translated to the virtual cluster */
  allocate(requested: RequestedService): Promise<AllocatedService>
}

/** Fields that the host decides. */
// prettier-ignore
const GIVEN = [
  'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort', 'loadBalancerIP', 'loadBalancerClass',
] as const

const FAMILY_FIELDS = ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const

const NOTHING: Reservation = { commit: () => {}, revert: () => {} }

/** @param first the cluster IP of the Service `default/kubernetes`, which is not allocated on the host */
export function hostedServices(host: ServiceHost, first: string): ServiceAllocator {
  return {
    create(service, dryRun) {
      const spec = specOf(service)
      if (isOwn(service)) {
        if (hasIps(spec) && ipsOf(spec).length === 0) Object.assign(spec, { clusterIP: first, clusterIPs: [first] })
        return NOTHING
      }
      return spec.type === 'ExternalName' || hasHostAddress(service)
        ? NOTHING
        : new HostReservation(host, { service, dryRun })
    },
    update(service, old, { trusted, dryRun }) {
      const [spec, before] = [specOf(service), specOf(old)]
      keepFamilies(spec, before)
      if (trusted || isOwn(service) || mirrorsHostService(service) || !wantsMore(spec, before)) return NOTHING
      return new HostReservation(host, { service, old, dryRun })
    },
    deleted: () => {},
  }
}

const isOwn = ({ metadata }: KubeObject): boolean => metadata.name === 'kubernetes' && metadata.namespace === 'default'

/** Whether a Service shows the cluster IP of a Service that already exists on the host, so that it needs no allocation. */
export const hasHostAddress = (service: KubeObject): boolean =>
  isOwn(service) || isClusterDnsService(service) || mirrorsHostService(service)

class HostReservation implements Reservation {
  readonly #host: ServiceHost
  readonly #requested: RequestedService
  #given: AllocatedService | undefined

  constructor(host: ServiceHost, requested: RequestedService) {
    this.#host = host
    this.#requested = requested
  }

  async request(call: Call): Promise<void> {
    const { service, dryRun } = this.#requested
    const since = performance.now()
    try {
      const given = await this.#host.allocate(this.#requested)
      if (!dryRun) this.#given = given
      take(specOf(service), given.spec)
      for (const text of given.warnings) warn(call, text)
    } finally {
      if (call.latency !== undefined) call.latency.externalMs += performance.now() - since
    }
  }

  commit(revision: number): void {
    this.#given?.end(revision)
    this.#given = undefined
  }

  revert(): void {
    this.#given?.end()
    this.#given = undefined
  }
}

function take(spec: ServiceSpec, given: ServiceSpec): void {
  for (const field of GIVEN) if (given[field] !== undefined) Object.assign(spec, { [field]: given[field] })
  const findNodePort = indexNodePorts(given)
  for (const port of spec.ports ?? []) {
    const nodePort = findNodePort(port)
    if (nodePort !== undefined) port.nodePort = nodePort
  }
}

/** An update that omits the IP families keeps the current ones. */
function keepFamilies(spec: ServiceSpec, before: ServiceSpec): void {
  if (spec.type === 'ExternalName' || before.type === 'ExternalName') return
  if (before.ipFamilyPolicy !== undefined) spec.ipFamilyPolicy ??= before.ipFamilyPolicy
  if (before.ipFamilies !== undefined && (spec.ipFamilies ?? []).length === 0) spec.ipFamilies = before.ipFamilies
}

/** Whether an update needs a new allocation. Values that the update drops are released later. */
function wantsMore(spec: ServiceSpec, before: ServiceSpec): boolean {
  if (spec.type === 'ExternalName') return false
  if (before.type === 'ExternalName' || isHeadless(spec) !== isHeadless(before)) return true
  if (FAMILY_FIELDS.some((field) => !equalJson(spec[field], before[field]))) return true
  if (spec.type === 'LoadBalancer') {
    if (before.type !== 'LoadBalancer' || spec.loadBalancerIP !== before.loadBalancerIP) return true
    if (needsHealthCheck(spec) && !needsHealthCheck(before)) return true
  }
  if (!usesPorts(spec)) return false
  const had = nodePortsOf(before)
  const chosen = spec.type === 'NodePort' || spec.allocateLoadBalancerNodePorts !== false
  return (spec.ports ?? []).some(({ nodePort = 0 }) => (nodePort === 0 ? chosen : !had.has(nodePort)))
}
