/** What the plan of a restore compares between a backup and the current data of a virtual cluster. Pure. */
import { crc32 } from 'node:zlib'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import { INTERNAL_KEY_PREFIX, type BackupItem } from '../../cluster/backup/format.ts'
import { isStorageKey } from '../../cluster/backup/newer-volumes.ts'
import { findVolumeKind } from '../../cluster/backup/storage.ts'
import { IDENTITY_KEY, type NewIdentity } from '../../cluster/pki/identity.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { describeKeys, type Keys } from './keys.ts'

const VERSION_FIELD = '"resourceVersion":"'
const EVENT_PREFIX = 'core/events/'

export class Contents {
  /** A checksum of each object by its key, or null for a deleted bootstrap object. */
  readonly checksums = new Map<string, number | null>()
  /** The claims, volumes, snapshots and snapshot contents. */
  readonly storage = new Map<string, KubeObject>()
  /** Undefined for a cluster that has never started. */
  keys: Keys | undefined

  add({ key, object, bytes }: BackupItem): void {
    if (key === IDENTITY_KEY) {
      const { ca, admin, rotation } = object as unknown as NewIdentity
      this.keys = describeKeys(ca.certificate, admin.certificate, rotation?.version)
    }
    if (object !== null && isStorageKey(key)) this.storage.set(key, object)
    // The list of newer volumes covers the volumes.
    if (key.startsWith(INTERNAL_KEY_PREFIX) || key.startsWith(EVENT_PREFIX) || findVolumeKind(key) !== undefined) return
    this.checksums.set(key, object && computeChecksum(bytes))
  }
}

/** Ignores the resourceVersion, which an earlier restore has changed. */
function computeChecksum(bytes: Buffer): number {
  const start = bytes.indexOf(VERSION_FIELD)
  if (start < 0) return crc32(bytes)
  return crc32(bytes.subarray(bytes.indexOf('"', start + VERSION_FIELD.length)), crc32(bytes.subarray(0, start)))
}

/** The keys of the objects that a restore changes, without Events and volumes. */
export interface Changes {
  readonly deleted: readonly string[]
  readonly reverted: readonly string[]
  readonly recreated: readonly string[]
}

export function compareContents(current: Contents, saved: Contents): Changes {
  const base = new Set(bootstrapEntries().map(({ key }) => key))
  // A backup leaves out the unchanged bootstrap objects.
  const read = ({ checksums }: Contents, key: string) =>
    checksums.has(key) ? checksums.get(key) : base.has(key) ? 'unchanged' : null
  const changes: Record<keyof Changes, string[]> = { deleted: [], reverted: [], recreated: [] }
  for (const key of new Set([...current.checksums.keys(), ...saved.checksums.keys()])) {
    const [now, then] = [read(current, key), read(saved, key)]
    if (now !== then) changes[then === null ? 'deleted' : now === null ? 'recreated' : 'reverted'].push(key)
  }
  return changes
}
