/** Finds the backups that a restore applies: those of a file, of one cluster's directory, or of all clusters below a prefix. */
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { BackupDirectory } from '../../manager/backup/storage/contract.ts'
import { parseFileNames } from '../../manager/backup/storage/file-names.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { openLocation, type LocationSettings } from './location.ts'
import { requireOwnDirectory, type SavedName } from './point-in-time.ts'
import { selectBackups, type SelectedBackup } from './restore.ts'
import { selectByName, type SelectionOptions } from './selection.ts'
import { spoolBackup } from './spool.ts'

/** Bound the search of a directory that holds no backups, such as a home directory. */
const MAX_DEPTH = 6
const MAX_DIRECTORIES = 20_000

export interface SavedCluster {
  readonly namespace: string
  readonly name: string
  /** Whether the user has named the cluster, and not only the place of its backup. */
  readonly isNamed: boolean
  /** When the newest backup was taken, in RFC 3339. */
  readonly taken: string
  /** Downloads and verifies the backup once. @throws CliError */
  load(): Promise<SelectedBackup>
}

export interface Source extends Disposable {
  readonly kind: 'file' | 'prefix'
  readonly clusters: readonly SavedCluster[]
}

/** @param names `NAME` or `NAMESPACE/NAME`; none selects all clusters @throws CliError */
export async function openSource(
  settings: LocationSettings,
  location: string,
  names: readonly string[],
  options: Omit<SelectionOptions, 'at'>,
): Promise<Source> {
  const found = await searchPrefix(settings, location).catch((error: unknown) => {
    throw toCliError(error, `cannot read ${location}`)
  })
  const isNamed = names.length > 0
  using spools = new DisposableStack()
  if (found.length > 0) {
    const kept = spools.move()
    const byCluster = Map.groupBy(found, ({ head: { virtualCluster: of } }) => `${of.namespace}/${of.name}`)
    const clusters = selectByName(found, names, options).map(({ head: { taken, virtualCluster: of } }) => {
      let loaded: Promise<SelectedBackup> | undefined
      const load = () => (loaded ??= loadNewest(settings, byCluster.get(`${of.namespace}/${of.name}`)!, kept))
      return { ...of, isNamed, taken, load }
    })
    return { kind: 'prefix', clusters, [Symbol.dispose]: () => kept.dispose() }
  }
  const { path, selection } = spools.use(await spoolBackup(settings, location))
  // In a directory, the file name has decided. The time in the header is slightly later.
  const backups = await selectBackups(path, location, names, { ...options, at: selection ? undefined : settings.at })
  if (selection?.hasOtherData === true && !isNamed)
    for (const { head } of backups) requireOwnDirectory(toAbsolute(location), head)
  const clusters = backups.map((backup) => {
    const { namespace, name } = backup.head.virtualCluster
    return { namespace, name, isNamed, taken: backup.head.taken, load: async () => backup }
  })
  const kept = spools.move()
  return { kind: 'file', clusters, [Symbol.dispose]: () => kept.dispose() }
}

const toAbsolute = (location: string): string => (location.includes('://') ? location : resolve(location))

/** The directory of one cluster's scheduled backups. Its path and its file names stand in for a header. */
interface ClusterDirectory {
  readonly location: string
  readonly head: SavedName
}

/** Returns none if the location is a file, or itself the directory of a cluster. */
async function searchPrefix(settings: LocationSettings, location: string): Promise<ClusterDirectory[]> {
  if (location === '-' || (await stat(location).catch(() => undefined))?.isFile() === true) return []
  const { directory: root, name: fileName } = await openLocation(settings, location)
  if (fileName !== undefined) return []
  const found: ClusterDirectory[] = []
  const queue: { directory: BackupDirectory; depth: number }[] = [{ directory: root, depth: 0 }]
  for (const { directory, depth } of queue) {
    const [namespace = '', name = ''] = toAbsolute(directory.locate('')).split(/[/\\]/).filter(Boolean).slice(-2)
    const add = (taken: string): void =>
      void found.push({ location: directory.locate(''), head: { taken, virtualCluster: { namespace, name } } })
    try {
      const [newest] = parseFileNames(await directory.list())
      if (newest !== undefined && depth === 0) return []
      // Only root may read the `lost+found` of a volume.
      const children = (await directory.listDirectories()).filter((one) => !/^(\.|lost\+found$)/.test(one))
      for (const child of children.toSorted()) queue.push({ directory: directory.open(child), depth: depth + 1 })
      if (newest !== undefined) add(new Date(newest.time).toISOString())
    } catch (error) {
      if (depth === 0) throw error
      // Loading its backup reports the error, and the other clusters are restored.
      add('unknown')
    }
    if (depth > MAX_DEPTH || queue.length > MAX_DIRECTORIES)
      throw new CliError(
        `${location} has too many directories, or too many levels of them, to search for scheduled backups`,
        exitCodes.usage,
        'Name the directory that holds NAMESPACE/NAME/, or that of one namespace.',
      )
  }
  return found
}

/** @param directories those of one cluster @throws CliError */
async function loadNewest(
  settings: LocationSettings,
  directories: readonly ClusterDirectory[],
  spools: DisposableStack,
): Promise<SelectedBackup> {
  const { location, head } = directories[0]!
  if (directories.length > 1)
    throw new CliError(
      `several directories have backups of this name: ${directories.map((one) => one.location).join(', ')}`,
      exitCodes.usage,
      'Restore the right directory by itself.',
    )
  const backups = await selectBackups(spools.use(await spoolBackup(settings, location)).path, location, [])
  // The owner of one directory must not decide on another cluster.
  const { namespace, name } = head.virtualCluster
  for (const { virtualCluster: saved } of backups.map((one) => one.head))
    if (saved.namespace !== namespace || saved.name !== name)
      throw new CliError(
        `the backup in ${location} is of ${saved.namespace}/${saved.name}, which does not match its path`,
        exitCodes.failed,
        'Keep the path NAMESPACE/NAME/ when you copy backups, or restore that directory by itself.',
      )
  return backups[0]!
}
