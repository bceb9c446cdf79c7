/**
 * Syncs ServiceAccounts under the rule `workloadIdentity`: those that pods use, and those with an annotation of the rule.
 *
 * The host account has no permissions, no Secrets and no mounted token. The cloud's webhook or agent on the host reads its name
 * and annotations, and provides the credentials. Only a token for that cloud's audience ever reaches a pod.
 */
import { hash } from 'node:crypto'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { DOMAIN } from '../identity.ts'
import { matchGlob } from '../../machinery/glob.ts'
import type { Descriptor, Tenant, TenantView } from '../types.ts'

/** On the tenant's account: `namespace/name` of the host account, which the cloud's trust policy must name. */
const HOST_ACCOUNT_ANNOTATION = `${DOMAIN}/host-account`

/** The annotations by which the clouds' webhooks and agents are configured. */
const CLOUD_ANNOTATION =
  /^(?:eks\.amazonaws\.com|iam\.gke\.io|azure\.workload\.identity|pod-identity\.alibabacloud\.com)\//

/** CNI plug-ins and service meshes put the name into label values. */
const MAX_NAME_LENGTH = 63
/** Enough that no tenant can find a name of its own that maps to another tenant's host account. */
const HASH_DIGITS = 16

/**
 * Returns the name of a host account. Unlike other sealed names it does not depend on the state id, so that a cloud's trust
 * policy can be written before the virtual cluster exists, and outlives it. Such policies name it, so it must never change.
 */
export function getHostAccountName(
  cluster: Pick<Tenant, 'namespace' | 'name'>,
  namespace: string,
  name: string,
): string {
  const suffix = hash('sha256', `${cluster.namespace}/${cluster.name}/${namespace}/${name}`, 'hex').slice(
    0,
    HASH_DIGITS,
  )
  const readable = `${name}-x-${namespace}-x-${cluster.name}`.slice(0, MAX_NAME_LENGTH - HASH_DIGITS - 1)
  return `${readable.replace(/[.-]+$/, '')}-${suffix}`
}

/** Returns the annotations of the host account, and a warning for each one that has no effect. */
export function translateAccountAnnotations(
  { metadata }: KubeObject,
  { tenant, rules }: Pick<TenantView, 'tenant' | 'rules'>,
): { readonly annotations: StringMap; readonly warnings: readonly string[] } {
  const allowed = rules.workloadIdentity?.annotations ?? {}
  const annotations = Object.create(null) as StringMap
  const [unlisted, warnings]: [string[], string[]] = [[], []]
  const describe = (key: string) => `the annotation ${key} of ServiceAccount ${metadata.name!} has no effect`
  for (const [key, value] of Object.entries(metadata.annotations ?? {})) {
    if (!Object.hasOwn(allowed, key)) {
      if (CLOUD_ANNOTATION.test(key)) unlisted.push(key)
      continue
    }
    const patterns = allowed[key]!.map((one) =>
      one.replaceAll('{name}', tenant.name).replaceAll('{namespace}', tenant.namespace),
    )
    if (patterns.some((pattern) => matchGlob(pattern, value))) annotations[key] = value
    else warnings.push(`${describe(key)}: the rule workloadIdentity allows only the values [${patterns.join(', ')}]`)
  }
  // A tenant can write any number of keys, so they share one warning.
  if (unlisted.length > 0)
    warnings.push(
      `${describe(unlisted.slice(0, 5).join(', '))} on the host; ask the host administrator to allow it in the rule workloadIdentity`,
    )
  return { annotations, warnings }
}

export const serviceAccounts: Descriptor = {
  kind: 'ServiceAccount',
  resource: resources.serviceaccounts,
  hostLabels: 'grouping',
  hostAnnotations: 'translated',
  fieldTable: {
    fields: {
      ServiceAccount: { served: 'kind apiVersion metadata secrets imagePullSecrets automountServiceAccountToken' },
    },
    type: 'io.k8s.api.core.v1.ServiceAccount',
    at: '',
  },
  explanation: {
    droppedAnnotationReason: 'the host account gets only the annotations and values of the rule workloadIdentity',
    changeReasons: [[/^automountServiceAccountToken$/, "pods must get no token for the host's API server"]],
    unwantedReason:
      'it gets a host account only under the rule workloadIdentity, once a pod uses it or it has an annotation of that rule',
  },

  // An annotated account counts as its own user. Webhooks read accounts from a cache, which then has it before the first pod.
  uses({ metadata }, { rules }) {
    const keys = Object.keys(rules.workloadIdentity?.annotations ?? {})
    const isAnnotated = keys.some((key) => Object.hasOwn(metadata.annotations ?? {}, key))
    return isAnnotated ? [`ServiceAccount/${metadata.namespace!}/${metadata.name!}`] : []
  },

  toHost(account, view) {
    const { namespace, name } = account.metadata as { namespace: string; name: string }
    const metadata = {
      name: getHostAccountName(view.tenant, namespace, name),
      namespace: view.tenant.placement.namespace(namespace),
    }
    return {
      object: { apiVersion: 'v1', kind: 'ServiceAccount', metadata, automountServiceAccountToken: false },
      ...translateAccountAnnotations(account, view),
    }
  },

  buildPatch: () => undefined,

  toTenant(account, { metadata }) {
    const value = `${metadata.namespace!}/${metadata.name!}`
    const isRecorded = account.metadata.annotations?.[HOST_ACCOUNT_ANNOTATION] === value
    return isRecorded ? {} : { annotations: { [HOST_ACCOUNT_ANNOTATION]: value } }
  },
}
