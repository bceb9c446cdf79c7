/**
 * Annotations whose values name other objects. Controllers of the host resolve such names among the host's objects, so each
 * is rewritten to the name of the tenant's own object there. An object with a name that cannot be rewritten stays off the host.
 */
import { parseJson } from '../../../machinery/codec/json.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { TenantView } from '../../types.ts'
import { isAllowedAnnotation } from '../../policy/host-keys.ts'
import { matches } from '../../policy/host-rules.ts'
import { parseServiceName, translateDnsName } from './dns-names.ts'

/** A value cannot be rewritten. The message continues a sentence that starts with the annotation. */
class UntranslatableError extends Error {}

/** Maps the names in one annotation. A name without a namespace is in that of the annotated object. */
interface Resolver {
  service(name: string): string
  dnsName(name: string): string
  /** @param reference `name` or `namespace/name` */
  data(kind: 'Secret' | 'ConfigMap', reference: string): string
  /** @param required whether the object is exposed without the named resource, which therefore has to be synced */
  custom(definition: string, name: string, required: boolean): string
  /** @param reference `namespace-name@provider` */
  traefik(resource: string, reference: string): string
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
const listOf =
  (rewrite: Rewrite): Rewrite =>
  (value, resolver) =>
    value.split(',').map((item) => (item.trim() === '' ? item : rewrite(item, resolver))).join(',') // prettier-ignore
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
    let document: unknown
    try {
      document = parseJson(value)
    } catch {
      throw new UntranslatableError('is not valid JSON: correct it')
    }
    return JSON.stringify(visit(document, '', 0))
  }
const MAX_JSON_DEPTH = 16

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
  if (REQUEST_HOST.test(name!) || name!.startsWith('[')) return value
  if (!/^[\w.-]+$/.test(name!))
    throw new UntranslatableError('has no fixed host name: write the name without variables')
  // HAProxy names a Service as svc://name:port, or with its namespace as svc://namespace/name:port.
  const isService = /^(?:svc|service):/i.test(scheme!)
  if (isService && port === '')
    throw new UntranslatableError('names a Service in another namespace: use an http:// URL')
  const hostName = isService ? resolver.service(name!) : resolver.dnsName(name!)
  return `${scheme!}${authority.slice(0, at)}${hostName}${port!}${rest!}`
}

const under = (domains: readonly string[], names: Readonly<Record<string, Rewrite>>): [string, Rewrite][] =>
  domains.flatMap((domain) =>
    Object.entries(names).map(([name, rewrite]): [string, Rewrite] => [`${domain}/${name}`, rewrite]),
  )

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
])

/** Prefix of the annotations in which the AWS Load Balancer Controller finds the action of a backend. */
export const ACTIONS_PREFIX = 'alb.ingress.kubernetes.io/actions.'
const action = json(service, 'SERVICENAME')

const findRewrite = (key: string): Rewrite | undefined => (key.startsWith(ACTIONS_PREFIX) ? action : REWRITES.get(key))

/** Rewrites the chosen annotations. Returns the new values, and a sentence for each annotation that has none. */
function rewriteAll(
  { metadata }: KubeObject,
  resolver: Resolver,
  isChosen: (key: string) => boolean,
): Omit<AnnotationReferences, 'uses'> {
  const annotations: StringMap = {}
  const problems = new Map<string, string>()
  for (const [key, value] of Object.entries(metadata.annotations ?? {})) {
    const rewrite = findRewrite(key)
    if (rewrite === undefined || value.trim() === '' || !isChosen(key)) continue
    try {
      annotations[key] = rewrite(value, resolver)
    } catch (error) {
      if (!(error instanceof UntranslatableError)) throw error
      problems.set(key, `the annotation ${key} ${error.message}`)
    }
  }
  return { annotations, problems }
}

/** The Services that an object's annotations may name, as `Service/namespace/name`, whether or not the rules allow them. */
export function listAnnotatedServices(object: KubeObject): string[] {
  const { namespace = '' } = object.metadata
  const found: string[] = []
  const collector: Resolver = {
    service(name) {
      found.push(`Service/${namespace}/${name}`)
      return name
    },
    dnsName(name) {
      const named = parseServiceName(name, namespace)
      if (named !== undefined) found.push(`Service/${named.namespace}/${named.name}`)
      return name
    },
    data: (_, reference) => reference,
    custom: (_, name) => name,
    traefik: (_, reference) => reference,
  }
  rewriteAll(object, collector, () => true)
  return found
}

export interface AnnotationReferences {
  /** The annotations that name objects, with the host's names. */
  readonly annotations: StringMap
  /** Secrets and ConfigMaps that they name: `Secret/namespace/name`. */
  readonly uses: readonly string[]
  /** By key: why an annotation cannot be rewritten. */
  readonly problems: ReadonlyMap<string, string>
}

/** Rewrites the names in those annotations of an object that the rules allow. */
export function translateAnnotationReferences(view: TenantView, object: KubeObject): AnnotationReferences {
  const { placement } = view.tenant
  const { namespace = '' } = object.metadata
  const uses: string[] = []
  let namespaces: ReadonlySet<string> | undefined
  const resolver: Resolver = {
    service: (name) => view.hostName('Service', namespace, name) ?? placement.sealedName(namespace, name, 63),
    dnsName: (name) => translateDnsName(view, name, namespace),
    data(kind, reference) {
      const [, other, name] = /^(?:([a-z0-9-]+)\/)?([a-z0-9.-]+)$/.exec(reference) ?? []
      if (name === undefined) throw new UntranslatableError(`does not name a ${kind}: write name or namespace/name`)
      uses.push(`${kind}/${other ?? namespace}/${name}`)
      const hostName = placement.sealedName(other ?? namespace, name)
      return other === undefined ? hostName : `${placement.namespace(other)}/${hostName}`
    },
    custom(definition, name, required) {
      const rule = view.rules.customResources[definition]
      if (matches(rule?.shared ?? [], name)) return name
      if (required && rule === undefined) throw notSynced(definition)
      if (!/^[a-z0-9.-]+$/.test(name)) throw new UntranslatableError('may only name objects in its own namespace')
      return placement.name(namespace, name)
    },
    traefik(resource, reference) {
      namespaces ??= new Set(view.selectNamespaces({}))
      return translateTraefikReference(view, `${resource}.traefik.io`, reference, namespace, namespaces)
    },
  }
  return { ...rewriteAll(object, resolver, (key) => isAllowedAnnotation(view.rules, key)), uses }
}

function notSynced(definition: string): UntranslatableError {
  return new UntranslatableError(
    `names an object of ${definition}, which is not synced to the host: ask the host administrator to add the kind (rule customResources)`,
  )
}

const MAX_NAMESPACE_LENGTH = 63
const TRAEFIK_PROVIDER = '@kubernetescrd'

/**
 * Traefik joins namespace and name with a hyphen. A reference that starts with one of the tenant's namespaces means the
 * tenant's object. Any other means an object of the host administrator, who allowed the annotation, but never another tenant's.
 */
function translateTraefikReference(
  view: TenantView,
  definition: string,
  reference: string,
  own: string,
  namespaces: ReadonlySet<string>,
): string {
  if (!reference.endsWith(TRAEFIK_PROVIDER)) return reference
  const { placement } = view.tenant
  const joined = reference.slice(0, -TRAEFIK_PROVIDER.length)
  const rule = view.rules.customResources[definition]
  if (matches(rule?.shared ?? [], joined)) return reference
  const prefixes = [...joined.slice(0, MAX_NAMESPACE_LENGTH + 1).matchAll(/-/g)].map(({ index }) =>
    joined.slice(0, index),
  )
  const namespace = prefixes.includes(own) ? own : prefixes.findLast((prefix) => namespaces.has(prefix))
  if (namespace === undefined) {
    if (!/^\W*tc\W|\Wx\W/.test(joined)) return reference
    throw new UntranslatableError(`names ${joined}, which is in no namespace of this virtual cluster: correct the name`)
  }
  if (rule === undefined) throw notSynced(definition)
  const name = placement.name(namespace, joined.slice(namespace.length + 1))
  return `${placement.namespace(namespace)}-${name}${TRAEFIK_PROVIDER}`
}
