/** Issues a service account token, for a user who should not get the admin certificate of a cluster. */
import { createHash } from 'node:crypto'
import { parseDurationMs } from '../machinery/duration.ts'
import { isReason } from '../machinery/status.ts'
import type { Client } from './contract.ts'
import { ignoreNotFound } from './errors.ts'
import { resources } from './resources.ts'

export interface LimitedAccess {
  /** A ClusterRole to bind to the service account. @default the account keeps the permissions that it has */
  readonly clusterRole?: string
  /** `NAMESPACE/NAME`, or a name in kube-system. It is created if it is missing. @default one account for each role */
  readonly serviceAccount?: string
  /** The lifetime of the token, such as `1h` or `7d`, and at least `10m`. @default one year */
  readonly tokenExpiration?: string
  /** The lifetime as a number. `tokenExpiration` takes precedence if both are set. */
  readonly expirationSeconds?: number
}

export interface IssuedToken {
  readonly token: string
  /** RFC 3339. */
  readonly expires: string
  readonly namespace: string
  readonly name: string
  /** Whether the service account did not exist before. */
  readonly isNewAccount: boolean
}

const DEFAULT_NAMESPACE = 'kube-system'
const DEFAULT_EXPIRATION_SECONDS = 365 * 86_400
const RBAC_GROUP = 'rbac.authorization.k8s.io'

/** @param admin a client of the cluster's administrator @throws Error, StatusError */
export async function issueToken(admin: Pick<Client, 'get' | 'create'>, access: LimitedAccess): Promise<IssuedToken> {
  const { clusterRole } = access
  const expirationSeconds = readExpirationSeconds(access)
  const { namespace, name } = chooseAccount(access)
  // A binding to a missing role would grant nothing now, and anything that a role of this name has later.
  if (clusterRole !== undefined && (await ignoreNotFound(admin.get(resources.clusterroles, clusterRole))) === undefined)
    throw new Error(
      `there is no ClusterRole "${clusterRole}"; use view, edit, admin or another one from "kubectl get clusterroles"`,
    )
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } }
  const isNewAccount = await tolerateExisting(admin.create(resources.serviceaccounts, account, { namespace }))
  const request = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: {},
    spec: { expirationSeconds },
  }
  const issued = await admin.create(resources.serviceaccounts, request, { namespace, name, subresource: 'token' })
  if (clusterRole !== undefined) await bindRole(admin, clusterRole, namespace, name)
  const { token, expirationTimestamp } = issued['status'] as { token: string; expirationTimestamp: string }
  return { token, expires: expirationTimestamp, namespace, name, isNewAccount }
}

function readExpirationSeconds({ tokenExpiration, expirationSeconds }: LimitedAccess): number {
  if (tokenExpiration === undefined) return expirationSeconds ?? DEFAULT_EXPIRATION_SECONDS
  const durationMs = parseDurationMs(tokenExpiration)
  if (durationMs === undefined)
    throw new TypeError(`tokenExpiration is "${tokenExpiration}", it must be a time such as 1h or 7d`)
  return Math.ceil(durationMs / 1000)
}

function chooseAccount({ serviceAccount, clusterRole }: LimitedAccess): { namespace: string; name: string } {
  if (serviceAccount === undefined) {
    if (clusterRole === undefined) throw new Error('limited access needs a clusterRole or a serviceAccount')
    // The name of a role may contain characters that the name of an account may not.
    const isPlain = /^[a-z0-9][-a-z0-9]{0,40}[a-z0-9]$/.test(clusterRole)
    const suffix = isPlain ? clusterRole : `role.${createHash('sha256').update(clusterRole).digest('hex').slice(0, 16)}`
    return { namespace: DEFAULT_NAMESPACE, name: `tenantry-${suffix}` }
  }
  const [, namespace = DEFAULT_NAMESPACE, name] = /^(?:([^/]+)\/)?([^/]+)$/.exec(serviceAccount) ?? []
  if (name === undefined) throw new Error(`the service account "${serviceAccount}" is not valid; write NAMESPACE/NAME`)
  return { namespace, name }
}

async function bindRole(
  admin: Pick<Client, 'get' | 'create'>,
  role: string,
  namespace: string,
  name: string,
): Promise<void> {
  const metadata = { name: `tenantry:${namespace}:${name}:${role}` }
  const binding = {
    apiVersion: `${RBAC_GROUP}/v1`,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', namespace, name }],
  }
  if (await tolerateExisting(admin.create(resources.clusterrolebindings, binding))) return
  const existing = await admin.get(resources.clusterrolebindings, metadata.name)
  const { roleRef, subjects = [] } = existing as Partial<typeof binding>
  if (roleRef?.name !== role || !subjects.some((one) => one.namespace === namespace && one.name === name))
    throw new Error(`the ClusterRoleBinding "${metadata.name}" exists with another role or subject; delete it`)
}

/** Returns whether the object was created. */
async function tolerateExisting(creation: Promise<unknown>): Promise<boolean> {
  try {
    await creation
    return true
  } catch (error) {
    if (isReason(error, 'AlreadyExists')) return false
    throw error
  }
}
