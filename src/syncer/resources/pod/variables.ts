/** Environment variables that a kubelet gives to containers: addresses of the API server and of Services. */
import type { PodSpec, ServicePort, ServiceSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'

interface Variable {
  readonly name: string
  readonly value: string
}

/** A Service whose variables a kubelet of the host would not give, or give wrongly. */
export interface LinkedService {
  readonly name: string
  readonly spec: Omit<ServiceSpec, 'ports'> & { readonly ports?: readonly Omit<ServicePort, 'targetPort'>[] }
}

/** Characters that variables of Services may take in each container: with more of them the pod gets too large for the host. */
const MAX_LINKS = 65_536

/**
 * Containers find the tenant's API server, and its Services by their names there. In namespaces of its own the host's kubelet
 * says where Services are; those that have another name on the host are written into the pod. What the tenant has set wins.
 *
 * @returns sentences for events
 */
export function setVariables(spec: PodSpec, namespace: string, view: TenantView): string[] {
  const linked = spec.enableServiceLinks !== false
  spec.enableServiceLinks = linked && view.tenant.placement.mode === 'namespaces'
  const variables = apiVariables(view.tenant.api)
  const left: string[] = []
  let room = MAX_LINKS
  for (const service of linked ? view.linkedServices(namespace) : []) {
    const more = serviceVariables(service)
    room -= more.reduce((sum, { name, value }) => sum + name.length + value.length, 0)
    if (room < 0) left.push(service.name)
    else variables.push(...more)
  }
  for (const list of [spec.initContainers, spec.containers, spec.ephemeralContainers]) {
    for (const container of list ?? []) {
      const own = new Set<string>((container.env ?? []).map(({ name }) => name))
      for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
        const keys = configMapRef
          ? view.keysOf('ConfigMap', namespace, configMapRef.name!)
          : view.keysOf('Secret', namespace, secretRef?.name ?? '')
        for (const key of keys) own.add(`${prefix}${key}`)
      }
      container.env = [...variables.filter(({ name }) => !own.has(name)), ...(container.env ?? [])]
    }
  }
  return left.length === 0
    ? []
    : [`there are too many Services for variables of all; without are ${left.length}, such as ${left[0]}: use names`]
}

/**
 * What a kubelet sets for the host's, in any pod, and is otherwise here: the host's has port 443, over TCP, on all clusters. Each
 * variable is in the pod for as long as it lives, and once more in its managed fields. Address and port, which programs read, are
 * said together: a Service of the tenant's that is called `kubernetes` has such variables, too.
 */
function apiVariables({ host, port }: TenantView['tenant']['api']): Variable[] {
  const url = `tcp://${authority(host, port)}`
  const all = [
    { name: 'KUBERNETES_SERVICE_HOST', value: host },
    { name: 'KUBERNETES_SERVICE_PORT', value: String(port) },
    { name: 'KUBERNETES_SERVICE_PORT_HTTPS', value: String(port) },
    { name: 'KUBERNETES_PORT', value: url },
    { name: 'KUBERNETES_PORT_443_TCP', value: url },
    { name: 'KUBERNETES_PORT_443_TCP_PROTO', value: 'tcp' },
    { name: 'KUBERNETES_PORT_443_TCP_PORT', value: String(port) },
    { name: 'KUBERNETES_PORT_443_TCP_ADDR', value: host },
  ]
  return all.filter(({ name, value }) => name === 'KUBERNETES_SERVICE_PORT' || (value !== '443' && value !== 'tcp'))
}

/** https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables */
function serviceVariables({ name, spec }: LinkedService): Variable[] {
  const { clusterIP = '', ports = [] } = spec
  // Older hosts take no variable that begins with a digit.
  if (clusterIP === '' || clusterIP === 'None' || ports.length === 0 || /^\d/.test(name)) return []
  const head = upper(name)
  const out = [
    { name: `${head}_SERVICE_HOST`, value: clusterIP },
    { name: `${head}_SERVICE_PORT`, value: String(ports[0]!.port) },
  ]
  for (const port of ports)
    if (port.name) out.push({ name: `${head}_SERVICE_PORT_${upper(port.name)}`, value: String(port.port) })
  for (const [i, { port, protocol = 'TCP' }] of ports.entries()) {
    const scheme = protocol.toLowerCase()
    const url = `${scheme}://${authority(clusterIP, port)}`
    if (i === 0) out.push({ name: `${head}_PORT`, value: url })
    const one = `${head}_PORT_${port}_${protocol}`
    out.push(
      { name: one, value: url },
      { name: `${one}_PROTO`, value: scheme },
      { name: `${one}_PORT`, value: String(port) },
      { name: `${one}_ADDR`, value: clusterIP },
    )
  }
  return out
}

function upper(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}

function authority(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
