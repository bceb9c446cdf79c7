/** Installs the CRDs of VirtualCluster, which must exist before the manager starts, and of VirtualClusterClass. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { virtualClusterClassCrd } from './class-crd.ts'
import { explainNewerCrd } from './crd-revision.ts'
import { virtualClusterCrd } from './crd.ts'
import { INSTALLATION_ANNOTATION } from './virtual-cluster.ts'

const { customresourcedefinitions: crds } = resources

/**
 * Creates or updates the CRD and waits until it is established. A newer CRD, or one that the manager may not update,
 * is used as it is. A namespace-scoped manager cannot read CRDs, so it only checks that VirtualClusters can be
 * listed.
 *
 * @param beforeCreate runs if the host has no such CRD yet
 * @throws StatusError if the CRD is missing and cannot be created
 */
export async function installCrd(host: Client, log: Log, beforeCreate?: () => Promise<void>): Promise<void> {
  if (host.namespaces !== undefined) return void (await host.list(resources.virtualclusters, { limit: 1 }))
  await Promise.all([
    install(host, log, virtualClusterCrd, beforeCreate),
    install(host, log, virtualClusterClassCrd).catch((error: unknown) => {
      // The manager runs without classes, and reports that when it tries to list them.
      if (!isReason(error, 'Forbidden')) throw error
    }),
  ])
}

async function install(host: Client, log: Log, crd: KubeObject, beforeCreate?: () => Promise<void>): Promise<void> {
  const name = crd.metadata.name!
  const existing = await find(host, crd)
  const newer = existing && explainNewerCrd(existing, crd)
  if (existing === undefined) {
    await beforeCreate?.()
    await create(host, crd)
  } else if (newer !== undefined) {
    log.warn(
      `${newer}. This manager leaves the CRD as it is and cannot apply the newer settings; run the later release`,
    )
  } else if (!isSuperset(existing['spec'], crd['spec'])) {
    try {
      const metadata = { ...crd.metadata, resourceVersion: existing.metadata.resourceVersion }
      await host.patch(crds, name, { type: 'merge', body: { metadata, spec: crd['spec'] } })
    } catch (error) {
      // The other writer may be of a later release.
      if (isReason(error, 'Conflict')) return install(host, log, crd)
      if (!isReason(error, 'Forbidden')) throw error
      log.warn(
        `the ${crd['spec'].names.kind} CRD is from another version and the manager may not update it; run "tenantry install" with crd.install=true`,
        { name },
      )
    }
  }
  for (let wait = 1; ; wait = Math.min(wait * 2, 200)) {
    const conditions = ((await find(host, crd))?.['status']?.conditions ?? []) as { type: string; status: string }[]
    if (conditions.some(({ type, status }) => type === 'Established' && status === 'True')) return
    await new Promise((resolve) => setTimeout(resolve, wait))
  }
}

/** Returns the namespace that Tenantry is installed in, if the CRD records one and may be read. */
export async function getInstallationNamespace(host: Client): Promise<string | undefined> {
  try {
    return (await find(host, virtualClusterCrd))?.metadata.annotations?.[INSTALLATION_ANNOTATION]
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}

async function find(host: Client, crd: KubeObject): Promise<KubeObject | undefined> {
  return ignoreNotFound(host.get(crds, crd.metadata.name!))
}

async function create(host: Client, crd: KubeObject): Promise<void> {
  try {
    await host.create(crds, crd)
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
