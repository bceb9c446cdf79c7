/** Restores the virtual clusters of a local backup file on a host. */
import { createReadStream } from 'node:fs'
import { ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { compressBackup, readBackup } from '../../cluster/backup/file.ts'
import {
  BackupError,
  formatTrailer,
  formatHeader,
  formatItem,
  identifyBackup,
  type BackupHeader,
} from '../../cluster/backup/format.ts'
import { addAnnotations } from '../../manager/api/annotations.ts'
import { ACCEPT_VERSION_ANNOTATION } from '../../manager/api/kubernetes.ts'
import { findUnappliedVersion, hasVersionFailed } from '../../manager/api/readiness.ts'
import {
  RESTORED_BACKUP_ANNOTATION,
  RESTORING_ANNOTATION,
  STATE_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { printAuditWarning } from '../audit-notes.ts'
import { printExpiryNotice } from '../expiry.ts'
import { hasAdoptedState } from '../orphans.ts'
import { formatCount } from '../plural.ts'
import { getVirtualCluster, waitFor, type Host } from '../virtual-clusters.ts'
import {
  connectToBackupServer,
  createTicket,
  hasData,
  isBrokenConnection,
  scopeHints,
  TransferRejectedError,
  type Ticket,
} from './client.ts'
import { Contents } from './contents.ts'
import { requireVerifiedIsolation, warnIfOtherState } from './host-check.ts'
import { printInitNotes } from './init-notes.ts'
import { selectByName, type SelectionOptions } from './selection.ts'
import { readSummaries, type Summary } from './summary.ts'
import { prepareTarget, requireNoData, type Target } from './target.ts'
import { isServingPreviousSpec, readIncident } from '../../manager/api/lifecycle.ts'

/** What a user must know about a command that ends at each stage. */
const OUTCOMES = {
  requesting: 'has not changed the data; run it again',
  uploading: 'continues only if the manager has received the whole file; run it again to be sure',
  filling: 'continues only if the manager has received the whole file; run it again if the phase stays Waiting',
  uploaded: 'continues, and replaces the data',
} as const

export interface SelectedBackup extends Summary {
  /** The position of the backup in the file. */
  readonly index: number
  readonly file: string
  /** Whether this is the only backup in the file. */
  readonly alone: boolean
  readonly contents: Contents
}

/**
 * Verifies the file.
 * @param label names it in messages
 * @param names none selects all clusters
 * @throws CliError
 */
export async function selectBackups(
  file: string,
  label: string,
  names: readonly string[],
  options: SelectionOptions = {},
): Promise<SelectedBackup[]> {
  const contents = new Map<BackupHeader, Contents>()
  const getContents = (head: BackupHeader): Contents =>
    contents.get(head) ?? contents.set(head, new Contents()).get(head)!
  const found = await readSummaries(createReadStream(file), (item, head) => getContents(head).add(item)).catch(
    (error: unknown) => {
      throw error instanceof BackupError
        ? new CliError(`${label}: ${error.message}`, exitCodes.failed, error.hint)
        : error
    },
  )
  const all = found.map((one, index) => ({
    ...one,
    index,
    file,
    alone: found.length === 1,
    contents: getContents(one.head),
  }))
  return selectByName(all, names, options)
}

/** Warns if the name of the saved cluster now belongs to another one, which may have no backup of its own yet. */
export async function warnIfRecreated(host: Host, { virtualCluster, state }: BackupHeader): Promise<void> {
  const { namespace, name } = virtualCluster
  const current = await host.client
    .get(resources.virtualclusters, name, { namespace })
    .catch(ignoreReasons('NotFound', 'Forbidden'))
  if (current !== undefined && (current.metadata.annotations?.[STATE_ANNOTATION] ?? current.metadata.uid) !== state.id)
    host.notify(
      `warning: this backup is of an earlier virtual cluster named ${namespace}/${name}, not of the one created at ${current.metadata.creationTimestamp!}`,
    )
}

export interface RestoreSettings {
  readonly as?: string | undefined
  readonly namespace?: string | undefined
  readonly newVolumes?: boolean | undefined
  /** The caller's name of `newVolumes`. @default '--new-volumes' */
  readonly newVolumesOption?: string
  /** Lets the host delete the volumes and snapshots that are newer than the backup. @default they are retained */
  readonly deleteNewerVolumes?: boolean | undefined
  /** Lets the cluster come back with weaker isolation settings or host rules than its backup records. @default false */
  readonly allowWeakerIsolation?: boolean | undefined
  /** Allows a downgrade, or a skipped minor version, to this Kubernetes version. */
  readonly acceptVersion?: string | undefined
  /** Changes the saved spec, from which the restore creates the VirtualCluster. */
  readonly changeSpec?: ((saved: object) => object) | undefined
  /** Fails with an AdoptedDataError if the store still has the data of a lost VirtualCluster of this name. @default false */
  readonly keepsAdoptedData?: boolean
  /** Called if the VirtualCluster that the restore has created continues an earlier one. Only a check before the upload can tell. */
  readonly onAdopted?: () => void
  /** Leaves out the objects of `oversizedKeys`. @default false */
  readonly skipOversized?: boolean
  readonly timeoutSeconds: number
}

/** Returns the cluster that gets a backup. `as` asks for a copy even with the saved name. */
export function resolveTarget(
  saved: { readonly namespace: string; readonly name: string },
  { as, namespace = saved.namespace }: Pick<RestoreSettings, 'as' | 'namespace'>,
): { readonly namespace: string; readonly name: string; readonly copy: boolean } {
  return { namespace, name: as ?? saved.name, copy: as !== undefined || namespace !== saved.namespace }
}

export const createEarlierManagerError = (): CliError =>
  new CliError(
    'the manager is of an earlier release, which deletes the volumes and snapshots that are newer than the backup',
    exitCodes.failed,
    'Upgrade the manager with "tenantry install", or accept the deletion with --delete-newer-volumes.',
  )

/** Returns the VirtualCluster once it has the data. @throws CliError */
export async function restoreBackup(
  unscoped: Host,
  { head, index, objects, claims, strayKeys, oversizedKeys, file, alone }: SelectedBackup,
  settings: RestoreSettings,
): Promise<VirtualCluster> {
  const from = head.virtualCluster
  const { newVolumes = false, timeoutSeconds } = settings
  const { namespace, name, copy } = resolveTarget(from, settings)
  const host = scopeHints(unscoped, namespace)
  const own = createTicket(
    'restore',
    settings.acceptVersion ? { [ACCEPT_VERSION_ANNOTATION]: settings.acceptVersion } : {},
  )
  const skipped = new Set(settings.skipOversized === true ? oversizedKeys : [])
  let stage: keyof typeof OUTCOMES = 'requesting'
  const describeOutcome = (): string => `note: the restore of virtual cluster "${name}" ${OUTCOMES[stage]}`
  const reportOutcome = (error: unknown): void => {
    if (isBrokenConnection(error) || toCliError(error).code === exitCodes.timeout) host.notify(describeOutcome())
  }
  using notice = new DisposableStack()
  notice.adopt(host.notifyOnInterrupt?.(describeOutcome), (cancel) => cancel?.())
  let target: Target | undefined
  let isEarlierManager = false
  try {
    target = await prepareTarget(host, {
      name,
      namespace,
      copy,
      head,
      own,
      changeSpec: settings.changeSpec,
      allowWeakerIsolation: settings.allowWeakerIsolation,
      newVolumes,
      timeoutSeconds,
    })
    await using server = await connectToBackupServer(host, target.object, own, timeoutSeconds).catch(
      async (error: unknown) => {
        // A cluster that has got other data starts, and its new kubeconfig Secret can invalidate the endpoint.
        if (copy) await requireNoData(host, namespace, name)
        throw error
      },
    )
    if (copy) await requireNoData(host, namespace, name)
    if (settings.keepsAdoptedData === true) await requireNoAdoptedData(host, namespace, name, timeoutSeconds)
    if (target.created && hasAdoptedState(await getVirtualCluster(host, namespace, name))) settings.onAdopted?.()
    const deleteNewerVolumes = settings.deleteNewerVolumes === true
    // A new VirtualCluster may have adopted the data of a lost one.
    const hasVolumes = (now: VirtualCluster): boolean => hasData(now) || hasAdoptedState(now)
    isEarlierManager = !server.retainsVolumes
    if (isEarlierManager && !copy && !deleteNewerVolumes && hasVolumes(await getVirtualCluster(host, namespace, name)))
      throw createEarlierManagerError()
    if (!server.checksIsolation) requireVerifiedIsolation(target)
    // The manager recognizes a copy by a header that names another cluster.
    const needsOtherName = copy && name === from.name && namespace === from.namespace
    const sent = needsOtherName ? { ...head, virtualCluster: { ...from, name: `${name}.original` } } : head
    const open = () =>
      alone && skipped.size === 0 && !needsOtherName
        ? createReadStream(file)
        : compressBackup(readBackupLines(file, index, sent, skipped))
    stage = copy ? 'filling' : 'uploading'
    await server.put(open, { newVolumes, deleteNewerVolumes }, target.acceptedFields)
    stage = 'uploaded'
  } catch (error) {
    const isDeleted = await target?.undo().catch(() => false)
    if (isDeleted) stage = 'requesting'
    reportOutcome(error)
    if (oversizedKeys.length > skipped.size)
      host.notify('note: "tenantry restore --skip-oversized" leaves out the objects that are too large')
    const unfitFields = error instanceof TransferRejectedError ? error.fields : []
    if (target !== undefined && unfitFields.some((field) => field === 'isolation' || field === 'storeLimit'))
      host.notify(
        target.created
          ? 'note: "tenantry restore --set KEY=VALUE" changes the saved spec, as in --set isolation.quota.pods=50'
          : `note: the backup must fit the current spec of virtual cluster "${name}"; change it with "${host.again(`create ${name} --upgrade`)} --set …"`,
      )
    const cause = isBrokenConnection(error) ? ': the connection to the manager failed' : ''
    const failure = toCliError(error, `cannot restore virtual cluster "${name}"${cause}`)
    // The hint of a timeout refers to the cluster's status.
    if (isDeleted && failure.code === exitCodes.timeout)
      throw new CliError(failure.message, failure.code, 'The empty virtual cluster was deleted.')
    throw failure
  }
  const now = await waitUntilRestored(host, target.object, own, timeoutSeconds).catch((error: unknown) => {
    reportOutcome(error)
    throw error
  })
  notice.dispose()
  if (isEarlierManager)
    await addAnnotations(host.client, resources.virtualclusters, now, {
      [RESTORED_BACKUP_ANNOTATION]: identifyBackup(head),
    })
  const source = namespace === from.namespace ? from.name : `${from.namespace}/${from.name}`
  const state = now.status?.phase === 'Paused' ? 'is paused and ' : ''
  host.notify(
    `virtual cluster "${name}" in namespace "${namespace}" ${state}${copy ? `is a copy of "${source}"` : 'was restored to its state'} at ${head.taken.replace(/\.\d+Z$/, 'Z')}: ${formatCount(objects - skipped.union(new Set(strayKeys)).size, 'object')}`,
  )
  for (const key of strayKeys)
    host.notify(
      `warning: ${key} was not restored, because its apiVersion or kind is not that of the built-in resource; create it again if you need it`,
    )
  for (const key of skipped)
    host.notify(`warning: ${key} was not restored, because it exceeds the limit on the size or nesting of an object`)
  await printInitNotes(host, now, target.created)
  if (target.created && !copy && claims > 0) warnIfOtherState(host, head, now)
  printExpiryNotice(host, now)
  printAuditWarning(host, now)
  if (target.created && !copy)
    host.notify(
      `note: the kubeconfigs from the time of the backup are valid, even if they were revoked since; to revoke them, run "${host.again(`rotate-credentials ${name}`)}"`,
    )
  return now
}

export class AdoptedDataError extends CliError {}

/** Only the manager knows its store, so no check finds this data before the VirtualCluster exists. @throws CliError */
async function requireNoAdoptedData(host: Host, namespace: string, name: string, seconds: number): Promise<void> {
  if (!hasAdoptedState(await getVirtualCluster(host, namespace, name))) return
  const subject = `virtual cluster "${name}"`
  const done = (now: VirtualCluster | undefined): boolean | undefined => {
    if (readIncident(now?.status) !== undefined) return false
    return ['Running', 'Paused', 'Failed'].includes(now?.status?.phase ?? '') || undefined
  }
  if (await waitFor(host, { namespace, name, seconds, subject, done }))
    throw new AdoptedDataError(
      `${subject} continues with the data that the manager has kept of an earlier one of this name`,
      exitCodes.failed,
      'To replace that data with the backup, name the cluster in the command.',
    )
}

/** Yields the lines of the backup at one position in a file. */
async function* readBackupLines(
  file: string,
  wanted: number,
  head: BackupHeader,
  skipped: ReadonlySet<string>,
): AsyncGenerator<Buffer> {
  let index = -1
  for await (const part of readBackup(createReadStream(file))) {
    if ('head' in part) index++
    if (index > wanted) return
    if (index < wanted || ('item' in part && skipped.has(part.item.key))) continue
    if ('head' in part) yield Buffer.from(formatHeader(head))
    else if ('item' in part) yield formatItem(part.item.key, part.item.object === null ? undefined : part.item.bytes)
    else yield Buffer.from(formatTrailer(part.end - skipped.size))
  }
}

/**
 * Waits until the virtual cluster has the restored data. The manager reports that by removing the request and its own mark.
 * @param before the VirtualCluster before the upload
 * @throws CliError
 */
async function waitUntilRestored(
  host: Host,
  before: VirtualCluster,
  own: Ticket,
  timeoutSeconds: number,
): Promise<VirtualCluster> {
  const { namespace = '', name = '' } = before.metadata
  const uploaded = await getVirtualCluster(host, namespace, name)
  const isPending = ({ metadata: { resourceVersion, annotations = {} } }: VirtualCluster): boolean =>
    // The informer may not have the mark yet.
    Number(resourceVersion) < Number(uploaded.metadata.resourceVersion) ||
    annotations[TRANSFER_ANNOTATION]?.endsWith(own.hash) === true ||
    // After a rollback, the manager neither replaces nor removes an old mark.
    ![undefined, before.metadata.annotations?.[RESTORING_ANNOTATION]].includes(annotations[RESTORING_ANNOTATION])
  return waitFor(host, {
    namespace,
    name,
    seconds: timeoutSeconds,
    subject: `virtual cluster "${name}"`,
    done(now) {
      const { phase, conditions = [] } = now?.status ?? {}
      const ready = conditions.find(({ type }) => type === 'Ready')
      const isServing = phase === 'Running' || (now !== undefined && isServingPreviousSpec(now))
      // The manager retries every other failure, which may also be the reason for the restore.
      if (
        !isServing &&
        ready !== undefined &&
        (ready.reason === 'Invalid' || hasVersionFailed(findUnappliedVersion(now)))
      )
        throw new CliError(
          `virtual cluster "${name}" failed: ${ready.message}`,
          exitCodes.failed,
          `See "${host.again(`status ${name}`)}" for details.`,
        )
      return (isServing || phase === 'Paused' || phase === 'Pausing') && !isPending(now!) ? now : undefined
    },
  })
}
