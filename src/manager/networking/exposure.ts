/** Applies `spec.expose`: creates the load balancer, node port, Ingress or TLSRoute, and returns the external endpoint. */
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { CONTROL_PLANE_ROLE_LABEL, type Owner } from '../../syncer/host/control-plane-services.ts'
import { CLUSTER_ANNOTATION } from './host-service-identity.ts'
import type { ControlPlaneService } from './host-services.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { formatEndpoint, type ProxySpec } from '../api/expose-proxy.ts'
import type { Reason } from '../api/reasons.ts'
import { parseJson } from '../../machinery/codec/json.ts'

export type Expose = NonNullable<VirtualClusterSpec['expose']>
type LoadBalancer = NonNullable<Expose['loadBalancer']>

export interface Exposure {
  /** Such as `https://team-a.example:443`. Undefined while there is no address. */
  readonly endpoint?: string
  /** The names that the serving certificate must cover. */
  readonly names: readonly string[]
  /** Set if TLS terminates at `endpoint`. */
  readonly proxy?: ProxySpec
  /** A second Service that needs the API server's endpoints. @default none */
  readonly service?: string
  /** `Reachable` means that an address exists; exposure-monitor.ts checks that it works. */
  readonly reason: Reason<'Exposed'>
  /** The message of the condition Exposed. */
  readonly message: string
}

/** A VirtualCluster, as its objects on the host refer to it. */
export interface ExposedCluster extends Owner {
  readonly uid: string
}

/** Records on the Service which exposure was last applied, so that an unchanged spec needs no requests. */
const EXPOSED_ANNOTATION = 'tenantry.dev/exposed'
const FIELD_MANAGER = 'tenantry-expose'
const GATEWAY = 'gateway.networking.k8s.io'
const HTTPS = { name: 'https', protocol: 'TCP', port: 443 } as const
/** Part of {@link EXPOSED_ANNOTATION}. Raising it updates the Ingresses that earlier versions wrote. */
const INGRESS_REVISION = 2

/** `spec.expose` is contradictory, or the host rejects it. */
export class ExposeError extends Error {}

/** Creates and deletes the objects that route to the API server's host Service. Returns undefined without `spec.expose`. */
export async function expose(
  host: Client,
  owner: ExposedCluster,
  { name, service }: ControlPlaneService,
  requested: Expose | undefined,
): Promise<Exposure | undefined> {
  const method = getExposeMethod(requested)
  const before = service.metadata.annotations?.[EXPOSED_ANNOTATION]
  const proxy = requested?.proxy
  const revision = method === 'ingress' ? ` ${INGRESS_REVISION}${proxy === undefined ? '' : ' proxy'}` : ''
  const text = method === undefined ? undefined : `${method} ${JSON.stringify(requested![method])}${revision}`
  const balancerName = `${name}-lb`
  const balancer =
    requested?.loadBalancer !== undefined && needsOwnService(requested.loadBalancer)
      ? await ensureLoadBalancer(host, owner, balancerName, requested.loadBalancer, before !== text)
      : undefined
  let now = service
  if (before !== text) {
    if (balancer === undefined && before?.startsWith('loadBalancer ') === true)
      await deleteLoadBalancer(host, owner, balancerName)
    for (const other of ['ingress', 'gateway'] as const)
      if (method !== other && before?.startsWith(`${other} `) === true) await deleteRoute(host, owner, other, name)
    if (method === 'ingress') await applyIngress(host, owner, name, requested!.ingress!, proxy !== undefined)
    if (method === 'gateway') await applyRoute(host, owner, name, requested!.gateway!)
    // The Service is updated last, so that an interrupted change is applied again.
    now = await applyService(host, service, requested, text)
  }
  if (requested === undefined) return undefined
  const reached = await findExternalAddress(host, balancer ?? now, requested)
  const second = balancer && { service: balancerName }
  const names = [...(requested.names ?? []), ...(reached === undefined ? [] : [reached.host])]
  if (reached === undefined) {
    return method === undefined
      ? {
          names,
          reason: 'NamesOnly',
          message: 'spec.expose only adds names to the certificate; the API server is not exposed',
        }
      : { names, ...second, reason: 'Waiting', message: describeWaiting(requested) }
  }
  const endpoint = formatEndpoint(reached.host, reached.port)
  const message = `the API server is exposed at ${endpoint}`
  return { endpoint, names, ...second, ...(proxy && { proxy }), reason: 'Reachable', message }
}

function describeWaiting({ loadBalancer }: Expose): string {
  if (loadBalancer === undefined) return 'no ready node of the host has an address; set spec.expose.nodePort.host'
  return (
    "the host has not assigned the load balancer an address yet. If load balancers use the nodes' ports, as on k3s, " +
    `and port ${loadBalancer.port ?? HTTPS.port} is taken, set spec.expose.loadBalancer.port to a free one`
  )
}

type ExposeMethod = 'loadBalancer' | 'nodePort' | 'ingress' | 'gateway'

function getExposeMethod(requested: Expose | undefined): ExposeMethod | undefined {
  const methods = (['loadBalancer', 'nodePort', 'ingress', 'gateway'] as const).filter(
    (method) => requested?.[method] !== undefined,
  )
  if (methods.length > 1)
    throw new ExposeError(`spec.expose: ${methods.join(' and ')} are mutually exclusive; set only one`)
  return methods[0]
}

/** Applies the type and settings that `spec.expose` asks for to the Service that pods use. */
async function applyService(
  host: Client,
  service: KubeObject,
  { loadBalancer, nodePort }: Expose = {},
  text: string | undefined,
): Promise<KubeObject> {
  const { name, namespace } = service.metadata as { name: string; namespace: string }
  const metadata = { name, namespace, annotations: { ...(text !== undefined && { [EXPOSED_ANNOTATION]: text }) } }
  if (loadBalancer === undefined || needsOwnService(loadBalancer)) {
    const port = { ...HTTPS, ...(nodePort?.port && { nodePort: nodePort.port }) }
    const spec = { type: nodePort === undefined ? 'ClusterIP' : 'NodePort', ports: [port] }
    return apply(host, resources.services, { apiVersion: 'v1', kind: 'Service', metadata, spec })
  }
  const desired = buildLoadBalancer(metadata, loadBalancer)
  // The class of an existing load balancer is immutable.
  const loadBalancerClass =
    loadBalancer.class ??
    (service['spec'].type === 'LoadBalancer'
      ? (service['spec'].loadBalancerClass as string | undefined)
      : await findDefaultClass(host, desired))
  if (loadBalancerClass !== undefined) desired['spec'].loadBalancerClass = loadBalancerClass
  return apply(host, resources.services, desired)
}

function buildLoadBalancer(metadata: KubeObject['metadata'], requested: LoadBalancer): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, annotations: { ...requested.annotations, ...metadata.annotations } },
    spec: {
      type: 'LoadBalancer',
      ...(requested.class !== undefined && { loadBalancerClass: requested.class }),
      ...(requested.sourceRanges !== undefined && { loadBalancerSourceRanges: requested.sourceRanges }),
      ports: [{ ...HTTPS, port: requested.port ?? HTTPS.port }],
    },
  }
}

/**
 * Returns the class that the host's admission gives a new load balancer. The AWS Load Balancer Controller claims Services only
 * when they are created, and this Service exists already: its cluster IP must not change when a cluster is exposed.
 */
async function findDefaultClass(host: Client, desired: KubeObject): Promise<string | undefined> {
  const { name, namespace, ...metadata } = desired.metadata
  const trial = { ...desired, metadata: { ...metadata, generateName: `${name!}-` } }
  try {
    const admitted = await host.create(resources.services, trial, { namespace: namespace!, dryRun: true })
    return admitted['spec'].loadBalancerClass as string | undefined
  } catch (error) {
    // The real write reports what the host has against the Service.
    if (isReason(error, 'Invalid') || isReason(error, 'Forbidden') || isReason(error, 'BadRequest')) return undefined
    throw error
  }
}

/** Pods need port 443 on their Service, and a load balancer listens on every port of a Service. */
const needsOwnService = ({ port = HTTPS.port }: LoadBalancer): boolean => port !== HTTPS.port

/** Applies the separate Service of a load balancer if it is missing or `changed` is set. */
async function ensureLoadBalancer(
  host: Client,
  owner: ExposedCluster,
  name: string,
  requested: LoadBalancer,
  changed: boolean,
): Promise<KubeObject> {
  const existing = await getOwnedOrThrow(host, resources.services, owner, name)
  if (existing !== undefined && !changed) return existing
  const { namespace } = owner
  const annotations = { [CLUSTER_ANNOTATION]: `${namespace}/${owner.name}` }
  // With this label, ControlPlaneServices watches the Service and deletes it with the virtual cluster.
  const desired = buildLoadBalancer(
    { name, namespace, annotations, labels: { [CONTROL_PLANE_ROLE_LABEL]: 'api' } },
    requested,
  )
  desired['spec'].ipFamilyPolicy = 'PreferDualStack'
  return apply(host, resources.services, desired)
}

async function deleteLoadBalancer(host: Client, owner: ExposedCluster, name: string): Promise<void> {
  await deleteOwned(host, resources.services, owner, name)
  for (const family of ['ipv4', 'ipv6']) await deleteOwned(host, resources.endpointslices, owner, `${name}-${family}`)
}

async function apply(host: Client, resource: Resource, body: KubeObject): Promise<KubeObject> {
  const { name, namespace } = body.metadata
  const where = { namespace: namespace!, fieldManager: FIELD_MANAGER }
  try {
    return await host.patch(resource, name!, { type: 'apply', body, force: true }, where)
  } catch (error) {
    if ((['BadRequest', 'Invalid', 'Forbidden', 'NotFound'] as const).some((reason) => isReason(error, reason)))
      throw new ExposeError(`spec.expose: ${(error as Error).message}`)
    throw error
  }
}

function buildOwnedMetadata(
  { uid, namespace, name }: ExposedCluster,
  own: string,
  annotations: StringMap = {},
): KubeObject['metadata'] {
  const reference = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', name, uid }
  return {
    name: own,
    namespace,
    annotations: { ...annotations, [CLUSTER_ANNOTATION]: `${namespace}/${name}` },
    ownerReferences: [reference],
  }
}

/** Each ingress controller enables TLS passthrough by its own annotation, and ignores the others. */
const PASSTHROUGH: StringMap = {
  'nginx.ingress.kubernetes.io/ssl-passthrough': 'true',
  'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS',
  'haproxy.org/ssl-passthrough': 'true',
  'ingress.kubernetes.io/ssl-passthrough': 'true',
  'route.openshift.io/termination': 'passthrough',
}

/** The controller terminates TLS and connects with HTTPS. The defaults of ingress-nginx would end quiet watches and reject large objects. */
const TERMINATION: StringMap = {
  'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS',
  'nginx.ingress.kubernetes.io/proxy-body-size': '0',
  'nginx.ingress.kubernetes.io/proxy-read-timeout': '3600',
  'nginx.ingress.kubernetes.io/proxy-send-timeout': '3600',
  'haproxy.org/server-ssl': 'true',
  'alb.ingress.kubernetes.io/backend-protocol': 'HTTPS',
  'route.openshift.io/termination': 'reencrypt',
}

async function applyIngress(
  host: Client,
  owner: ExposedCluster,
  name: string,
  { host: hostname, class: className, annotations, tlsSecret }: NonNullable<Expose['ingress']>,
  terminatesTls: boolean,
): Promise<void> {
  const backend = { service: { name, port: { name: 'https' } } }
  await getOwnedOrThrow(host, resources.ingresses, owner, name)
  // OpenShift creates no passthrough Route from a rule with a path, or from a TLS entry that names a host but no Secret.
  const isOpenShift = (await ignoreNotFound(host.raw('GET', '/apis/route.openshift.io'))) !== undefined
  const path = isOpenShift ? { pathType: 'ImplementationSpecific' } : { path: '/', pathType: 'Prefix' }
  await apply(host, resources.ingresses, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: buildOwnedMetadata(owner, name, { ...(terminatesTls ? TERMINATION : PASSTHROUGH), ...annotations }),
    spec: {
      ...(className !== undefined && { ingressClassName: className }),
      rules: [{ host: hostname, http: { paths: [{ ...path, backend }] } }],
      ...(!isOpenShift && { tls: [{ hosts: [hostname] }] }),
      ...(tlsSecret !== undefined && { tls: [{ hosts: [hostname], secretName: tlsSecret }] }),
    },
  })
}

async function applyRoute(
  host: Client,
  owner: ExposedCluster,
  name: string,
  gateway: NonNullable<Expose['gateway']>,
): Promise<void> {
  const resource = await discoverTlsRoutes(host)
  if (resource === undefined)
    throw new ExposeError('spec.expose.gateway: the host has no TLSRoute; install it with the Gateway API')
  await getOwnedOrThrow(host, resource, owner, name)
  await apply(host, resource, {
    apiVersion: `${GATEWAY}/${resource.version}`,
    kind: 'TLSRoute',
    metadata: buildOwnedMetadata(owner, name),
    spec: {
      parentRefs: [
        {
          name: gateway.name,
          ...(gateway.namespace !== undefined && { namespace: gateway.namespace }),
          ...(gateway.section !== undefined && { sectionName: gateway.section }),
        },
      ],
      hostnames: [gateway.host],
      rules: [{ backendRefs: [{ name, port: 443 }] }],
    },
  })
}

/** Returns the newest version of TLSRoute that the host serves. */
async function discoverTlsRoutes(host: Client): Promise<Resource | undefined> {
  try {
    const group = parseJson(await host.raw('GET', `/apis/${GATEWAY}`)) as { versions: { version: string }[] }
    for (const { version } of group.versions) {
      const list = parseJson(await host.raw('GET', `/apis/${GATEWAY}/${version}`)) as { resources: { name: string }[] }
      if (list.resources.some((one) => one.name === 'tlsroutes'))
        return { group: GATEWAY, version, resource: 'tlsroutes', kind: 'TLSRoute', namespaced: true }
    }
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error
  }
  return undefined
}

/** Returns the virtual cluster's object of this name, if it exists. @throws ExposeError if another object has the name */
async function getOwnedOrThrow(
  host: Client,
  resource: Resource,
  owner: ExposedCluster,
  name: string,
): Promise<KubeObject | undefined> {
  const existing = await find(host, resource, owner, name)
  if (existing !== undefined && !belongsTo(existing, owner))
    throw new ExposeError(`spec.expose: the ${resource.kind} ${owner.namespace}/${name} is not this virtual cluster's`)
  return existing
}

async function deleteRoute(
  host: Client,
  owner: ExposedCluster,
  method: 'ingress' | 'gateway',
  name: string,
): Promise<void> {
  const resource = method === 'ingress' ? resources.ingresses : await discoverTlsRoutes(host)
  if (resource !== undefined) await deleteOwned(host, resource, owner, name)
}

async function deleteOwned(host: Client, resource: Resource, owner: ExposedCluster, name: string): Promise<void> {
  const existing = await find(host, resource, owner, name)
  if (existing === undefined || !belongsTo(existing, owner)) return
  await host.delete(resource, name, { namespace: owner.namespace, preconditions: { uid: existing.metadata.uid! } })
}

async function find(
  host: Client,
  resource: Resource,
  { namespace }: Owner,
  name: string,
): Promise<KubeObject | undefined> {
  return ignoreNotFound(host.get(resource, name, { namespace }))
}

function belongsTo({ metadata }: KubeObject, { namespace, name }: Owner): boolean {
  return metadata.annotations?.[CLUSTER_ANNOTATION] === `${namespace}/${name}`
}

interface Address {
  readonly host: string
  readonly port: number
}

async function findExternalAddress(host: Client, service: KubeObject, requested: Expose): Promise<Address | undefined> {
  const { loadBalancer, nodePort, ingress, gateway, proxy } = requested
  if (proxy?.host !== undefined) return { host: proxy.host, port: proxy.port ?? 443 }
  if (ingress !== undefined) return { host: ingress.host, port: ingress.port ?? 443 }
  if (gateway !== undefined) return { host: gateway.host, port: gateway.port ?? 443 }
  if (loadBalancer !== undefined) {
    const [first] = (service['status']?.loadBalancer?.ingress ?? []) as { ip?: string; hostname?: string }[]
    const found = loadBalancer.host ?? first?.hostname ?? first?.ip
    return first === undefined || found === undefined
      ? undefined
      : { host: found, port: loadBalancer.port ?? HTTPS.port }
  }
  if (nodePort === undefined) return undefined
  const port = service['spec'].ports[0].nodePort as number
  const found = nodePort.host ?? (await findNodeAddress(host))
  return found === undefined ? undefined : { host: found, port }
}

/** Returns the address of a ready node, preferably an external one. */
async function findNodeAddress(host: Client): Promise<string | undefined> {
  const { items } = await host.list(resources.nodes, { limit: 100 })
  const ready = items.filter((node) =>
    (node['status']?.conditions ?? []).some((c: KubeObject) => c['type'] === 'Ready' && c['status'] === 'True'),
  )
  const addresses = ready.flatMap((node) => (node['status'].addresses ?? []) as { type: string; address: string }[])
  return ['ExternalIP', 'InternalIP']
    .map((type) => addresses.find((one) => one.type === type)?.address)
    .find((found) => found !== undefined)
}
