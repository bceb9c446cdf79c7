/** Audit logs of virtual clusters that are gone: they stay for a while, for who wants to know what was done there. */
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'

/** Milliseconds since the last line. */
const KEPT = 90 * 86_400_000
/** `NAMESPACE.NAME.log`, and the same with a time for full ones. */
const NAME = /^([^.]+)\.(.+?)(?:-\d{4}-\d\d-\d\dT[-.\d]+)?(?:\.log)+$/

/** Removes those whose time is over. */
export async function forgetLogs(
  directory: string,
  isThere: (namespace: string, name: string) => boolean,
  now: number,
): Promise<void> {
  for (const file of await readdir(directory).catch(() => [])) {
    const [, namespace, name] = NAME.exec(file) ?? []
    if (namespace === undefined || name === undefined || isThere(namespace, name)) continue
    const path = join(directory, file)
    const written = (await stat(path).catch(() => undefined))?.mtimeMs
    if (written !== undefined && written < now - KEPT) await rm(path, { force: true })
  }
}
