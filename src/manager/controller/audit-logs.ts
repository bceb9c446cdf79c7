/** Retention of the audit logs of deleted virtual clusters, which are kept for later investigations. */
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'

/** Counted from the last write to a log. */
const RETENTION_MS = 90 * 86_400_000
/** Matches `NAMESPACE.NAME.log`, and rotated files, which also have a timestamp. */
const FILE_NAME_PATTERN = /^([^.]+)\.(.+?)(?:-\d{4}-\d\d-\d\dT[-.\d]+)?(?:\.log)+$/

/** Removes the expired logs of virtual clusters that no longer exist. */
export async function removeExpiredAuditLogs(
  directory: string,
  isThere: (namespace: string, name: string) => boolean,
  now: number,
): Promise<void> {
  for (const file of await readdir(directory).catch(() => [])) {
    const [, namespace, name] = FILE_NAME_PATTERN.exec(file) ?? []
    if (namespace === undefined || name === undefined || isThere(namespace, name)) continue
    const path = join(directory, file)
    const written = (await stat(path).catch(() => undefined))?.mtimeMs
    if (written !== undefined && written < now - RETENTION_MS) await rm(path, { force: true })
  }
}
