/**
 * Services that are another cluster's in truth: it gives their addresses and ports, and is asked for them before a Service
 * is written here, so that the answer to the write has them for good.
 *
 * The host Service is made with the uid that the tenant's will have. What the host refuses, the tenant is refused in
 * the same words. If the write fails, the host Service goes again; what a crash leaves has no twin and goes with the
 * next look. The request lends its seat, and waits in a fair queue of its own (`syncer/lifecycle/service/requests.ts`).
 * Updates ask only for what the Service does not have yet. Dedicated virtual clusters ask over the channel to the
 * manager.
 *
 * Where both sides still differ (Services from before, the host rebuilt), the host's addresses are written into the
 * tenant; only the syncer's identity may do that.
 */
import type { Call } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { warn } from '../core.ts'
import type { ServiceAllocator } from './allocator.ts'
import { isClusterDnsService } from './cluster-dns.ts'
import type { Reservation } from './draft.ts'
import type { ServiceSpec } from './spec.ts'
import { hasIps, ipsOf, isHeadless, nodePortsOf, specOf, usesHealthPort, usesPorts } from './spec.ts'

/** A Service that is about to be written. */
export interface AskedService {
  /** As it will be, with its uid. What is absent is to be chosen. */
  readonly service: KubeObject
  /** As it is; absent for a new one. */
  readonly old?: KubeObject
  readonly dryRun: boolean
}

export interface GivenService {
  /** The Service's spec there. */
  readonly spec: ServiceSpec
  /** What is not as asked, for the one who writes. */
  readonly warnings: readonly string[]
  /**
   * Called once: with the revision at which the Service was written here, or without one when it was not, so that what was
   * given is taken back. Not called for dry runs.
   */
  end(revision?: number): void
}

export interface ServiceHost {
  /** @throws StatusError its refusal, in the names of this cluster */
  ask(asked: AskedService): Promise<GivenService>
}

/** Fields that the other cluster decides. */
const GIVEN = [
  'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort', 'loadBalancerIP', 'loadBalancerClass',
] as const // prettier-ignore

const FAMILY_FIELDS = ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'] as const

const NOTHING: Reservation = { commit: () => {}, revert: () => {} }

/** @param first the cluster IP of the Service `default/kubernetes`, which is this cluster's own */
export function hostedServices(host: ServiceHost, first: string): ServiceAllocator {
  return {
    create(service, dryRun) {
      const spec = specOf(service)
      if (isOwn(service)) {
        if (hasIps(spec) && ipsOf(spec).length === 0) Object.assign(spec, { clusterIP: first, clusterIPs: [first] })
        return NOTHING
      }
      return spec.type === 'ExternalName' || isClusterDnsService(service)
        ? NOTHING
        : new Asking(host, { service, dryRun })
    },
    update(service, old, { trusted, dryRun }) {
      const [spec, before] = [specOf(service), specOf(old)]
      keepFamilies(spec, before)
      if (trusted || isOwn(service) || !wantsMore(spec, before)) return NOTHING
      return new Asking(host, { service, old, dryRun })
    },
    deleted: () => {},
  }
}

const isOwn = ({ metadata }: KubeObject): boolean => metadata.name === 'kubernetes' && metadata.namespace === 'default'

class Asking implements Reservation {
  readonly #host: ServiceHost
  readonly #asked: AskedService
  #given: GivenService | undefined

  constructor(host: ServiceHost, asked: AskedService) {
    this.#host = host
    this.#asked = asked
  }

  async ask(call: Call): Promise<void> {
    const { service, dryRun } = this.#asked
    const since = performance.now()
    try {
      const given = await this.#host.ask(this.#asked)
      if (!dryRun) this.#given = given
      take(specOf(service), given.spec)
      for (const text of given.warnings) warn(call, text)
    } finally {
      if (call.latency !== undefined) call.latency.elsewhere += performance.now() - since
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
  for (const port of spec.ports ?? []) {
    const same = given.ports?.find((p) => p.port === port.port && (p.protocol ?? 'TCP') === (port.protocol ?? 'TCP'))
    if (same?.nodePort !== undefined) port.nodePort = same.nodePort
  }
}

/** An update that says nothing of the families leaves them as they are. */
function keepFamilies(spec: ServiceSpec, before: ServiceSpec): void {
  if (spec.type === 'ExternalName' || before.type === 'ExternalName') return
  if (before.ipFamilyPolicy !== undefined) spec.ipFamilyPolicy ??= before.ipFamilyPolicy
  if (before.ipFamilies !== undefined && (spec.ipFamilies ?? []).length === 0) spec.ipFamilies = before.ipFamilies
}

/** Whether an update needs something that the Service does not have yet. What it gives up is taken from it later. */
function wantsMore(spec: ServiceSpec, before: ServiceSpec): boolean {
  if (spec.type === 'ExternalName') return false
  if (before.type === 'ExternalName' || isHeadless(spec) !== isHeadless(before)) return true
  if (FAMILY_FIELDS.some((field) => !equalJson(spec[field], before[field]))) return true
  if (spec.type === 'LoadBalancer') {
    if (before.type !== 'LoadBalancer' || spec.loadBalancerIP !== before.loadBalancerIP) return true
    if (usesHealthPort(spec) && !usesHealthPort(before)) return true
  }
  if (!usesPorts(spec)) return false
  const had = nodePortsOf(before)
  const chosen = spec.type === 'NodePort' || spec.allocateLoadBalancerNodePorts !== false
  return (spec.ports ?? []).some(({ nodePort = 0 }) => (nodePort === 0 ? chosen : !had.has(nodePort)))
}
