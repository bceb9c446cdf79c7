/** Selects the backup that has the state of a virtual cluster at a given time. Times are milliseconds since the epoch. Pure. */
import type { BackupHeader } from '../../cluster/backup/format.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import type { BackupFile } from '../../manager/backup/storage/file-names.ts'
import { CliError, exitCodes } from '../errors.ts'

/** Returns the newest backup at or before `at`. @param where names the backups in the error @throws CliError */
export function selectAt<T extends Pick<BackupFile, 'time'>>(backups: readonly T[], at: number, where: string): T {
  const sorted = backups.toSorted((a, b) => b.time - a.time)
  const found = sorted.find(({ time }) => time <= at)
  if (found !== undefined) return found
  throw new CliError(
    `--at: there is no backup from ${timestamp(at)} or earlier ${where}`,
    exitCodes.notFound,
    `The oldest one is from ${timestamp(sorted.at(-1)!.time)}. Name that time or a later one.`,
  )
}

/** The part of a header that selects a backup. */
export interface SavedName {
  readonly taken: string
  readonly virtualCluster: { readonly namespace: string; readonly name: string }
}

/** Selects one backup of each virtual cluster in a file, which may be a concatenation. @throws CliError */
export function selectEachAt<T extends { readonly head: SavedName }>(backups: readonly T[], at: number): T[] {
  const byCluster = Map.groupBy(backups, ({ head: { virtualCluster: of } }) => `${of.namespace}/${of.name}`)
  return [...byCluster].map(([cluster, own]) => {
    const timed = own.map((backup) => ({ backup, time: Date.parse(backup.head.taken) }))
    return selectAt(timed, at, `of ${cluster} in the file`).backup
  })
}

/**
 * File names do not show whether different data ids belong to one name or to several clusters, so the path must.
 * @throws CliError
 */
export function requireOwnDirectory(directory: string, { virtualCluster: { namespace, name } }: BackupHeader): void {
  if (directory.split(/[/\\]/).filter(Boolean).slice(-2).join('/') === `${namespace}/${name}`) return
  throw new CliError(
    `--at: ${directory} has backups of different data, and the one for that time is of ${namespace}/${name}`,
    exitCodes.usage,
    `If that is the right virtual cluster, add ${namespace}/${name} to the command. Otherwise name a file from --list.`,
  )
}
