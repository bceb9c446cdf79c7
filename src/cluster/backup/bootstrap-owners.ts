/** Unmodified bootstrap objects have new uids in a copy of a cluster, so the garbage collector would delete their dependents. */
import { bootstrapUid } from '../../apiserver/bootstrap/entries.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { keepRawFields } from '../../apiserver/registry/stored-raw.ts'
import { parseApiVersion, type OwnerReference } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import type { Range } from '../../store/contract.ts'
import { GarbageLimit } from '../../store/garbage.ts'
import { decodeEntry, omitDecoded, rewriteEntries } from '../storage/batch.ts'
import { isBase } from './create.ts'
import { INTERNAL_KEY_PREFIX } from './format.ts'

const REFERENCES = Buffer.from('"ownerReferences"')

/** Gives each reference to an unmodified bootstrap object the uid that the object has in this keyspace. Idempotent. */
export function relinkBootstrapOwners(range: Range): Promise<void> {
  const garbage = new GarbageLimit()
  return rewriteEntries(range, '', (entry) => {
    if (!entry.bytes.includes(REFERENCES) || entry.key.startsWith(INTERNAL_KEY_PREFIX)) return undefined
    garbage.makeRoom(entry.bytes.length)
    const object = decodeEntry(entry)
    const { namespace = '', ownerReferences } = object.metadata
    // The objects of an edited backup have passed no validation.
    if (!Array.isArray(ownerReferences)) return undefined
    const relinked = ownerReferences.map((owner) => relink(range, namespace, owner))
    if (relinked.every((owner, i) => owner === ownerReferences[i])) return undefined
    object.metadata.ownerReferences = relinked
    return omitDecoded({
      type: 'put',
      key: entry.key,
      encode: keepRawFields(createEncoder(object), entry.key, entry.bytes),
    })
  })
}

function relink(range: Range, namespace: string, owner: OwnerReference): OwnerReference {
  const group = typeof owner?.apiVersion === 'string' ? parseApiVersion(owner.apiVersion)?.group : undefined
  const info = typeTable.resources.find((one) => one.group === group && one.kind === owner.kind)
  const entry =
    info && range.get(`${prefixOf(info.group, info.resource)}${info.namespaced ? namespace : ''}/${owner.name}`)
  if (entry === undefined || !isBase(entry)) return owner
  const uid = bootstrapUid(range.identity.seed, entry.key)
  return uid === owner.uid ? owner : { ...owner, uid }
}
