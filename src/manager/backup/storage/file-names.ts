/** The names of scheduled backups: `TIME_DATA.backup`, with `.age` if encrypted. They are a stored format. Pure. */
import { DEFAULT_RETENTION_COUNT, type BackupRetention } from '../../api/backup.ts'
import { parseTtl } from '../../api/ttl.ts'

export interface BackupFile {
  readonly name: string
  /** Milliseconds since the epoch. */
  readonly time: number
  /** See state/data-ids.ts. A virtual cluster that is recreated, or whose lost data is discarded, has another one. */
  readonly dataId: string
}

const NAME_PATTERN = /^(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})Z_([-0-9A-Za-z]+)\.backup(?:\.age)?$/

export function formatFileName(time: number, dataId: string, isEncrypted: boolean): string {
  return `${new Date(time).toISOString().replaceAll(':', '-')}_${dataId}.backup${isEncrypted ? '.age' : ''}`
}

/** Returns the scheduled backups among the names, newest first. */
export function parseFileNames(names: readonly string[]): BackupFile[] {
  const files = names.flatMap((name) => {
    const [, date = '', hours = '', minutes = '', seconds = '', dataId = ''] = NAME_PATTERN.exec(name) ?? []
    const time = Date.parse(`${date}T${hours}:${minutes}:${seconds}Z`)
    return Number.isNaN(time) ? [] : [{ name, time, dataId }]
  })
  return files.toSorted((a, b) => b.time - a.time)
}

/**
 * Returns the names that retention deletes once `latest` is stored. Backups of other data stay, so that an empty
 * replacement of a lost cluster cannot displace them. A backup has the cluster's state until the next one, so its age
 * counts from then.
 */
export function selectExpired(
  names: readonly string[],
  latest: BackupFile,
  { count = DEFAULT_RETENTION_COUNT, maxAge }: BackupRetention = {},
  now: number = latest.time,
): string[] {
  const oldest = now - (parseTtl(maxAge) ?? Infinity)
  return parseFileNames(names)
    .filter(({ name, dataId }) => dataId === latest.dataId && name !== latest.name)
    .filter(
      (_, index, files) => index + 1 >= count || Math.min(files[index - 1]?.time ?? Infinity, latest.time) <= oldest,
    )
    .map(({ name }) => name)
}
