/** Keeps forks and backups from filling the manager's data volume. */
import { statfs } from 'node:fs/promises'

/** This much stays free for other clusters' states, or a tenth of the volume if that is less. */
const RESERVED_BYTES = 1 << 30

/** Returns the bytes that forks and backups may still write to the volume of a directory. */
export async function measureFreeBytes(dir: string): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(dir)
  return bavail * bsize - Math.min(RESERVED_BYTES, (blocks * bsize) / 10)
}
