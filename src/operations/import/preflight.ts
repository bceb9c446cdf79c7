/** Finds what the virtual cluster cannot take, before an import writes to it. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import { apiVersionOf, type KubeObject } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { isUnserved } from '../errors.ts'
import { STORAGE_CLASSES } from './adapt.ts'
import { Findings, formatResource } from './contract.ts'
import type { Finding, ImportOptions, Plan, PlannedObject } from './contract.ts'
import { isServed } from './served.ts'
import { CRDS } from './skips.ts'

/** The syncer of a new cluster may not have mirrored the host's classes yet. */
const CLASS_POLL_INTERVAL_MS = 250
const MAX_CLASS_POLLS = 12

type Mapping = Pick<ImportOptions, 'storageClasses'>

/**
 * Finds the obstacles that are certain before the virtual cluster exists. Pure.
 * @param offered undefined if the StorageClasses are unknown
 */
export function predictObstacles(
  plan: Plan,
  options: Mapping & Pick<ImportOptions, 'kubernetesVersion'>,
  offered: readonly string[] | undefined,
): Finding[] {
  // The host's rules may add CRDs of other groups.
  const builtInGroups = new Set(typeTable.resources.map(({ group }) => group))
  const unserved = groupWithoutCrd(plan).filter(
    ([first]) => builtInGroups.has(first!.resource.group) && !isServed(first!.resource, options.kubernetesVersion),
  )
  return [
    ...describeUnserved(unserved.flat()),
    ...(offered === undefined ? [] : findMissingClasses(plan, options, offered)),
  ]
}

/** Returns the StorageClasses of the host that the plan depends on, which the manager's own rules may withhold. Pure. */
export function listAssumedClasses(plan: Plan, offered: readonly string[]): string[] {
  const used = new Set(listObjects(plan).flatMap(listStorageClasses))
  return offered.filter((name) => used.has(name))
}

/** Only reads. @throws ConnectionError, StatusError */
export async function findObstacles(
  client: Client,
  plan: Plan,
  options: Mapping,
  wait: (ms: number) => Promise<void> = delay,
): Promise<Finding[]> {
  const unserved: PlannedObject[][] = []
  for (const group of groupWithoutCrd(plan))
    try {
      await retryTransient(() => client.list(group[0]!.resource, { limit: 1 }))
    } catch (error) {
      if (!isUnserved(error)) throw error
      unserved.push(group)
    }
  let missing = findMissingClasses(plan, options, [])
  for (let polls = 0; missing.length > 0 && polls < MAX_CLASS_POLLS; polls++) {
    if (polls > 0) await wait(CLASS_POLL_INTERVAL_MS)
    const { items } = await retryTransient(() => client.list(resources.storageclasses))
    const offered = items.map(({ metadata }) => metadata.name!)
    missing = findMissingClasses(plan, options, offered)
  }
  return [...describeUnserved(unserved.flat()), ...missing]
}

const listObjects = ({ stages }: Plan): PlannedObject[] => stages.flatMap(({ objects }) => objects)

const listNames = (plan: Plan, name: string): string[] =>
  listObjects(plan).flatMap(({ resource, copy }) => (formatResource(resource) === name ? copy.metadata.name! : []))

/** Returns the objects of each resource that the plan does not define itself. */
function groupWithoutCrd(plan: Plan): PlannedObject[][] {
  const byResource = Map.groupBy(listObjects(plan), ({ resource }) => formatResource(resource))
  for (const name of listNames(plan, CRDS)) byResource.delete(name)
  return [...byResource.values()]
}

function describeUnserved(objects: readonly PlannedObject[]): Finding[] {
  const obstacles = new Findings()
  for (const planned of objects)
    obstacles.add(
      planned,
      `the virtual cluster does not serve this resource in ${apiVersionOf(planned.resource)}; add --exclude-resources ${formatResource(planned.resource)}`,
    )
  return obstacles.list()
}

function findMissingClasses(plan: Plan, { storageClasses }: Mapping, offered: readonly string[]): Finding[] {
  const kept = [...storageClasses].flatMap(([from, to]) => (from === to ? [from] : []))
  const accepted = new Set([...offered, ...kept, ...listNames(plan, STORAGE_CLASSES)])
  const obstacles = new Findings()
  for (const planned of listObjects(plan))
    for (const name of new Set(listStorageClasses(planned)).difference(accepted)) {
      const original = [...storageClasses].find(([, to]) => to === name)?.[0] ?? name
      obstacles.add(
        planned,
        `the virtual cluster has no StorageClass "${name}" (it has: ${offered.join(', ') || 'none'}); use --map-storage-class ${original}=CLASS, or ${original}=${original} to let the claims stay Pending`,
      )
    }
  return obstacles.list()
}

function listStorageClasses({ resource, copy }: PlannedObject): string[] {
  const name = formatResource(resource)
  const templates: KubeObject[] = name === 'statefulsets.apps' ? (copy['spec'].volumeClaimTemplates ?? []) : []
  return (name === 'persistentvolumeclaims' ? [copy] : templates).flatMap(({ spec }) => spec.storageClassName ?? [])
}
