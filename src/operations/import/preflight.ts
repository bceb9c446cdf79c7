/** Finds what the virtual cluster cannot take, before an import writes to it. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import { apiVersionOf, type KubeObject } from '../../machinery/object.ts'
import { isUnserved } from '../errors.ts'
import { STORAGE_CLASSES } from './adapt.ts'
import { Findings, formatResource } from './contract.ts'
import type { Finding, ImportOptions, Plan, PlannedObject } from './contract.ts'
import { CRDS } from './skips.ts'

/** The syncer of a new cluster may not have mirrored the host's classes yet. */
const CLASS_POLL_INTERVAL_MS = 250
const MAX_CLASS_POLLS = 12

/** Only reads. @throws ConnectionError, StatusError */
export async function findObstacles(
  client: Client,
  { stages }: Plan,
  { storageClasses }: Pick<ImportOptions, 'storageClasses'>,
  wait: (ms: number) => Promise<void> = delay,
): Promise<Finding[]> {
  const objects = stages.flatMap((stage) => stage.objects)
  const byResource = Map.groupBy(objects, ({ resource }) => formatResource(resource))
  const listNames = (resource: string): string[] =>
    (byResource.get(resource) ?? []).map(({ copy }) => copy.metadata.name!)
  const obstacles = new Findings()

  const crds = new Set(listNames(CRDS))
  for (const [name, group] of byResource) {
    if (crds.has(name)) continue
    const { resource } = group[0]!
    try {
      await retryTransient(() => client.list(resource, { limit: 1 }))
    } catch (error) {
      if (!isUnserved(error)) throw error
      const reason = `the virtual cluster does not serve this resource in ${apiVersionOf(resource)}; add --exclude-resources ${name}`
      for (const planned of group) obstacles.add(planned, reason)
    }
  }

  const kept = [...storageClasses].flatMap(([from, to]) => (from === to ? [from] : []))
  const missing = new Set(objects.flatMap(listStorageClasses)).difference(
    new Set([...kept, ...listNames(STORAGE_CLASSES)]),
  )
  let offered: string[] = []
  for (let polls = 0; missing.size > 0 && polls < MAX_CLASS_POLLS; polls++) {
    if (polls > 0) await wait(CLASS_POLL_INTERVAL_MS)
    const { items } = await retryTransient(() => client.list(resources.storageclasses))
    offered = items.map(({ metadata }) => metadata.name!)
    for (const name of offered) missing.delete(name)
  }
  for (const planned of objects)
    for (const name of missing.intersection(new Set(listStorageClasses(planned)))) {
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
