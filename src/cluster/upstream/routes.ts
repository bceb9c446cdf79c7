/** Decides which requests the own API server keeps when kube-apiserver serves the others. Pure. */
import { QUOTA_VIEW_NAMESPACE } from '../../apiserver/cluster-quota/contract.ts'
import type { RequestInfo } from '../../apiserver/http/request.ts'

const ISSUER_PATHS = /^\/(?:\.well-known\/openid-configuration|openid\/v1\/jwks)\/?$/
const READS: ReadonlySet<string> = new Set(['get', 'list', 'watch'])
/** The subresources that reach a pod or a node, and the one that needs the key of service accounts. */
const OWN_SUBRESOURCES: ReadonlySet<string> = new Set(['log', 'exec', 'attach', 'portforward', 'proxy', 'token'])
/** Empty and dot segments, about which two routers could disagree. */
const AMBIGUOUS_PATH = /\/\/|\/\.\.?(?:\/|$)/

export function isOwnRequest({ path, verb, resource: requested }: RequestInfo): boolean {
  if (requested === undefined) return ISSUER_PATHS.test(path)
  const { group, resource, subresource, namespace } = requested
  // Only the own server knows the tokens, and the roles of limited kubeconfigs.
  if (group === 'authentication.k8s.io') return true
  if (group === 'authorization.k8s.io') return resource === 'selfsubjectrulesreviews'
  // The etcd adapter cannot tell a tenant from the controllers that establish a mirrored CRD.
  if (group === 'apiextensions.k8s.io') return !READS.has(verb) && (subresource !== '' || AMBIGUOUS_PATH.test(path))
  if (group !== '') return false
  // The host assigns the addresses of Services.
  if (resource === 'services' && !READS.has(verb)) return true
  // kube-apiserver does not have the status of the quota view: see etcd/values.ts.
  if (resource === 'resourcequotas' && READS.has(verb) && ['', QUOTA_VIEW_NAMESPACE].includes(namespace)) return true
  return verb === 'proxy' || OWN_SUBRESOURCES.has(subresource) || AMBIGUOUS_PATH.test(path)
}
