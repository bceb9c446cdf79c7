/** Derives the URLs of a virtual cluster from its host objects, which have the host names that patches result in. */
import type { KubeObject } from '../machinery/object.ts'
import type { IngressSpec } from '../machinery/types/kinds.ts'

export interface Published {
  readonly ingresses: readonly KubeObject[]
  /** HTTPRoutes. */
  readonly routes: readonly KubeObject[]
  /** Returns undefined if the Gateway is missing, or if the user may not read it. */
  readonly getGateway: (namespace: string, name: string) => KubeObject | undefined
}

interface RouteSpec {
  readonly hostnames?: readonly string[]
  readonly parentRefs?: readonly ParentReference[]
  readonly rules?: readonly { readonly matches?: readonly { readonly path?: { readonly value?: string } }[] }[]
}

interface ParentReference {
  readonly kind?: string
  readonly namespace?: string
  readonly name: string
  readonly sectionName?: string
  readonly port?: number
}

interface Listener {
  readonly name?: string
  readonly protocol: string
  readonly port?: number
  readonly hostname?: string
}

interface Address {
  readonly host: string
  readonly isSecure: boolean
  readonly port?: number | undefined
  readonly path: string
}

/** No wildcard. The last label starts with a letter, because a browser reads a name such as `0x7f.1` as an IP address. */
const HOST_NAME = /^([a-z0-9][-a-z0-9]*\.)*[a-z][-a-z0-9]*$/
/** Any other path is taken for a regular expression. */
const LITERAL_PATH = /^\/[-\w.~/]{0,200}$/
const ASSUMED_LISTENER: Listener = { protocol: 'HTTPS' }

/** Returns one http or https URL for each host name, sorted by that name. HTTPS and shorter paths take precedence. */
export function listUrls({ ingresses, routes, getGateway }: Published): string[] {
  const addresses = [
    ...ingresses.flatMap(listIngressAddresses),
    ...routes.flatMap((route) => listRouteAddresses(route, getGateway)),
  ]
    .filter(({ host }) => HOST_NAME.test(host))
    .toSorted(
      (a, b) =>
        a.host.localeCompare(b.host) || Number(b.isSecure) - Number(a.isSecure) || a.path.length - b.path.length,
    )
  return addresses.filter(({ host }, index) => host !== addresses[index - 1]?.host).map(formatUrl)
}

function listIngressAddresses(ingress: KubeObject): Address[] {
  const { rules = [], tls = [] }: IngressSpec = ingress['spec'] ?? {}
  const secured = new Set(tls.flatMap(({ hosts = [] }) => hosts))
  const isAllSecured = tls.some(({ hosts = [] }) => hosts.length === 0)
  return rules.map(({ host = '', http }) => ({
    host,
    isSecure: isAllSecured || secured.has(host) || secured.has(host.replace(/^[^.]*/, '*')),
    path: choosePath(http?.paths?.map(({ path }) => path) ?? []),
  }))
}

function listRouteAddresses(route: KubeObject, getGateway: Published['getGateway']): Address[] {
  const { hostnames = [], parentRefs = [], rules = [] }: RouteSpec = route['spec'] ?? {}
  const path = choosePath(rules.flatMap(({ matches = [{}] }) => matches.map((match) => match.path?.value)))
  const listeners = parentRefs.flatMap((parent) => {
    const { kind = 'Gateway', namespace = route.metadata.namespace!, name } = parent
    if (kind === 'Service') return []
    const gateway = kind === 'Gateway' ? getGateway(namespace, name) : undefined
    return gateway === undefined ? [ASSUMED_LISTENER] : selectListeners(gateway, parent)
  })
  const secureFirst = listeners.toSorted((a, b) => Number(b.protocol === 'HTTPS') - Number(a.protocol === 'HTTPS'))
  const hosts = hostnames.length > 0 ? hostnames : new Set(listeners.flatMap(({ hostname }) => hostname ?? []))
  return [...hosts].flatMap((host) => {
    const listener = secureFirst.find((one) => servesHost(one, host))
    return listener === undefined ? [] : { host, isSecure: listener.protocol === 'HTTPS', port: listener.port, path }
  })
}

function selectListeners(gateway: KubeObject, { sectionName, port }: ParentReference): Listener[] {
  const listeners: readonly Listener[] = gateway['spec']?.listeners ?? []
  return listeners.filter(
    (one) =>
      ['HTTP', 'HTTPS'].includes(one.protocol) &&
      one.name === (sectionName ?? one.name) &&
      one.port === (port ?? one.port),
  )
}

function servesHost({ hostname }: Listener, host: string): boolean {
  return hostname === undefined || hostname === host || (hostname.startsWith('*.') && host.endsWith(hostname.slice(1)))
}

function choosePath(paths: readonly (string | undefined)[]): string {
  const literal = paths.map((path = '/') => path).filter((path) => LITERAL_PATH.test(path))
  return literal.toSorted((a, b) => a.length - b.length)[0] ?? '/'
}

function formatUrl({ host, isSecure, port, path }: Address): string {
  const hasOwnPort = Number.isInteger(port) && port !== (isSecure ? 443 : 80)
  return `${isSecure ? 'https' : 'http'}://${host}${hasOwnPort ? `:${port!}` : ''}${path}`
}
