/** Decides which backups of a file a restore applies. A restore deletes newer objects, so it never guesses. Pure. */
import { CliError, exitCodes } from '../errors.ts'
import { selectEachAt, type SavedName } from './point-in-time.ts'

interface Backup {
  readonly head: SavedName
}

export interface SelectionOptions {
  /** The name of the copy. */
  readonly as?: string | undefined
  /** The namespace to restore into. Without `as`, it also decides among saved clusters of one name. */
  readonly namespace?: string | undefined
  /** Ignores the backups after this time, in milliseconds since the epoch. */
  readonly at?: number | undefined
}

const getName = ({ head }: Backup): string => head.virtualCluster.name
const getQualifiedName = ({ head: { virtualCluster } }: Backup): string =>
  `${virtualCluster.namespace}/${virtualCluster.name}`
/** A concatenated file can have several backups of one cluster. */
const listClusters = (backups: readonly Backup[]): string[] => [...new Set(backups.map(getQualifiedName))]

/**
 * Returns the newest backup of each named cluster.
 * @param names `NAME` or `NAMESPACE/NAME`; none selects all clusters
 * @throws CliError
 */
export function selectByName<T extends Backup>(
  all: readonly T[],
  names: readonly string[],
  { as, namespace, at }: SelectionOptions,
): T[] {
  const clusters = new Set(names.map((name) => resolveName(all, name, as === undefined ? namespace : undefined)))
  const named = all.filter((backup) => names.length === 0 || clusters.has(getQualifiedName(backup)))
  const wanted = at === undefined ? selectNewest(named) : selectEachAt(named, at)
  if (as !== undefined && wanted.length > 1)
    throw new CliError(
      '--as requires exactly one virtual cluster',
      exitCodes.usage,
      `Name one after the file: ${listClusters(wanted).join(', ')}.`,
    )
  if (namespace !== undefined) requireDistinctNames(wanted, namespace)
  return wanted
}

function selectNewest<T extends Backup>(backups: readonly T[]): T[] {
  const compareTimes = (a: T, b: T): number => Date.parse(a.head.taken) - Date.parse(b.head.taken)
  return [...Map.groupBy(backups, getQualifiedName).values()].map((own) => own.toSorted(compareTimes).at(-1)!)
}

/** Returns `NAMESPACE/NAME`. @throws CliError */
function resolveName(all: readonly Backup[], name: string, namespace: string | undefined): string {
  const matches = listClusters(all.filter((backup) => name === getName(backup) || name === getQualifiedName(backup)))
  if (matches.length === 0)
    throw new CliError(
      `the backup has no virtual cluster "${name}"`,
      exitCodes.notFound,
      `It contains ${listClusters(all).join(', ')}.`,
    )
  if (matches.length === 1) return matches[0]!
  if (namespace !== undefined && matches.includes(`${namespace}/${name}`)) return `${namespace}/${name}`
  throw new CliError(
    `the backup has several virtual clusters named "${name}"`,
    exitCodes.usage,
    `Name one with its namespace: ${matches.join(', ')}.`,
  )
}

/** @throws CliError */
function requireDistinctNames(backups: readonly Backup[], namespace: string): void {
  for (const clusters of Map.groupBy(backups, getName).values().map(listClusters))
    if (clusters.length > 1)
      throw new CliError(
        `--namespace ${namespace} would restore ${clusters.join(', ')} to the same virtual cluster`,
        exitCodes.usage,
        'Name only one of them after the file, or remove --namespace to restore each into its own namespace.',
      )
}
