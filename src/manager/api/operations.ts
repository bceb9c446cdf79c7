/** The library's operations on an existing virtual cluster. They use only what both entry points of the library offer. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { issueToken, type LimitedAccess } from '../../client/limited-access.ts'
import { resources } from '../../client/resources.ts'
import { formatKubeconfig, parseKubeconfig } from '../../client/kubeconfig.ts'
import { withToken } from '../../cluster/pki/kubeconfig.ts'
import type { ObjectMeta } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { readKubeconfigSecret } from './admin-kubeconfigs.ts'
import { requestRotation } from './credentials.ts'
import { extendExpiry, parseTtl, type ExtendOptions } from './ttl.ts'
import type { VirtualCluster } from './virtual-cluster.ts'

const POLL_INTERVAL_MS = 20

type Calls = Pick<Client, 'get' | 'create' | 'patch'>

interface Admin<C> {
  readonly kubeconfig: string
  readonly client: C
}

/** The result of `createVirtualCluster`. */
interface Handle<C> extends Admin<C> {
  readonly object: { readonly metadata: ObjectMeta }
  readonly host: {
    readonly client: Calls
    manager(): Promise<{ controlPlane(uid: string): { readonly kubeconfig: string; readonly admin: C } | undefined }>
  }
}

/**
 * Postpones the end of a virtual cluster's `ttl` by a duration such as `24h`, or with `fromNow` until that time from now.
 * Returns the new time, in RFC 3339.
 */
export async function extendVirtualCluster(
  cluster: Handle<unknown>,
  duration: string,
  options: ExtendOptions = {},
): Promise<string> {
  const durationMs = parseTtl(duration)
  if (durationMs === undefined) throw new TypeError(`the duration "${duration}" must be a time such as 24h or 7d`)
  // Without the delay, the retries of an in-process client would keep the conflicting write from being committed.
  for (; ; await delay(POLL_INTERVAL_MS)) {
    const object = await readCurrent(cluster)
    if (parseTtl(object.spec.ttl) === undefined)
      throw new Error(`virtual cluster "${object.metadata.name!}" has no ttl and does not expire`)
    try {
      return await extendExpiry(cluster.host.client, object, { ...options, durationMs }, Date.now())
    } catch (error) {
      if (!isReason(error, 'Conflict')) throw error
    }
  }
}

/** Returns a kubeconfig with a service account token in place of the admin certificate. */
export async function createLimitedKubeconfig(cluster: Handle<Calls>, access: LimitedAccess): Promise<string> {
  // The client of the handle wakes a sleeping cluster.
  const { client, kubeconfig } = (await findAdmin(cluster)) ?? cluster
  const { token } = await issueToken(client, access)
  const proxied = await findProxyKubeconfig(cluster)
  if (proxied === undefined) return withToken(kubeconfig, token)
  return formatKubeconfig(cluster.object.metadata.name!, { ...parseKubeconfig(proxied), token })
}

/** Returns the admin kubeconfig of a cluster behind `spec.expose.proxy`. */
async function findProxyKubeconfig({ host, object }: Handle<unknown>): Promise<string | undefined> {
  const found = await ignoreNotFound(readKubeconfigSecret(host.client, object))
  return found?.direct === undefined ? undefined : found.text
}

/** Revokes the admin kubeconfigs, including `cluster.kubeconfig` and `cluster.client`, and returns their replacements. */
export async function rotateCredentials<C>(cluster: Handle<C>): Promise<Admin<C>> {
  const { generation } = await requestRotation(cluster.host.client, cluster.object.metadata)
  for (; ; await delay(POLL_INTERVAL_MS)) {
    const { metadata, spec, status } = await readCurrent(cluster)
    if ((status?.observedGeneration ?? 0) < generation) continue
    const admin = status!.credentialsVersion === spec.credentialsVersion ? await findAdmin(cluster) : undefined
    if (admin !== undefined) return { ...admin, kubeconfig: (await findProxyKubeconfig(cluster)) ?? admin.kubeconfig }
    const ready = status!.conditions?.find(({ type }) => type === 'Ready')
    throw new Error(`virtual cluster "${metadata.name!}" is not running with new credentials: ${ready?.message ?? ''}`)
  }
}

/** @throws Error if the virtual cluster of a handle no longer exists, even if another one has its name */
export async function readCurrent({
  host,
  object: { metadata },
}: Pick<Handle<unknown>, 'host' | 'object'>): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = metadata
  const current = await ignoreNotFound(host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }))
  if (current !== undefined && current.metadata.uid === metadata.uid) return current
  throw new Error(`virtual cluster "${name}" was deleted`)
}

/** Returns undefined unless the control plane is running. */
async function findAdmin<C>({ host, object: { metadata } }: Handle<C>): Promise<Admin<C> | undefined> {
  const plane = (await host.manager()).controlPlane(metadata.uid!)
  return plane && { kubeconfig: plane.kubeconfig, client: plane.admin }
}
