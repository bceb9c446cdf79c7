/** Summarizes the backups in a file. */
import { isOversized } from '../../cluster/backup/content-check.ts'
import { readBackup } from '../../cluster/backup/file.ts'
import type { BackupHeader, BackupItem } from '../../cluster/backup/format.ts'
import { isStrayObject } from '../../cluster/backup/stray-entries.ts'

export interface Summary {
  readonly head: BackupHeader
  readonly objects: number
  /** The number of PersistentVolumeClaims among the objects. */
  readonly claims: number
  /** The number of those that have a volume. */
  readonly boundClaims: number
  /** The keys of the objects that a restore leaves out. */
  readonly strayKeys: readonly string[]
  /** The keys of the objects beyond the limits on decoded size and nesting, which no cluster accepts. */
  readonly oversizedKeys: readonly string[]
}

/** Reads the whole file, which also verifies it. @throws BackupError */
export async function readSummaries(
  file: AsyncIterable<Uint8Array>,
  onItem?: (item: BackupItem, head: BackupHeader) => void,
): Promise<Summary[]> {
  const found: Summary[] = []
  let head: BackupHeader | undefined
  let claims = 0
  let boundClaims = 0
  const strayKeys: string[] = []
  const oversizedKeys: string[] = []
  for await (const part of readBackup(file)) {
    if ('item' in part && part.item.key.startsWith('core/persistentvolumeclaims/')) {
      claims++
      if (part.item.object?.['status']?.phase === 'Bound') boundClaims++
    }
    if ('item' in part && part.item.object !== null && isStrayObject(part.item.key, part.item.object))
      strayKeys.push(part.item.key)
    if ('item' in part && isOversized(part.item.bytes)) oversizedKeys.push(part.item.key)
    if ('item' in part) onItem?.(part.item, head!)
    if ('head' in part) head = part.head
    if (!('end' in part)) continue
    found.push({
      head: head!,
      objects: part.end,
      claims,
      boundClaims,
      strayKeys: strayKeys.splice(0),
      oversizedKeys: oversizedKeys.splice(0),
    })
    claims = boundClaims = 0
  }
  return found
}
