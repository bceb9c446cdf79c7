/** Sets the policy `Retain` on the mirrored volumes and snapshot contents whose data a restore would otherwise give up. */
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import { isHeldForBackup, RETAINABLE, type Retainable } from '../../apiserver/cluster-quota/retained.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Range } from '../../store/contract.ts'
import { decodeEntry, rewriteEntries, TRANSACTION_LIMITS } from '../storage/batch.ts'
import { withoutDeletion } from './storage.ts'

/**
 * Retains a volume whose claim is gone or about to go: a backup also has the deletions that were in progress, and lacks the
 * owners that a restore leaves out. The function reads only the restored keyspace, so a repeated restore completes it.
 *
 * @param keys of the volumes and contents that existed before the restore
 */
export async function retainVolumes(range: Range, keys: ReadonlySet<string>): Promise<void> {
  for (const kind of RETAINABLE) {
    const prefix = prefixOf(kind.group, kind.volumes)
    const owners = [...keys].flatMap((key) => {
      const volume = key.startsWith(prefix) ? read(range, key) : undefined
      return (volume && findOwner(range, kind, volume)) ?? []
    })
    const lastingUids = findLastingOwners(range, owners)
    const isLasting = ({ metadata }: KubeObject): boolean => {
      const { namespace = '', deletionTimestamp, ownerReferences = [] } = metadata
      const namespaceObject = read(range, `${prefixOf('', 'namespaces')}/${namespace}`)
      if ((deletionTimestamp ?? namespaceObject?.metadata.deletionTimestamp) !== undefined) return false
      return ownerReferences.length === 0 || ownerReferences.some(({ uid }) => lastingUids.has(uid))
    }
    await rewriteEntries(range, prefix, (entry) => {
      const volume = keys.has(entry.key) ? decodeEntry(entry) : undefined
      if (volume === undefined || isSafe(kind, volume)) return undefined
      const owner = findOwner(range, kind, volume)
      if (owner !== undefined && isLasting(owner)) return undefined
      const retained = { ...withoutDeletion(volume), spec: { ...volume['spec'], [kind.policyField]: 'Retain' } }
      return { type: 'put', key: entry.key, encode: createEncoder(retained) }
    })
  }
}

/** Whether the deletion of a claim or snapshot cannot take the data. A volume without an owner's uid is not released. */
function isSafe(kind: Retainable, volume: KubeObject): boolean {
  if (!isMirroredFromHost(volume) || isHeldForBackup(volume)) return true
  const { [kind.policyField]: policy, [kind.referenceField]: reference } = volume['spec'] ?? {}
  return volume.metadata.deletionTimestamp === undefined && (policy === 'Retain' || !reference?.uid)
}

function read(range: Range, key: string): KubeObject | undefined {
  const entry = range.get(key)
  return entry && decodeEntry(entry)
}

function findOwner(range: Range, kind: Retainable, volume: KubeObject): KubeObject | undefined {
  const { namespace, name, uid } = volume['spec']?.[kind.referenceField] ?? {}
  const owner = read(range, `${prefixOf(kind.group, kind.owners)}${namespace}/${name}`)
  return owner?.metadata.uid === uid ? owner : undefined
}

/** Returns the uids of the objects that `dependents` name as their owners, and that exist and are not being deleted. */
function findLastingOwners(range: Range, dependents: readonly KubeObject[]): Set<string | undefined> {
  // A reference has no resource name, so the keys are matched by their end.
  const paths = new Set(
    dependents.flatMap(({ metadata: { namespace, ownerReferences = [] } }) =>
      ownerReferences.flatMap(({ name }) => [`${namespace}/${name}`, `/${name}`]),
    ),
  )
  const uids = new Set<string | undefined>()
  for (let start = '', isDone = paths.size === 0; !isDone;) {
    const { entries, remaining } = range.list('', { start, limit: TRANSACTION_LIMITS.items })
    for (const entry of entries) {
      if (!paths.has(entry.key.split('/').slice(2).join('/'))) continue
      const { metadata } = decodeEntry(entry) as Partial<KubeObject>
      if (metadata?.deletionTimestamp === undefined) uids.add(metadata?.uid)
    }
    isDone = remaining === 0
    start = `${entries.at(-1)?.key}\0`
  }
  return uids
}
