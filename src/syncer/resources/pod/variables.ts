/** Sets the environment variables that a kubelet injects: the addresses of the API server and of Services. */
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView, LinkedService } from '../../types.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const VARIABLES_COST: Cost = {
  cause: 'adding the variables of Services to env, for each container and each entry of envFrom',
  fix: 'set spec.enableServiceLinks to false, or use fewer entries',
}

interface Variable {
  readonly name: string
  readonly value: string
}

/** Maximum characters of Service variables per container. More would make the pod too large for the host. */
const MAX_SERVICE_VARIABLE_CHARS = 65_536
/** The same for all containers together. No host stores a pod of this size. */
const MAX_POD_VARIABLE_CHARS = 1 << 20

/**
 * Adds variables for the tenant's API server and Services. In placement `namespaces` the host's kubelet injects the
 * Service variables, so only Services that have a different host name are added here. With its own service range
 * a tenant gets all of them from here, because the kubelet knows other addresses. Variables that the tenant set take precedence.
 *
 * @returns messages for Warning events
 */
export function setVariables(spec: PodSpec, namespace: string, view: TenantView): string[] {
  const linked = spec.enableServiceLinks !== false
  spec.enableServiceLinks =
    linked && view.tenant.placement.mode === 'namespaces' && view.tenant.serviceCidr === undefined
  const variables = buildApiVariables(view.tenant.api)
  const left: string[] = []
  // Ephemeral containers do not count, because adding one must not change the other containers.
  const count = (spec.initContainers?.length ?? 0) + (spec.containers?.length ?? 0)
  let remainingChars = Math.min(MAX_SERVICE_VARIABLE_CHARS, MAX_POD_VARIABLE_CHARS / count)
  for (const service of linked ? view.linkedServices(namespace) : []) {
    const more = remainingChars < 0 ? [] : buildServiceVariables(service)
    remainingChars -= more.reduce((sum, { name, value }) => sum + name.length + value.length, 0)
    if (remainingChars < 0) left.push(service.name)
    else variables.push(...more)
  }
  const sources = new Map<string, ReadonlySet<string>>()
  for (const list of [spec.initContainers, spec.containers, spec.ephemeralContainers]) {
    for (const container of list ?? []) {
      chargeWork(variables.length * (8 + 2 * (container.envFrom?.length ?? 0)), VARIABLES_COST)
      const own = new Set<string>((container.env ?? []).map(({ name }) => name))
      for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
        const kind = configMapRef ? 'ConfigMap' : 'Secret'
        const source = (configMapRef ?? secretRef)?.name ?? ''
        const keys = sources.get(`${kind}/${source}`) ?? new Set(view.keysOf(kind, namespace, source))
        sources.set(`${kind}/${source}`, keys)
        for (const { name } of variables)
          if (name.startsWith(prefix) && keys.has(name.slice(prefix.length))) own.add(name)
      }
      container.env = [...variables.filter(({ name }) => !own.has(name)), ...(container.env ?? [])]
    }
  }
  return left.length === 0
    ? []
    : [
        `the namespace has too many Services for environment variables; ${left.length} are omitted, such as ${left[0]}: use DNS names instead`,
      ]
}

/**
 * Returns the API server variables whose values differ from those that the host's kubelet injects (always TCP port
 * 443). Equal ones are omitted because each variable is stored in the pod and again in its managed fields. Host and
 * port, which clients read, are always set together, because a tenant Service named `kubernetes` produces the same
 * variables.
 */
function buildApiVariables({ host, port }: TenantView['tenant']['api']): Variable[] {
  const url = `tcp://${joinHostPort(host, port)}`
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
function buildServiceVariables({ name, spec }: LinkedService): Variable[] {
  const { clusterIP = '', ports = [] } = spec
  // Older hosts reject variable names that start with a digit.
  if (clusterIP === '' || clusterIP === 'None' || ports.length === 0 || /^\d/.test(name)) return []
  const head = toVariableName(name)
  const out = [
    { name: `${head}_SERVICE_HOST`, value: clusterIP },
    { name: `${head}_SERVICE_PORT`, value: String(ports[0]!.port) },
  ]
  for (const port of ports)
    if (port.name) out.push({ name: `${head}_SERVICE_PORT_${toVariableName(port.name)}`, value: String(port.port) })
  for (const [i, { port, protocol = 'TCP' }] of ports.entries()) {
    const scheme = protocol.toLowerCase()
    const url = `${scheme}://${joinHostPort(clusterIP, port)}`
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

function toVariableName(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}

function joinHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
