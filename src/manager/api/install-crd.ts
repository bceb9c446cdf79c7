/** Installs the VirtualCluster CRD, which must exist before the manager starts. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { virtualClusterCrd } from './crd.ts'
import { INSTALLATION_ANNOTATION } from './virtual-cluster.ts'

const { customresourcedefinitions: crds } = resources
const NAME = virtualClusterCrd.metadata.name!

/**
 * Creates or updates the CRD and waits until it is established. Without permission to update the CRD, the existing
 * version is used as it is. A namespace-scoped manager cannot read CRDs, so it only checks that VirtualClusters can be
 * listed.
 *
 * @param beforeCreate runs if the host has no such CRD yet
 * @throws StatusError if the CRD is missing and cannot be created
 */
export async function installCrd(host: Client, log: Log, beforeCreate?: () => Promise<void>): Promise<void> {
  if (host.namespaces !== undefined) return void (await host.list(resources.virtualclusters, { limit: 1 }))
  const existing = await find(host)
  if (existing === undefined) {
    await beforeCreate?.()
    await create(host)
  } else if (!isSuperset(existing['spec'], virtualClusterCrd['spec'])) {
    try {
      await host.patch(crds, NAME, { type: 'merge', body: { spec: virtualClusterCrd['spec'] } })
    } catch (error) {
      if (!isReason(error, 'Forbidden')) throw error
      log.warn(
        'the VirtualCluster CRD is from another version and the manager may not update it; run "tenantry install"',
        { name: NAME },
      )
    }
  }
  for (let wait = 1; ; wait = Math.min(wait * 2, 200)) {
    const conditions = ((await find(host))?.['status']?.conditions ?? []) as { type: string; status: string }[]
    if (conditions.some(({ type, status }) => type === 'Established' && status === 'True')) return
    await new Promise((resolve) => setTimeout(resolve, wait))
  }
}

/** Returns the namespace that Tenantry is installed in, if the CRD records one and may be read. */
export async function getInstallationNamespace(host: Client): Promise<string | undefined> {
  try {
    return (await find(host))?.metadata.annotations?.[INSTALLATION_ANNOTATION]
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}

async function find(host: Client): Promise<KubeObject | undefined> {
  return ignoreNotFound(host.get(crds, NAME))
}

async function create(host: Client): Promise<void> {
  try {
    await host.create(crds, virtualClusterCrd)
  } catch (error) {
    // Another manager was faster.
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}

/** Whether `part` is a subset of `whole`. Equality would be too strict, because the API server adds defaults. */
export function isSuperset(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null)
    return equalJson(whole, part)
  if (Array.isArray(part)) {
    return (
      Array.isArray(whole) && whole.length === part.length && part.every((one, index) => isSuperset(whole[index], one))
    )
  }
  return Object.entries(part).every(([key, value]) => isSuperset((whole as Record<string, unknown>)[key], value))
}
