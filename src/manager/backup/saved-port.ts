import { createReadStream } from 'node:fs'
import { readLines } from '../../cluster/backup/file.ts'
import { peekKey } from '../../cluster/backup/format.ts'
import type { RestoreSource } from '../../cluster/backup/restore.ts'
import { IDENTITY_KEY } from '../../cluster/pki/identity.ts'
import { API_PORT_RANGES, hasPort } from '../../cluster/startup/ports.ts'
import { GarbageLimit } from '../../store/garbage.ts'

/** Returns the port that the kubeconfigs of a backup's cluster name, or 0. The file cannot claim any other kind of port. */
export async function readSavedPort({ file, copy }: RestoreSource): Promise<number> {
  if (copy) return 0
  const garbage = new GarbageLimit()
  await using stream = createReadStream(file)
  for await (const line of readLines(stream)) {
    garbage.makeRoom(line.length)
    if (peekKey(line) !== IDENTITY_KEY) continue
    const port = Number(/"port":(\d+)/.exec(line.toString())?.[1])
    return hasPort(API_PORT_RANGES, port) ? port : 0
  }
  return 0
}
