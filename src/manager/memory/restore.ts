/** The memory that a state needs for its restore. */
import { createReadStream } from 'node:fs'
import { readLines } from '../../cluster/backup/file.ts'
import { peekKey } from '../../cluster/backup/format.ts'
import type { RestoreSource } from '../../cluster/backup/restore.ts'
import { GarbageLimit } from '../../store/garbage.ts'
import { UsageCounter, type Usage } from '../../store/usage.ts'

/** Returns what a state needs while it is loaded and, with `incoming`, while it is restored. No object is parsed. */
export async function measureWithBackup(stored: Usage, incoming: RestoreSource | undefined): Promise<Usage> {
  if (incoming === undefined) return stored
  const usage = new UsageCounter()
  const garbage = new GarbageLimit()
  for await (const line of readLines(createReadStream(incoming.file))) {
    garbage.makeRoom(line.length)
    const key = peekKey(line) ?? ''
    usage.replace(key, undefined, line.length - `["${key}",]`.length)
  }
  return usage.memoryBytes > stored.memoryBytes ? usage : stored
}
