/** Summarizes the backups in a file. */
import { readBackup } from '../../cluster/backup/file.ts'
import type { BackupHeader } from '../../cluster/backup/format.ts'
import { isStrayObject } from '../../cluster/backup/stray-entries.ts'

export interface Summary {
  readonly head: BackupHeader
  readonly objects: number
  /** The number of PersistentVolumeClaims among the objects. */
  readonly claims: number
  /** The keys of the objects that a restore leaves out. */
  readonly strayKeys: readonly string[]
}

/** Reads the whole file, which also verifies it. @throws BackupError */
export async function readSummaries(file: AsyncIterable<Uint8Array>): Promise<Summary[]> {
  const found: Summary[] = []
  let head: BackupHeader | undefined
  let claims = 0
  const strayKeys: string[] = []
  for await (const part of readBackup(file)) {
    if ('item' in part && part.item.key.startsWith('core/persistentvolumeclaims/')) claims++
    if ('item' in part && part.item.object !== null && isStrayObject(part.item.key, part.item.object))
      strayKeys.push(part.item.key)
    if ('head' in part) head = part.head
    if (!('end' in part)) continue
    found.push({ head: head!, objects: part.end, claims, strayKeys: strayKeys.splice(0) })
    claims = 0
  }
  return found
}
