/** The definition of VirtualCluster on the host: there before anything else. */
import type { Client } from '../../client/contract.ts'
import { ifThere } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { definition } from './crd.ts'
import { INSTALLATION } from './virtual-cluster.ts'

const { customresourcedefinitions: crds } = resources
const NAME = definition.metadata.name!

/**
 * Makes the definition what this version knows, and waits until the host serves it. Who installs a manager may keep that
 * to himself: without the right to change it, another one that is there is used as it is. Who works in some namespaces only
 * may not even look at it.
 *
 * @param beforeCreate runs if the host has no such CRD yet
 * @throws StatusError when there is none and it cannot be made
 */
export async function installDefinition(host: Client, log: Log, beforeCreate?: () => Promise<void>): Promise<void> {
  if (host.namespaces !== undefined) return void (await host.list(resources.virtualclusters, { limit: 1 }))
  const there = await find(host)
  if (there === undefined) {
    await beforeCreate?.()
    await create(host)
  } else if (!includes(there['spec'], definition['spec'])) {
    try {
      await host.patch(crds, NAME, { type: 'merge', body: { spec: definition['spec'] } })
    } catch (error) {
      if (!isReason(error, 'Forbidden')) throw error
      log.warn('the definition of VirtualCluster is of another version; "tenantry install" changes it', { name: NAME })
    }
  }
  for (let wait = 1; ; wait = Math.min(wait * 2, 200)) {
    const conditions = ((await find(host))?.['status']?.conditions ?? []) as { type: string; status: string }[]
    if (conditions.some(({ type, status }) => type === 'Established' && status === 'True')) return
    await new Promise((resolve) => setTimeout(resolve, wait))
  }
}

/** The namespace of the installation that this host has, if one is known. */
export async function installedIn(host: Client): Promise<string | undefined> {
  try {
    return (await find(host))?.metadata.annotations?.[INSTALLATION]
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}

async function find(host: Client): Promise<KubeObject | undefined> {
  return ifThere(host.get(crds, NAME))
}

async function create(host: Client): Promise<void> {
  try {
    await host.create(crds, definition)
  } catch (error) {
    // Another manager was faster.
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}

/** Whether `whole` has everything of `part`: servers add what is left out. */
export function includes(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null)
    return equalJson(whole, part)
  if (Array.isArray(part)) {
    return (
      Array.isArray(whole) && whole.length === part.length && part.every((one, index) => includes(whole[index], one))
    )
  }
  return Object.entries(part).every(([key, value]) => includes((whole as Record<string, unknown>)[key], value))
}
