/**
 * Allocates cluster IPs and node ports within the request, so that the response to a create contains them. IPv4 only:
 * dual-stack is rejected as in a single-stack upstream cluster.
 */
import { index } from '../../../machinery/field.ts'
import { needsHealthCheck } from '../../../machinery/kinds/core/service-fields.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { objectOf } from '../../contract.ts'
import type { Range } from '../../../store/contract.ts'
import type { Pools, Reservation } from './draft.ts'
import { AllocationDraft } from './draft.ts'
import { setFamilies } from './families.ts'
import type { ServiceSpec } from './spec.ts'
import { hasIps, indexNodePorts, ipsOf, nodePortsOf, specOf, usesPorts } from './spec.ts'

export interface ServiceAllocator {
  /** Fills in clusterIP(s), families and node ports. @throws StatusError 422, 500 when a range is full */
  create(service: KubeObject, dryRun: boolean): Reservation
  /** Like `create`, for the values that an update adds. `trusted` allows the writer to change the cluster IP. */
  update(service: KubeObject, old: KubeObject, how: { trusted: boolean; dryRun: boolean }): Reservation
  /** Releases the allocations of a deleted Service. */
  deleted(service: KubeObject): void
}

/**
 * The pools are built from the stored services when the first service is written, not before.
 *
 * @param allocatesPorts false leaves node ports to the host cluster
 */
export function createServiceAllocator(range: Range, makePools: () => Pools, allocatesPorts = true): ServiceAllocator {
  let pools: Pools | undefined
  const opened = (): Pools => {
    if (pools !== undefined) return pools
    const fresh = makePools()
    for (const entry of range.list('core/services/').entries) {
      const spec = specOf(objectOf(entry))
      for (const ip of ipsOf(spec)) fresh.ips.claim(ip)
      for (const port of nodePortsOf(spec)) fresh.ports.claim(port)
    }
    return (pools = fresh)
  }
  /** Runs the steps, and releases their allocations if one fails. */
  const draft = (
    service: KubeObject,
    dryRun: boolean,
    fill: (d: AllocationDraft, pools: Pools) => void,
  ): Reservation => {
    const used = opened()
    const d = new AllocationDraft(used, service.metadata.name ?? '', dryRun)
    try {
      fill(d, used)
    } catch (error) {
      d.revert()
      throw error
    }
    return d
  }
  return {
    create: (service, dryRun) =>
      draft(service, dryRun, (d, { ips }) => {
        const spec = specOf(service)
        const { name, namespace } = service.metadata
        if (name === 'kubernetes' && namespace === 'default' && hasIps(spec) && ipsOf(spec).length === 0) {
          spec.clusterIP = ips.first
          spec.clusterIPs = [ips.first]
        }
        setFamilies(d, spec, undefined)
        if (hasIps(spec)) takeIps(d, spec)
        if (!allocatesPorts) return
        if (usesPorts(spec)) takePorts(d, spec, new Set())
        if (needsHealthCheck(spec)) spec.healthCheckNodePort = d.healthPort(spec.healthCheckNodePort)
      }),
    update: (service, old, { trusted, dryRun }) =>
      draft(service, dryRun, (d) => {
        const spec = specOf(service)
        const before = specOf(old)
        setFamilies(d, spec, before)
        updateIps(d, spec, before, trusted)
        if (allocatesPorts) updatePorts(d, spec, before)
      }),
    deleted(service) {
      if (pools === undefined) return
      const spec = specOf(service)
      for (const ip of ipsOf(spec)) pools.ips.release(ip)
      for (const port of nodePortsOf(spec)) pools.ports.release(port)
    },
  }
}

function takeIps(d: AllocationDraft, spec: ServiceSpec): void {
  const wanted = spec.clusterIPs?.[0] ?? spec.clusterIP ?? ''
  const ip = d.ip(wanted, spec.clusterIPs ?? [wanted])
  spec.clusterIP = ip
  spec.clusterIPs = [ip]
}

function updateIps(d: AllocationDraft, spec: ServiceSpec, before: ServiceSpec, trusted: boolean): void {
  if (hasIps(before) && spec.type === 'ExternalName') {
    d.free(ipsOf(before), [])
    return
  }
  if (!hasIps(spec)) return
  const old = ipsOf(before)
  if (old.length === 0) {
    if (before.type === 'ExternalName') takeIps(d, spec)
    return
  }
  const ip = (spec.clusterIP ??= '') === '' ? old[0]! : spec.clusterIP
  spec.clusterIP = ip
  if ((spec.clusterIPs ?? []).length === 0) spec.clusterIPs = ip === old[0] ? old : [ip]
  // A changed address: validation rejects it for every writer except the syncer.
  if (trusted && ip !== old[0]) {
    spec.clusterIPs = [ip]
    takeIps(d, spec)
    d.free(old, [])
  }
}

function takePorts(d: AllocationDraft, spec: ServiceSpec, kept: ReadonlySet<number>): void {
  const byPort = new Map<number, number>()
  for (const { port, nodePort } of spec.ports ?? []) {
    if (nodePort !== undefined && nodePort !== 0 && !byPort.has(port)) byPort.set(port, nodePort)
  }
  for (const [i, port] of (spec.ports ?? []).entries()) {
    const path = `${index('spec.ports', i)}.nodePort`
    if ((port.nodePort ?? 0) === 0) {
      if (spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts === false) continue
      // TCP and UDP of one port share a node port.
      const shared = byPort.get(port.port)
      if (shared !== undefined) {
        port.nodePort = shared
        continue
      }
      port.nodePort = d.port(undefined, path)
      byPort.set(port.port, port.nodePort)
    } else if (!kept.has(port.nodePort!)) {
      d.port(port.nodePort, path)
    }
  }
}

function updatePorts(d: AllocationDraft, spec: ServiceSpec, before: ServiceSpec): void {
  const old = nodePortsOf(before)
  if (usesPorts(spec) && usesPorts(before)) keepPorts(spec, before)
  if (usesPorts(spec)) takePorts(d, spec, old)
  if (needsHealthCheck(spec)) {
    if (needsHealthCheck(before)) spec.healthCheckNodePort ??= before.healthCheckNodePort ?? 0
    if (!old.has(spec.healthCheckNodePort ?? 0)) {
      spec.healthCheckNodePort = d.healthPort(spec.healthCheckNodePort)
    }
  }
  const now = usesPorts(spec) ? nodePortsOf(spec) : new Set<number>()
  d.free(
    [],
    [...old].filter((port) => !now.has(port)),
  )
}

/** A port without a nodePort in the update keeps its current one. */
function keepPorts(spec: ServiceSpec, before: ServiceSpec): void {
  const used = nodePortsOf(spec)
  const findNodePort = indexNodePorts(before)
  for (const port of spec.ports ?? []) {
    if ((port.nodePort ?? 0) !== 0) continue
    const nodePort = findNodePort(port)
    if (nodePort !== undefined && !used.has(nodePort)) port.nodePort = nodePort
  }
}
