/** The annotations whose values name other objects, and the syntax of each value. A `Resolver` supplies the new names. */
import { parseJson } from '../../../machinery/codec/json.ts'
import { parseAddress } from '../../../machinery/ip.ts'
import { isBackendKey } from './access-control.ts'

/** A value cannot be rewritten. The message continues a sentence that starts with the annotation. */
export class UntranslatableError extends Error {}

/** Maps the names in one annotation. A name without a namespace is in that of the annotated object. */
export interface Resolver {
  service(name: string): string
  dnsName(name: string): string
  /** @param reference `name` or `namespace/name` */
  data(kind: 'Secret' | 'ConfigMap', reference: string): string
  /** @param required whether the object is exposed without the named resource, which therefore has to be synced */
  custom(definition: string, name: string, required: boolean): string
  /** @param reference `namespace-name@provider` */
  traefik(resource: string, reference: string): string
  /** @param reference a NetworkAttachmentDefinition, as `name` or `namespace/name` */
  network(reference: string): string
  /** Checks a fixed address that a load balancer requests. */
  address(address: string): string
}

type Rewrite = (value: string, resolver: Resolver) => string

const secret: Rewrite = (value, resolver) => resolver.data('Secret', value.trim())
const configMap: Rewrite = (value, resolver) => resolver.data('ConfigMap', value.trim())
const service: Rewrite = (value, resolver) => resolver.service(value.trim())
const custom =
  (definition: string, required = true): Rewrite =>
  (value, resolver) =>
    resolver.custom(definition, value.trim(), required)
const traefik =
  (resource: string): Rewrite =>
  (value, resolver) =>
    resolver.traefik(resource, value.trim())
/** A pod can mount only objects of its own namespace. */
const mounted =
  (rewrite: Rewrite): Rewrite =>
  (value, resolver) => {
    if (value.includes('/')) throw new UntranslatableError('may only name objects in its own namespace')
    return rewrite(value, resolver)
  }
const listOf =
  (rewrite: Rewrite): Rewrite =>
  (value, resolver) =>
    value
      .split(',')
      .map((item) => (item.trim() === '' ? item : rewrite(item, resolver)))
      .join(',')
const rejected =
  (reason: string): Rewrite =>
  () => {
    throw new UntranslatableError(reason)
  }

/** Rewrites the strings of a JSON document. @param field in upper case, as Go ignores the case of fields; default: all strings */
const json =
  (rewrite: Rewrite, field?: string): Rewrite =>
  (value, resolver) => {
    const visit = (node: unknown, key: string, depth: number): unknown => {
      if (typeof node === 'string')
        return (field ?? key.toUpperCase()) === key.toUpperCase() ? rewrite(node, resolver) : node
      if (typeof node !== 'object' || node === null) return node
      if (depth > MAX_JSON_DEPTH) throw new UntranslatableError(`is nested more than ${MAX_JSON_DEPTH} levels deep`)
      if (Array.isArray(node)) return node.map((item) => visit(item, key, depth + 1))
      return Object.fromEntries(Object.entries(node).map(([name, item]) => [name, visit(item, name, depth + 1)]))
    }
    return JSON.stringify(visit(parseValue(value), '', 0))
  }
const MAX_JSON_DEPTH = 16

function parseValue(value: string): unknown {
  try {
    return parseJson(value)
  } catch {
    throw new UntranslatableError('is not valid JSON: correct it')
  }
}

function resolveNetwork(reference: string, resolver: Resolver): string {
  if (/^(?:[a-z0-9-]+\/)?[a-z0-9-]+$/.test(reference)) return resolver.network(reference)
  throw new UntranslatableError('does not name a network: write name or namespace/name')
}

/** Multus reads `namespace/name@interface` separated by commas, or a JSON list of objects. */
const networks: Rewrite = (value, resolver) => {
  if (!/[[{"]/.test(value))
    return listOf((item) => item.trim().replace(/^[^@]*/, (name) => resolveNetwork(name, resolver)))(value, resolver)
  const list = parseValue(value)
  if (!Array.isArray(list)) throw new UntranslatableError('is not a JSON list: correct it')
  const rewritten = list.map((item: object | null) => {
    // Go ignores the case of fields, and the last of two wins.
    const fields = Object.entries(item ?? {}) as [string, unknown][]
    const read = (field: string): unknown => fields.findLast(([key]) => key.toUpperCase() === field)?.[1]
    const parts = [read('NAMESPACE'), read('NAME')].filter((part) => typeof part === 'string' && part !== '')
    const [name, namespace] = resolveNetwork(parts.join('/'), resolver).split('/').reverse()
    const others = fields.filter(([key]) => !/^NAME(?:SPACE)?$/.test(key.toUpperCase()))
    return { ...Object.fromEntries(others), name, namespace }
  })
  return JSON.stringify(rewritten)
}

/** Addresses separated by commas, or Calico's JSON list. */
const addresses: Rewrite = (value, resolver) => value.replace(/[^\s,[\]"]+/g, (address) => resolver.address(address))

/** NGINX's lists of the form `serviceName=web rewrite=/; serviceName=api …`. */
const serviceSettings: Rewrite = (value, resolver) =>
  value.replace(/(serviceName=)([^\s;]+)/g, (_, label: string, name: string) => label + resolver.service(name))

/** Variables of NGINX that stand for the host name of the request. */
const REQUEST_HOST = /^\$(?:host|http_host|best_http_host|server_name)$/

const url: Rewrite = (value, resolver) => {
  const [, scheme, authority, rest] =
    /^([a-z][\w+.-]*:\/\/)(.*?)((?:[/?#]|\$request_uri|\$uri).*|)$/is.exec(value.trim()) ?? []
  if (authority === undefined) throw new UntranslatableError('is not a URL: start it with http:// or https://')
  const at = authority.lastIndexOf('@') + 1
  const [, name, port] = /^(.*?)(:[\w-]*|)$/s.exec(authority.slice(at))!
  if (REQUEST_HOST.test(name!)) return value
  const ipv6 = /^\[(.*:.*)\]$/.exec(name!)?.[1]
  if (ipv6 !== undefined && parseAddress(ipv6) !== undefined)
    return `${scheme!}${authority.slice(0, at)}[${resolver.dnsName(ipv6)}]${port!}${rest!}`
  if (!/^[\w.-]+$/.test(name!))
    throw new UntranslatableError('has no fixed host name: write the name without variables')
  // HAProxy names a Service as svc://name:port, or with its namespace as svc://namespace/name:port.
  const isService = /^(?:svc|service):/i.test(scheme!)
  if (isService && port === '')
    throw new UntranslatableError('names a Service in another namespace: use an http:// URL')
  const hostName = isService ? resolver.service(name!) : resolver.dnsName(name!)
  return `${scheme!}${authority.slice(0, at)}${hostName}${port!}${rest!}`
}

/** A directive of NGINX that connects to its argument. */
const PASS_DIRECTIVE = /(\b(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass["']?\s+["']?)([^\s;"']+)/g
/** The upstream in which ingress-nginx chooses among the Ingress's own endpoints. */
const OWN_UPSTREAM = /^\w+:\/\/upstream_balancer(?:$|[/$])/
/** Directives whose arguments are sent as text and never resolved. */
const HEADER_DIRECTIVE = /\b(?:proxy_set_header|grpc_set_header|add_header|more_set_headers|proxy_ssl_name)\s[^;\n]*/g

/** Raw configuration of a proxy. Only the targets of NGINX can be rewritten, so a name of a Service elsewhere is rejected. */
const snippet: Rewrite = (value, resolver) => {
  const rest = value.replace(PASS_DIRECTIVE, '').replace(HEADER_DIRECTIVE, '')
  if (/\.svc\b/i.test(rest))
    throw new UntranslatableError('names a Service where the name cannot be rewritten: use proxy_pass, or a backend')
  if (/(?:^|[\s;{}"'])server_name["']?\s/.test(rest))
    throw new UntranslatableError('sets server_name, which could take the host name of others: use a rule or an alias')
  return value.replace(PASS_DIRECTIVE, (whole, directive: string, target: string) => {
    if (OWN_UPSTREAM.test(target)) return whole
    return directive + (target.includes('://') ? url(target, resolver) : url(`x://${target}`, resolver).slice(4))
  })
}
const SNIPPET_KEY = /\/(?:.*snippets?|config-(?:backend|frontend|server)(?:-early|-late)?)$/

const under = (domains: readonly string[], names: Readonly<Record<string, Rewrite>>): [string, Rewrite][] =>
  domains.flatMap((domain) =>
    Object.entries(names).map(([name, rewrite]): [string, Rewrite] => [`${domain}/${name}`, rewrite]),
  )

const volumes = rejected('would mount objects of the host: declare the volumes in spec.volumes')

const REWRITES: ReadonlyMap<string, Rewrite> = new Map([
  ...under(['nginx.ingress.kubernetes.io', 'ingress.kubernetes.io', 'haproxy-ingress.github.io', 'higress.io'], {
    'auth-secret': secret,
    'auth-tls-secret': secret,
    'proxy-ssl-secret': secret,
    'secure-crt-secret': secret,
    'secure-verify-ca-secret': secret,
    'auth-proxy-set-headers': configMap,
    'custom-headers': configMap,
    'fastcgi-params-configmap': configMap,
    'default-backend': service,
    'auth-url': url,
    'mirror-target': url,
  }),
  ...under(['haproxy.org', 'haproxy.com'], { 'auth-secret': secret, 'server-ca': secret, 'server-crt': secret }),
  ...under(['nginx.org'], {
    'basic-auth-secret': secret,
    'ssl-services': listOf(service),
    'grpc-services': listOf(service),
    'websocket-services': listOf(service),
    rewrites: serviceSettings,
    'sticky-cookie-services': serviceSettings,
    policies: listOf(custom('policies.k8s.nginx.org')),
  }),
  ...under(['nginx.com'], { 'jwt-key': secret, 'sticky-cookie-services': serviceSettings }),
  ...under(['alb.ingress.kubernetes.io'], { 'auth-idp-oidc': json(secret, 'SECRETNAME') }),
  ...under(['traefik.ingress.kubernetes.io'], {
    'router.middlewares': listOf(traefik('middlewares')),
    'router.tls.options': traefik('tlsoptions'),
    'service.serverstransport': traefik('serverstransports'),
  }),
  ...under(['konghq.com'], {
    plugins: listOf(custom('kongplugins.configuration.konghq.com')),
    override: custom('kongingresses.configuration.konghq.com', false),
    'upstream-policy': custom('kongupstreampolicies.configuration.konghq.com', false),
    'client-cert': secret,
    'ca-certificates-secrets': listOf(secret),
    'ca-certificates-configmaps': listOf(configMap),
  }),
  ...under(['k8s.apisix.apache.org'], {
    'plugin-config-name': custom('apisixpluginconfigs.apisix.apache.org'),
    'svc-namespace': rejected('names a namespace of the host: put the Ingress in the namespace of its Services'),
  }),
  ...under(['projectcontour.io'], {
    'tls-cert-namespace': rejected('names a namespace of the host: put the Secret in the namespace of the Ingress'),
  }),
  ...under(['ingress.pomerium.io'], {
    tls_client_secret: secret,
    tls_custom_ca_secret: secret,
    tls_downstream_client_ca_secret: secret,
    kubernetes_service_account_token_secret: secret,
    set_request_headers_secret: secret,
    set_response_headers_secret: secret,
  }),
  ...under(['route.openshift.io'], { 'destination-ca-certificate-secret': secret }),
  ...under(['cloud.google.com', 'beta.cloud.google.com'], {
    'backend-config': json(custom('backendconfigs.cloud.google.com')),
  }),
  ...under(['networking.gke.io'], {
    'managed-certificates': listOf(custom('managedcertificates.networking.gke.io', false)),
    'v1beta1.FrontendConfig': custom('frontendconfigs.networking.gke.io', false),
  }),
  ...under(['service.beta.kubernetes.io'], {
    'oci-load-balancer-tls-secret': secret,
    'oci-load-balancer-tls-backendset-secret': secret,
  }),
  ...under(['cert-manager.io'], { issuer: custom('issuers.cert-manager.io', false) }),
  ...under(['metallb.io', 'metallb.universe.tf', 'projectcalico.org'], { loadBalancerIPs: addresses }),
  ...under(['kube-vip.io'], { loadbalancerIPs: addresses }),
  ...under(['lbipam.cilium.io'], { ips: addresses }),
  // Annotations of pods.
  ...under(['k8s.v1.cni.cncf.io'], { networks }),
  ...under(['v1.multus-cni.io'], { 'default-network': networks }),
  ...under(['vault.hashicorp.com'], {
    'tls-secret': mounted(secret),
    'agent-extra-secret': mounted(secret),
    'agent-configmap': mounted(configMap),
  }),
  ...under(['sidecar.istio.io'], { bootstrapOverride: mounted(configMap), userVolume: volumes }),
  ...under(['consul.hashicorp.com'], { 'consul-sidecar-user-volume': volumes }),
])

/** Prefix of the annotations in which the AWS Load Balancer Controller finds the action of a backend. */
export const ACTIONS_PREFIX = 'alb.ingress.kubernetes.io/actions.'
const action = json(service, 'SERVICENAME')

export function findRewrite(key: string): Rewrite | undefined {
  if (key.startsWith(ACTIONS_PREFIX)) return action
  return REWRITES.get(key) ?? (SNIPPET_KEY.test(key) && isBackendKey(key) ? snippet : undefined)
}
