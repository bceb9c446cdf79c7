/**
 * Annotations that restrict who can reach a published object. An object that would lose one stays off the host.
 *
 * No list of keys stays complete, so keys are recognised by their words: by any word for access control under the domain of
 * an ingress controller or a cloud, and by an unambiguous one under any other domain.
 */
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import { isLegacyFormat } from '../../translate/last-applied.ts'
import type { TenantView } from '../../types.ts'
import { annotations as markKeys } from '../../identity.ts'
import { isAllowedAnnotation } from '../../policy/host-keys.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const KEYS_COST: Cost = {
  cause: 'checking metadata.annotations of the object and its backends for access control',
  fix: 'use fewer annotations or backends',
}

const anyOf = (words: string): RegExp => new RegExp(`(?:^|-)(?:${words.trim().split(/\s+/).join('|')})(?:-|$)`)

/** Matches the words of a key's domain. */
const CONTROLLER = anyOf(`
  \\w*ingress nginx haproxy traefik konghq apisix projectcontour contour getambassador pomerium zalando skipper citrix netscaler f5
  higress cilium istio gloo solo kgateway envoyproxy ngrok tailscale caddy openshift appscode tyk bunkerweb cloudflare vmware
  loadbalancer load-balancer lb elb metallb purelb kube-vip loxilb gke google oraclecloud azure aws amazonaws alibabacloud
  tencent cloud-tencent linode hetzner civo scaleway exoscale vultr yandex service-(?:beta-|alpha-)?kubernetes-io knative`)

const ALLOW_LIST_WORDS = `(?:white|allow)-?list\\w* source-ranges? (?:inbound|allowed)-(?:cidrs?|ips?|ip-ranges|source)`
/** Words that mean access control under any domain. */
const UNAMBIGUOUS = anyOf(
  `${ALLOW_LIST_WORDS} (?:black|deny|block)-?list\\w* (?:basic|forward|external)-?auth auth-(?:type|url|secret)`,
)
/** Words that mean access control to a controller. */
const RESTRICTING = anyOf(`
  auth[nz]? authentication authenticate authorization oauth2? oidc jwt saml sso ldap hmac mtls mutual csrf iap
  acls? cidrs? allowed allow-(?:rules|methods) deny block security-groups? security-list security-rule security-policy nsgs? firewall
  waf\\w* modsecurity modsec owasp app-protect middlewares? plugins? plugin-config filter predicate policies traffic-policy
  client-ca client-certs? verify-client tls-options backend-config conditions referer visibility
  internal private disable-public-network`)
const ALLOW_LIST = anyOf(ALLOW_LIST_WORDS)
/** Keys with one of those words that only tune a restriction or widen access. */
const TUNING = anyOf(`
  auth-(?:realm|signin|cache|keepalive|always-set-cookie|session-cookie|tls-error-page) jwt-(?:realm|login-url)
  limit-(?:white|allow)list rate-limit allow-global-access internal-subnet private-ipv4-addresses manage-backend
  cors-allow\\w* real-ip enable-global-auth`)

/** Keys whose value chooses between a public and an internal address. */
const NETWORK_CHOICE = anyOf('scheme type pools? network class mode')
const INTERNAL = /(?:^|[-_.])(?:internal|private|intranet|inner)(?:$|[-_.])/i
const SWITCHED_OFF = /^(?:|false|off|none|disabled)$/i
const PUBLIC_ENTRY_POINT = /^(?:web|websecure|https?)$/
/** Directives of a raw configuration snippet that cannot reject a request. */
const HARMLESS_DIRECTIVE =
  /^(?:more_(?:set|clear)_headers|add_header|proxy_(?!pass\b)\w+|client_\w+|large_client_\w+|gzip\w*|expires|rewrite|sub_filter\w*|keepalive_\w+|grpc_\w+_timeout)\s/

/** Lower-case words joined by hyphens, whichever separators the key has. */
function toWords(text: string): string {
  return text
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .replace(/[._/]/g, '-')
    .toLowerCase()
}

const splitList = (value: string): string[] => value.split(',').map((item) => item.trim())

function isHarmlessSnippet(value: string): boolean {
  // Quoted text, such as a content security policy, may contain semicolons.
  const statements = value.replace(/"[^"]*"|'[^']*'|#.*/g, ' ').split(/[;{}]/)
  return statements.every((statement) => statement.trim() === '' || HARMLESS_DIRECTIVE.test(statement.trimStart()))
}

/** Whether an object is reachable by more clients without this annotation. */
export function restrictsAccess(key: string, rawValue: string): boolean {
  const value = rawValue.trim()
  const slash = key.indexOf('/')
  // A key with neither a slash nor a dot is private to its author.
  if (SWITCHED_OFF.test(value) || (slash < 0 && !key.includes('.'))) return false
  const domain = toWords(slash < 0 ? key : key.slice(0, slash))
  const name = toWords(key.slice(slash + 1))
  if (TUNING.test(name) && !name.startsWith('conditions-')) return false
  if (ALLOW_LIST.test(name) && splitList(value).includes('0.0.0.0/0')) return false
  if (UNAMBIGUOUS.test(name)) return true
  if (!CONTROLLER.test(domain) && !/^(?:ingress|elb)-/.test(name)) return false
  // The name of an action is the tenant's own, and an Ingress that lacks the action of a backend is rejected anyway.
  if (name.startsWith('actions-')) return false
  // Hetzner's key chooses the addresses of the targets; Azure's key of the same name chooses the front end.
  if (name === 'use-private-ip' && domain.includes('hetzner')) return false
  if (/snippets?$/.test(name)) return !isHarmlessSnippet(value)
  if (/entry-?points$/.test(name)) return !splitList(value).every((entry) => PUBLIC_ENTRY_POINT.test(entry))
  if (name === 'policy' || name === 'route' || name === 'routes' || name === 'modules') return true
  return RESTRICTING.test(name) || (NETWORK_CHOICE.test(name) && INTERNAL.test(value))
}

/** With CORS switched on and its list of origins dropped, controllers allow every origin. */
function narrowsCors(key: string, annotations: StringMap, isSynced: (key: string) => boolean): boolean {
  if (!key.endsWith('/cors-allow-origin') || annotations[key]!.trim() === '*') return false
  const domain = key.slice(0, key.indexOf('/'))
  return [`${domain}/enable-cors`, `${domain}/cors-enable`].some((on) => annotations[on] === 'true' && isSynced(on))
}

const BACKEND_KEY = /ingress|nginx|haproxy|traefik|konghq|apisix|contour|ambassador|pomerium|citrix|backend-config/

/** Whether an annotation of a Service is read by ingress controllers that route to it, and not by its own load balancer. */
export const isBackendKey = (key: string): boolean => BACKEND_KEY.test(key) && !/load-?balancer/.test(key)

/** Keys that the manager lists in one message. */
const MAX_LISTED_KEYS = 10

/**
 * The annotations of an object that restrict access and that the host would not get.
 *
 * @param host the host object: an object in the legacy format keeps the annotations that it has
 */
export function findDroppedRestrictions({ rules }: TenantView, { metadata }: KubeObject, host?: KubeObject): string[] {
  const { annotations = {} } = metadata
  const kept =
    host !== undefined && isLegacyFormat(host) ? host.metadata.annotations?.[markKeys.managedAnnotations] : undefined
  const keptKeys = new Set(kept?.split(','))
  const isSynced = (key: string): boolean => isAllowedAnnotation(rules, key, metadata) || keptKeys.has(key)
  chargeWork(Object.keys(annotations).length * 100, KEYS_COST)
  return Object.keys(annotations).filter(
    (key) => !isSynced(key) && (restrictsAccess(key, annotations[key]!) || narrowsCors(key, annotations, isSynced)),
  )
}

/** The reason why an object with dropped restrictions stays off the host. @param holder the object that has the annotations */
export function describeDroppedRestrictions(keys: readonly string[], kind: string, holder = `the ${kind}`): string {
  const more = keys.length > MAX_LISTED_KEYS ? ` and ${keys.length - MAX_LISTED_KEYS} more` : ''
  return (
    `the ${kind} is not published, because the host would serve it without the access control in these annotations of ${holder}: ` +
    `${keys.slice(0, MAX_LISTED_KEYS).join(', ')}${more}; ask the host administrator to allow them (rule annotations), or remove them`
  )
}
