/** Keeps forks and backups from filling the manager's data volume. */
import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { TransferError } from './server.ts'

/** This much stays free for other clusters' states, or a tenth of the volume if that is less. */
const RESERVED_BYTES = 1 << 30
/** Free space is checked after this many bytes. */
const SPACE_CHECK_BYTES = 16 << 20

/** Returns the bytes that forks and backups may still write to the volume of a directory. */
export async function measureFreeBytes(dir: string): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(dir)
  return bavail * bsize - Math.min(RESERVED_BYTES, (blocks * bsize) / 10)
}

/** Passes the bytes through while the volume of `place` has enough free space. */
export async function* checkSpaceWhileWriting(
  bytes: AsyncIterable<Uint8Array>,
  place: string,
): AsyncGenerator<Uint8Array> {
  let until = 0
  for await (const piece of bytes) {
    if (until <= 0) {
      if ((await measureFreeBytes(dirname(place))) <= 0)
        throw new TransferError(
          507,
          "the manager's data volume has too little free space for the backup; enlarge the volume",
        )
      until = SPACE_CHECK_BYTES
    }
    until -= piece.length
    yield piece
  }
}
