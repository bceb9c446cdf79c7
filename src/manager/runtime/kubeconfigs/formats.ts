/** Builds the Secrets of `spec.kubeconfigSecrets`. */
import type { Connection } from '../../../client/connection.ts'
import { formatKubeconfig, parseKubeconfig } from '../../../client/kubeconfig.ts'
import { hostOf } from '../../../client/url-host.ts'
import { issueGrantToken, type TokenGrant } from '../../../cluster/authentication/kubeconfig-tokens.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import { matchGlob } from '../../../machinery/glob.ts'
import { isDns1123Label, isDns1123Subdomain } from '../../../machinery/names.ts'
import type { StringMap } from '../../../machinery/object.ts'
import type { Owner } from '../../../syncer/host/control-plane-services.ts'
import type { HostRules } from '../../../syncer/policy/host-rules.ts'
import { InvalidFieldError } from '../../api/errors.ts'
import type { ProxySpec } from '../../api/expose-proxy.ts'
import type { KubeconfigSecretSpec } from '../../api/kubeconfig-secrets.ts'
import { KUBECONFIG_KEY } from '../../api/virtual-cluster.ts'
import { connectThroughProxy } from './proxy.ts'

export interface ExportedSecret {
  readonly namespace: string
  readonly name: string
  readonly labels: StringMap
  readonly annotations: StringMap
  /** In base64. */
  readonly data: StringMap
}

export interface KubeconfigSource {
  readonly kubeconfig: string
  /** `status.endpoint` */
  readonly endpoint: string
  /** The address for pods of the host. */
  readonly internal: string
  /** Set if TLS terminates at `endpoint`. */
  readonly proxy: ProxySpec | undefined
  readonly now: number
}

const FORMAT_LABELS = {
  kubeconfig: {},
  // Flux then reconciles as soon as the Secret changes.
  flux: { 'reconcile.fluxcd.io/watch': 'Enabled' },
  argocd: { 'argocd.argoproj.io/secret-type': 'cluster' },
}

/** Replaces `{name}` and `{namespace}` in all strings of a JSON value. */
export function expandNames<T>(value: T, { name, namespace }: Owner): T {
  return parseJson(JSON.stringify(value).replaceAll('{name}', name).replaceAll('{namespace}', namespace)) as T
}

/** Returns the entries with their names expanded and their namespace set. @throws InvalidSpecError */
export function resolveKubeconfigSecrets(
  given: readonly KubeconfigSecretSpec[] | undefined,
  owner: Owner,
): (KubeconfigSecretSpec & Owner)[] {
  if (given === undefined) return []
  const entries = expandNames(given, owner).map((entry) => ({ namespace: owner.namespace, ...entry }))
  for (const [index, entry] of entries.entries()) {
    const isRepeated =
      entries.findIndex(({ name, namespace }) => name === entry.name && namespace === entry.namespace) < index
    const problem = isRepeated ? 'name: an earlier entry has this name and namespace; rename one' : findProblem(entry)
    if (problem !== undefined)
      throw new InvalidFieldError(`kubeconfigSecrets[${index}]`, (field) => `${field}.${problem}`)
  }
  return entries
}

/**
 * In a shared namespace, the name NAME.NAMESPACE belongs to the clusters of NAMESPACE. Returns the other namespace that
 * the cluster's name puts in that place, as `shop.other` does for `{name}`.
 */
export function findImitatedNamespace(template: string, entry: Owner, owner: Owner): string | undefined {
  if (entry.namespace === owner.namespace || !entry.name.includes('.')) return undefined
  const suffix = entry.name.split('.').at(-1)!
  return suffix !== owner.namespace && template.split('.').at(-1)!.includes('{name}') ? suffix : undefined
}

function findProblem(entry: KubeconfigSecretSpec): string | undefined {
  const { name, format, key, server, labels, annotations, clusterRole, serviceAccount } = entry
  if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(name))
    return 'name: write a DNS name; the variables are {name} and {namespace}'
  if (format === 'argocd' && key !== undefined) return 'key: Argo CD defines the keys of its Secret; remove it'
  if (server !== undefined && !/^[-.:a-z0-9]+$/.test(readHost(server)))
    return 'server: write a URL such as https://a.example:6443'
  if (clusterRole !== undefined && /[/%]/.test(clusterRole))
    return 'clusterRole: write the name of a ClusterRole, without / and %'
  const account = serviceAccount === undefined ? undefined : parseAccount(serviceAccount)
  if (account && [...isDns1123Label(account.namespace), ...isDns1123Subdomain(account.name)].length > 0)
    return 'serviceAccount: write NAMESPACE/NAME, or the name of a ServiceAccount in kube-system'
  // The syncer and the manager recognise their own objects by such keys.
  for (const [field, map = {}] of Object.entries({ labels, annotations }))
    if (Object.keys(map).some((one) => /(^|\.)tenantry\.dev\//.test(one)))
      return `${field}: keys of tenantry.dev are reserved; remove them`
  return undefined
}

function parseAccount(text: string): Owner {
  const slash = text.indexOf('/')
  return { namespace: slash < 0 ? 'kube-system' : text.slice(0, slash), name: text.slice(slash + 1) }
}

/** Returns undefined for an entry with the administrator's credentials. */
function toGrant({
  namespace,
  name,
  clusterRole,
  serviceAccount,
}: KubeconfigSecretSpec & Owner): TokenGrant | undefined {
  if ((clusterRole ?? serviceAccount) === undefined) return undefined
  const account = serviceAccount === undefined ? undefined : parseAccount(serviceAccount)
  return { secret: `${namespace}/${name}`, serviceAccount: account, clusterRole }
}

export function isNamespaceAllowed({ namespace }: Owner, owner: Owner, { kubeconfigNamespaces }: HostRules): boolean {
  return (
    namespace === owner.namespace ||
    expandNames(kubeconfigNamespaces, owner).some((pattern) => matchGlob(pattern, namespace))
  )
}

/** A Secret that the rules no longer allow is deleted, and its token is revoked with it. */
export function listTokenGrants(
  given: readonly KubeconfigSecretSpec[] | undefined,
  owner: Owner,
  rules: HostRules,
): TokenGrant[] | undefined {
  if (given === undefined) return undefined
  const allowed = resolveKubeconfigSecrets(given, owner).filter((entry) => isNamespaceAllowed(entry, owner, rules))
  return allowed.flatMap((entry) => toGrant(entry) ?? [])
}

const readHost = (server: string): string => hostOf(URL.parse(server) ?? { hostname: '' })

/** Returns the names that the serving certificate needs for the entries. */
export function listServerNames(given: readonly KubeconfigSecretSpec[] | undefined, owner: Owner): string[] {
  return resolveKubeconfigSecrets(given, owner).flatMap(({ server }) =>
    server === undefined ? [] : [readHost(server)],
  )
}

const encode = (text: string): string => Buffer.from(text).toString('base64')

function buildConnection(server: string, grant: TokenGrant | undefined, source: KubeconfigSource): Connection {
  const { endpoint, proxy, now } = source
  const admin = { ...parseKubeconfig(source.kubeconfig), server }
  const isProxied = proxy !== undefined && new URL(server).origin === new URL(endpoint).origin
  const connection = isProxied ? connectThroughProxy(admin, server, proxy) : admin
  if (grant === undefined) return connection
  const { ca } = connection
  return { server, ...(ca !== undefined && { ca }), token: issueGrantToken(admin.clientKey!, grant, now) }
}

function formatArgoConfig({ ca, clientCertificate, clientKey, token }: Connection): string {
  const [caData, certData, keyData] = [ca, clientCertificate, clientKey].map((pem) => pem && encode(pem))
  return JSON.stringify({ bearerToken: token, tlsClientConfig: { caData, certData, keyData } })
}

export function buildSecret(
  entry: KubeconfigSecretSpec & Owner,
  owner: Owner,
  source: KubeconfigSource,
): ExportedSecret {
  const { namespace, name, format = 'kubeconfig', annotations = {}, context } = entry
  const {
    server = format === 'kubeconfig' ? source.endpoint : source.internal,
    key = format === 'flux' ? 'value' : KUBECONFIG_KEY,
  } = entry
  const connection = buildConnection(server, toGrant(entry), source)
  const data =
    format === 'argocd'
      ? {
          name: encode(context ?? `${owner.name}.${owner.namespace}`),
          server: encode(server),
          config: encode(formatArgoConfig(connection)),
        }
      : { [key]: encode(formatKubeconfig(context ?? owner.name, connection)) }
  return { namespace, name, labels: { ...entry.labels, ...FORMAT_LABELS[format] }, annotations, data }
}
