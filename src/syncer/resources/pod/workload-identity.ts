/**
 * Cloud workload identity is configured by annotations on a pod's ServiceAccount. ServiceAccounts stay in the virtual cluster, and
 * no cloud trusts its token issuer, so these annotations have no effect.
 */
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { Tenant } from '../../types.ts'

const IDENTITY_ANNOTATIONS = [
  'eks.amazonaws.com/role-arn',
  'iam.gke.io/gcp-service-account',
  'azure.workload.identity/client-id',
  'pod-identity.alibabacloud.com/role-name',
]
/** The replicas of a burst share one read of their ServiceAccount. */
const REUSE_MS = 500

interface Lookup {
  readonly key: string
  readonly at: number
  readonly warning: Promise<string | undefined>
}

const lastLookup = new WeakMap<Tenant, Lookup>()

/**
 * Returns a warning when the pod's ServiceAccount asks for a cloud identity.
 *
 * @param now steady milliseconds
 */
export function checkWorkloadIdentity(tenant: Tenant, pod: Pod, now: number): Promise<string | undefined> {
  const [namespace, name] = [pod.metadata.namespace!, pod.spec.serviceAccountName ?? 'default']
  const key = `${namespace}/${name}`
  let lookup = lastLookup.get(tenant)
  if (lookup?.key !== key || now - lookup.at > REUSE_MS)
    lastLookup.set(tenant, (lookup = { key, at: now, warning: readWarning(tenant, namespace, name) }))
  return lookup.warning
}

async function readWarning({ client }: Tenant, namespace: string, name: string): Promise<string | undefined> {
  const account = await ignoreNotFound(client.get(resources.serviceaccounts, name, { namespace }))
  const key = IDENTITY_ANNOTATIONS.find((one) => account?.metadata.annotations?.[one] !== undefined)
  if (key === undefined) return undefined
  return `the annotation ${key} of ServiceAccount ${name} gives the pod no cloud identity, because ServiceAccounts are not synced to the host; use credentials from a Secret, or ask the host administrator to run pods under a host account with that identity (rule serviceAccount)`
}
