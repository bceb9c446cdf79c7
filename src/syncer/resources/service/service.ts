/** Syncs Services to the host, and the allocated addresses, node ports and load balancer status back. */
import { resources } from '../../../client/resources.ts'
import type { StringMap } from '../../../machinery/object.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { Service, ServicePort, ServiceSpec } from '../../../machinery/types/kinds.ts'
import type { Descriptor, TenantView, Translation, TenantUpdate } from '../../types.ts'
import { labels } from '../../identity.ts'
import { routesForTenants } from '../../policy/host-rules.ts'
import { compileFieldCheck, type Fields } from '../../policy/fields.ts'
import { translateLabels, SOURCE_RANGES_ANNOTATION } from '../../translate/metadata.ts'
import { getServiceRoutingLabel } from '../pod/node-agent.ts'
import { describeDroppedRestrictions, findDroppedRestrictions, isBackendKey } from '../publishing/access-control.ts'
import { checkLoadBalancerIp } from '../publishing/addresses.ts'
import { translateAnnotationReferences, listAnnotatedData } from '../publishing/annotation-references.ts'
import { parseServiceName, translateDnsName } from '../publishing/dns-names.ts'
import { checkExternalName, EXTERNAL_NAME_ANNOTATION, WITHHELD_NAME } from '../publishing/external-names.ts'
import { formatLatestEvent, SELECTOR_REASON } from '../../policy/kind-explanation.ts'
import { ADDRESS_FIELDS, detachClusterIp } from './own-range.ts'
import { diffSelector } from './selector.ts'

export const SERVICE_FIELDS = {
  ServiceSpec: {
    copied:
      'type selector ports externalName sessionAffinity sessionAffinityConfig publishNotReadyAddresses externalTrafficPolicy ' +
      'internalTrafficPolicy trafficDistribution loadBalancerIP loadBalancerClass loadBalancerSourceRanges allocateLoadBalancerNodePorts',
    // The tenant may also request specific values.
    hostAssigned: 'clusterIP clusterIPs ipFamilies ipFamilyPolicy healthCheckNodePort',
    rejected: {
      // CVE-2020-8554
      externalIPs:
        "is not synced to the host, because it could intercept other tenants' traffic on the host's nodes: use type LoadBalancer or NodePort",
    },
  },
  ServicePort: { copied: 'name protocol appProtocol port targetPort', hostAssigned: 'nodePort' },
  SessionAffinityConfig: { copied: 'clientIP' },
  ClientIPConfig: { copied: 'timeoutSeconds' },
} as const satisfies Fields

type SpecField = keyof ServiceSpec
/** A spec or a merge patch of one: the field names are checked, and a value may be null. */
type SpecPatch = Partial<Record<SpecField, unknown>>

const SYNCED_FIELDS = (SERVICE_FIELDS.ServiceSpec.copied.split(' ') as SpecField[]).filter((field) => field !== 'ports')
const ALLOCATED_FIELDS = SERVICE_FIELDS.ServiceSpec.hostAssigned.split(' ') as SpecField[]
const findRejectedFields = compileFieldCheck(SERVICE_FIELDS, 'io.k8s.api.core.v1.ServiceSpec')

/** Synced fields that the host defaults. If the tenant omits one, the host's value stays. */
// prettier-ignore
const DEFAULTED_FIELDS: ReadonlySet<string> = new Set<SpecField>([
  'type', 'sessionAffinity', 'externalTrafficPolicy', 'internalTrafficPolicy', 'loadBalancerClass', 'allocateLoadBalancerNodePorts',
])

/**
 * Fields that are never dropped when the host rejects them: the Service would behave differently or admit more clients.
 */
// prettier-ignore
const ESSENTIAL_FIELDS: ReadonlySet<string> = new Set<SpecField>([
  'type', 'selector', 'ports', 'externalName', 'loadBalancerSourceRanges', 'loadBalancerClass',
])

/** Returns why a Service may not have a load balancer on the host, or undefined if it may. */
function checkLoadBalancer(service: Service, view: TenantView, host: Service | undefined): string | undefined {
  const dropped = findDroppedRestrictions(view, service, host).filter(
    (key) => key !== SOURCE_RANGES_ANNOTATION && !isBackendKey(key),
  )
  if (dropped.length > 0) return describeDroppedRestrictions(dropped, 'Service')
  // Without its address or certificate, the load balancer could be reachable by other clients than the tenant meant.
  for (const [key, problem] of translateAnnotationReferences(view, service).problems)
    if (!isBackendKey(key) && host?.metadata.annotations?.[key] !== service.metadata.annotations![key]) return problem
  const { loadBalancerIP = '' } = service.spec
  // A load balancer keeps its address when the host administrator narrows the ranges.
  const isKept = host?.spec.type === 'LoadBalancer' && host.spec.loadBalancerIP === loadBalancerIP
  const reason = loadBalancerIP === '' || isKept ? undefined : checkLoadBalancerIp(view, loadBalancerIP)
  return reason && `spec.loadBalancerIP ${reason}`
}

export const services: Descriptor = {
  kind: 'Service',
  resource: resources.services,
  paired: true,
  fieldTable: { fields: SERVICE_FIELDS, type: 'io.k8s.api.core.v1.ServiceSpec', at: 'spec' },
  explanation: {
    changeReasons: [[/^spec\.selector\b/, SELECTOR_REASON]],
    unwantedReason:
      "the Service is the virtual cluster's own API server, which the manager serves, or mirrors another Service of the host",
    describeStatus: (source, { spec, status }: Service) =>
      spec.type === 'LoadBalancer' && (status?.loadBalancer?.ingress ?? []).length === 0
        ? [`${source.cluster} has not provisioned a load balancer yet${formatLatestEvent(source)}`]
        : [],
  },

  references({ metadata, spec }: Service) {
    const named =
      spec?.type === 'ExternalName' ? parseServiceName(spec.externalName ?? '', metadata.namespace!) : undefined
    return named === undefined ? [] : [`Service/${named.namespace}/${named.name}`]
  },

  uses: (service, view) => listAnnotatedData(view, service),

  toHost(service: Service, view, host?: Service): Translation {
    const { tenant } = view
    const namespace = service.metadata.namespace!
    const from = service.spec
    const absent = from.type === 'LoadBalancer' ? checkLoadBalancer(service, view, host) : undefined
    if (absent !== undefined) return { absent }
    const spec: SpecPatch = {}
    for (const field of SYNCED_FIELDS) if (from[field] !== undefined) spec[field] = from[field]
    for (const field of ALLOCATED_FIELDS) if (from[field] !== undefined) spec[field] = from[field]
    if (from.ports !== undefined) spec.ports = from.ports
    // For other types the field applies only to `externalIPs`, which is not synced.
    if (!hasNodePorts(from.type)) delete spec.externalTrafficPolicy
    // An empty selector selects no pods, so the tenant's labels must not be added to it.
    if (Object.keys(from.selector ?? {}).length === 0) delete spec.selector
    else {
      // The Amazon VPC CNI allows a cluster IP only if the Service's selector has every label of the policy's peer.
      const own = { ...tenant.placement.labels(namespace), [labels.cluster]: tenant.uid }
      spec.selector = { ...translateLabels(view, from.selector), ...own }
    }
    if (from.externalName !== undefined) spec.externalName = translateDnsName(view, from.externalName, namespace)
    const references = translateAnnotationReferences(view, service)
    const annotations: StringMap = {
      ...references.annotations,
      ...(tenant.serviceCidr !== undefined && detachClusterIp(spec)),
    }
    // The Service keeps its cluster IP. The name is blanked, and Ingresses and routes to the Service stay off the host.
    for (const key of references.problems.keys())
      if (from.type !== 'LoadBalancer' || isBackendKey(key)) annotations[key] = ''
    // Routes to the Service leave the host too, but later than this change arrives there.
    if (
      from.type === 'ExternalName' &&
      routesForTenants(view.rules) &&
      checkExternalName(view, from.externalName!, namespace) !== undefined
    ) {
      annotations[EXTERNAL_NAME_ANNOTATION] = spec.externalName as string
      spec.externalName = WITHHELD_NAME
    }
    const ranges = service.metadata.annotations?.[SOURCE_RANGES_ANNOTATION]?.trim() ?? ''
    if (from.type === 'LoadBalancer' && ranges !== '' && (from.loadBalancerSourceRanges ?? []).length === 0)
      spec.loadBalancerSourceRanges = ranges.split(',').map((range) => range.trim())
    const warnings = [...findRejectedFields(from, 'spec'), ...references.problems.values()]
    return {
      object: {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          name: tenant.placement.name(namespace, service.metadata.name!),
          namespace: tenant.placement.namespace(namespace),
          labels: getServiceRoutingLabel(view.isolation, host),
        },
        spec,
      },
      ...(Object.keys(annotations).length > 0 && { annotations }),
      ...(warnings.length > 0 && { warnings }),
    }
  },

  /** Values that the host allocates do not count as changes by the tenant. */
  parts({ spec }: Service) {
    const parts: SpecPatch = {}
    for (const field of SYNCED_FIELDS) if (spec[field] !== undefined) parts[field] = spec[field]
    parts.ports = spec.ports?.map((port) => ({ ...port, nodePort: undefined }))
    return parts
  },

  buildPatch(desired: Service, host: Service) {
    const spec = diffSpec(desired.spec, host.spec)
    const type = desired.spec.type ?? 'ClusterIP'
    const ports = mergePorts(desired.spec.ports, hasNodePorts(type) ? host.spec.ports : undefined)
    if (!equalJson(ports, host.spec.ports)) spec.ports = ports ?? null
    // An ExternalName Service has no allocated addresses to keep.
    if (host.spec.type === 'ExternalName' && type !== 'ExternalName')
      for (const field of ALLOCATED_FIELDS) if (desired.spec[field] !== undefined) spec[field] = desired.spec[field]
    return Object.keys(spec).length === 0 ? undefined : { type: 'merge', body: { spec } }
  },

  omitRejected(body, { status }) {
    const spec = { ...(body['spec'] as Record<string, unknown>) }
    const left: string[] = []
    for (const { field, message = '' } of status.details?.causes ?? []) {
      // Kubernetes reports no field path for the health check node port.
      const path = field ?? (message.includes('HealthCheck NodePort') ? 'spec.healthCheckNodePort' : '')
      const dropped = /^spec\.ports\[\d+\]\.nodePort$/.test(path) ? dropNodePorts(spec) : dropOptionalField(spec, path)
      if (!dropped) return undefined
      left.push(`${path}: ${message}`)
    }
    return left.length === 0 ? undefined : { body: { ...body, spec }, left }
  },

  toTenant(service: Service, host: Service, view): TenantUpdate {
    const out: { status?: object; patch?: object } = {}
    const same = service.spec.type === host.spec.type
    // The status does not apply while the types differ.
    if (same && !equalJson(host.status ?? {}, service.status ?? {})) out.status = host.status ?? {}
    const spec: SpecPatch = {}
    if (same && host.spec.type !== 'ExternalName') {
      for (const field of ALLOCATED_FIELDS) {
        if (ADDRESS_FIELDS.has(field) && view.tenant.serviceCidr !== undefined) continue
        if (host.spec[field] !== undefined && !equalJson(host.spec[field], service.spec[field]))
          spec[field] = host.spec[field]
      }
      const ports = adoptNodePorts(service.spec.ports, host.spec.ports)
      if (ports !== undefined) spec.ports = ports
    }
    if (Object.keys(spec).length > 0) out.patch = { spec }
    return out
  },
}

/**
 * Returns the merge patch of the spec that gives a host Service exactly the requested values, including addresses and
 * node ports. In contrast, {@link services}.change keeps the values that the host has allocated.
 */
export function diffRequestedSpec(desired: Service, host: Service): SpecPatch {
  const spec = diffSpec(desired.spec, host.spec)
  for (const field of [...ALLOCATED_FIELDS, 'ports'] as const) {
    const wanted = desired.spec[field]
    if (wanted !== undefined && !equalJson(wanted, host.spec[field])) spec[field] = wanted
  }
  return spec
}

/** Whether two Services share a cluster IP or a node port. */
export function collides(one: Service, other: Service): boolean {
  const taken = listAllocations(one.spec)
  return [...listAllocations(other.spec)].some((claim) => taken.has(claim))
}

function listAllocations({ clusterIPs, ports, healthCheckNodePort }: ServiceSpec): Set<unknown> {
  const nodePorts = ports?.map((port) => port.nodePort) ?? []
  const out = new Set<unknown>([...(clusterIPs ?? []), ...nodePorts, healthCheckNodePort])
  for (const none of ['None', '', 0, undefined]) out.delete(none)
  return out
}

/** Returns the synced fields that differ, except the ports. */
function diffSpec(desired: ServiceSpec, host: ServiceSpec): SpecPatch {
  const out: SpecPatch = {}
  for (const field of SYNCED_FIELDS) {
    if (equalJson(desired[field], host[field])) continue
    if (desired[field] === undefined && DEFAULTED_FIELDS.has(field)) continue
    const change = field === 'selector' ? diffSelector(desired[field], host[field]) : (desired[field] ?? null)
    if (change !== undefined) out[field] = change
  }
  return out
}

const hasNodePorts = (type: unknown): boolean => type === 'NodePort' || type === 'LoadBalancer'

/** Deletes the optional field at `path` and returns whether it was set. `clusterIP` is deleted with `clusterIPs`. */
function dropOptionalField(spec: Record<string, unknown>, path: string): boolean {
  // Kubernetes capitalizes the path of `LoadBalancerSourceRanges`.
  const field = (/^spec\.(\w+)/.exec(path)?.[1] ?? '').replace(/^L/, 'l')
  if (ESSENTIAL_FIELDS.has(field) || !Object.hasOwn(spec, field)) return false
  delete spec[field]
  if (field === 'clusterIPs') delete spec['clusterIP']
  return true
}

function dropNodePorts(spec: SpecPatch): boolean {
  const ports = spec.ports as ServicePort[]
  if (ports.every((port) => port.nodePort === undefined)) return false
  spec.ports = ports.map(({ nodePort: _nodePort, ...port }) => port)
  return true
}

const portKey = (port: ServicePort): string => `${port.protocol ?? 'TCP'}/${port.port}`

/** Returns the desired ports with the node ports that the host has allocated. */
function mergePorts(desired: ServicePort[] | undefined, host: ServicePort[] | undefined): ServicePort[] | undefined {
  const allocated = new Map((host ?? []).map((p) => [portKey(p), p.nodePort]))
  return desired?.map((p) => {
    const nodePort = allocated.get(portKey(p))
    return nodePort === undefined ? p : { ...p, nodePort }
  })
}

/** Returns the tenant's ports with the host's node ports, or undefined if none differs. */
function adoptNodePorts(tenant: ServicePort[] | undefined, host: ServicePort[] | undefined): ServicePort[] | undefined {
  const allocated = new Map((host ?? []).map((p) => [portKey(p), p.nodePort]))
  let changed = false
  const out = tenant?.map((p) => {
    const nodePort = allocated.get(portKey(p))
    if (nodePort === undefined || nodePort === p.nodePort) return p
    changed = true
    return { ...p, nodePort }
  })
  return changed ? out : undefined
}
