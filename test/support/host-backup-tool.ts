/** Saves and restores the volumes of virtual clusters as a backup tool of the host does, such as Velero. */
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'

const managed = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
const { namespaces, persistentvolumes: volumes, persistentvolumeclaims: claims } = resources

export interface SavedVolumes {
  readonly namespaces: readonly KubeObject[]
  readonly volumes: readonly KubeObject[]
  readonly claims: readonly KubeObject[]
}

/** A restored object has neither the uid, the status nor the marks of its binding. */
function strip({ metadata: { name, namespace, labels, annotations = {} }, spec }: KubeObject): KubeObject {
  const kept = Object.entries(annotations).filter(([key]) => !/^pv\.kubernetes\.io\/(bind-|bound-)/.test(key))
  const claimRef = spec.claimRef && { namespace: spec.claimRef.namespace, name: spec.claimRef.name }
  return { metadata: { name, namespace, labels, annotations: Object.fromEntries(kept) }, spec: { ...spec, claimRef } }
}

export async function saveVolumes(host: Client): Promise<SavedVolumes> {
  return {
    namespaces: (await host.list(namespaces, managed)).items.map(strip),
    volumes: (await host.list(volumes)).items.map(strip),
    claims: (await host.list(claims, managed)).items.map(strip),
  }
}

/** Skips the namespaces that exist. */
export async function restoreVolumes(host: Client, saved: SavedVolumes): Promise<void> {
  for (const one of saved.namespaces)
    await host.create(namespaces, one).catch((error) => error.code === 409 || Promise.reject(error))
  for (const one of saved.volumes) await host.create(volumes, one)
  for (const one of saved.claims) await host.create(claims, one, { namespace: one.metadata.namespace })
}
