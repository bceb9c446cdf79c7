/** Writes the backups of virtual clusters to a stream. */
import { PassThrough, type Writable } from 'node:stream'
import { formatDocsLink } from '../../build/links.ts'
import { ConnectionError } from '../../client/errors.ts'
import { hasNeverHadData, hasNewState, isRestoreTarget } from '../../manager/api/data-history.ts'
import { hasPhase } from '../../manager/api/readiness.ts'
import { findUnrevertedProblem, listUnappliedPaths } from '../../manager/api/spec-in-force.ts'
import { STATE_ANNOTATION, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { checkManagerLease, isNamespaceUnserved } from '../manager-liveness.ts'
import { formatCount } from '../plural.ts'
import { waitFor, type Host } from '../virtual-clusters.ts'
import {
  connectToBackupServer,
  cancelTransfer,
  createTicket,
  hasData,
  isBrokenConnection,
  isRestoreRequested,
  scopeHints,
  TransferConflictError,
} from './client.ts'
import { FitCheck } from './fit.ts'
import { writeChunk } from './output-file.ts'
import { readSummaries, type Summary } from './summary.ts'

const FIRST_STATUS_TIMEOUT_SECONDS = 30

interface Progress {
  /** Whether any bytes have been written. */
  hasWritten: boolean
}

/** Returns the lines that report the backup. The caller prints them once the output is stored. */
export async function saveBackup(
  host: Host,
  object: VirtualCluster,
  out: Writable,
  timeoutSeconds: number,
  progress: Progress = { hasWritten: false },
): Promise<string[]> {
  const { name, namespace } = object.metadata
  // The request of the backup would replace that of the restore, without which a new cluster starts empty.
  if (isRestoreRequested(object) && !hasData(object))
    throw new CliError(
      `virtual cluster "${name!}" has no data yet, because it waits for an unfinished restore`,
      exitCodes.failed,
      'Wait for that restore, or repeat it if it was interrupted.',
    )
  const own = createTicket('backup')
  try {
    await using server = await connectToBackupServer(host, object, own, timeoutSeconds)
    const fit = new FitCheck(object)
    const { objects, bytes, boundClaims, oversizedKeys } = await copy(await server.get(), out, progress, fit)
    const lines: string[] = []
    lines.push(
      `virtual cluster "${name!}" in namespace "${namespace!}" saved: ${formatCount(objects, 'object')}, ${Math.ceil(bytes / 1000)} kB`,
    )
    if (boundClaims > 0)
      lines.push(
        `note: the backup of "${name!}" lacks the volume data of ${formatCount(boundClaims, 'bound claim')}; see ${formatDocsLink('operations/backup-and-restore.md#volume-data')}`,
      )
    const problem = fit.finish()
    if (problem !== undefined)
      lines.push(
        `warning: the backup of "${name!}" does not fit its own settings: ${problem}. Restore it with other settings, as with "tenantry restore --set"`,
      )
    const invalid = findUnrevertedProblem(object)
    const reverted = listUnappliedPaths(object)
    if (reverted.length > 0)
      lines.push(
        `note: the backup of "${name!}" has the values in force instead of the unapplied ${reverted.join(', ')}`,
      )
    if (invalid !== undefined)
      lines.push(
        `warning: the backup of "${name!}" has its invalid spec, so a new cluster needs "tenantry restore --set": ${invalid}`,
      )
    for (const key of oversizedKeys)
      lines.push(
        `warning: ${key} exceeds the limit on the size or nesting of an object; only "tenantry restore --skip-oversized" restores this backup, without that object`,
      )
    return lines
  } catch (error) {
    // EPIPE comes from the output, and a ConnectionError from the host.
    const hasOtherSource = (error as NodeJS.ErrnoException).code === 'EPIPE' || error instanceof ConnectionError
    if (hasOtherSource || !isBrokenConnection(error)) throw error
    throw new CliError(
      'the connection to the manager ended before the backup was complete',
      exitCodes.failed,
      'A restart, pause, restore or engine change can end a backup, as can an output that stalls. Run the command again.',
    )
  } finally {
    await cancelTransfer(host, object, own).catch(() => undefined)
  }
}

/** Copies a backup to the output and verifies it with the reader that restore uses. */
async function copy(
  file: AsyncIterable<Buffer>,
  out: Writable,
  progress: Progress,
  fit: FitCheck,
): Promise<Summary & { readonly bytes: number }> {
  const verifier = new PassThrough()
  const summary = readSummaries(verifier, (item) => fit.add(item))
  summary.catch(() => verifier.destroy())
  let bytes = 0
  try {
    for await (const piece of file) {
      bytes += piece.length
      progress.hasWritten = true
      await Promise.all([writeChunk(verifier, piece).catch(() => summary), writeChunk(out, piece)])
    }
    verifier.end()
  } catch (error) {
    verifier.destroy()
    throw error
  }
  return { ...(await summary)[0]!, bytes }
}

export interface SaveResult {
  /** The report of each virtual cluster that the output has. See {@link saveBackup}. */
  readonly saved: string[][]
  /** All but the last are printed already. */
  readonly failed: CliError[]
}

/** Continues after a virtual cluster fails, and skips those that have never had data. */
export async function saveAll(
  host: Host,
  objects: readonly VirtualCluster[],
  out: Writable,
  timeoutSeconds: number,
): Promise<SaveResult> {
  const saved: string[][] = []
  const failed: CliError[] = []
  for (const object of objects) {
    const { name = '', namespace = '' } = object.metadata
    const subject = `virtual cluster "${name}" in namespace "${namespace}"`
    const skip = (): void => host.notify(`note: ${subject} is skipped, because it has never had data`)
    const progress = { hasWritten: false }
    try {
      if (await isEmptyAndUnanswered(host, object)) {
        skip()
        continue
      }
      // Without a manager, every further cluster would use up the timeout too.
      if (failed.at(-1)?.code === exitCodes.timeout && (await checkManagerLease(host.client)) !== undefined)
        throw new CliError('no manager is running', exitCodes.timeout, 'Start the manager, and run the command again.')
      saved.push(await saveBackup(scopeHints(host, namespace), object, out, timeoutSeconds, progress))
    } catch (error) {
      const { message, code, hint } = toCliError(error)
      const failure = new CliError(`cannot save ${subject}: ${message}`, code, hint)
      // A partial backup makes the whole file unreadable.
      if (progress.hasWritten) throw failure
      if (error instanceof TransferConflictError && (await wasEmpty(host, object))) {
        skip()
        continue
      }
      for (const before of failed.slice(-1)) host.notify(`tenantry: ${before.message}`)
      failed.push(failure)
    }
  }
  return { saved, failed }
}

/** Whether the cluster has never had data, and no manager would answer: it is being deleted, or none serves its namespace. */
async function isEmptyAndUnanswered({ client }: Host, object: VirtualCluster): Promise<boolean> {
  const { annotations, deletionTimestamp, namespace = '' } = object.metadata
  if (hasPhase(object)) return deletionTimestamp !== undefined && hasNeverHadData(object)
  if (annotations?.[STATE_ANNOTATION] !== undefined || isRestoreTarget(object)) return false
  return isNamespaceUnserved(client, namespace)
}

/**
 * Tells why the manager had nothing to save. The status alone proves nothing, because that of an earlier release may not show a
 * restore into a paused cluster.
 */
async function wasEmpty(host: Host, object: VirtualCluster): Promise<boolean> {
  if (hasPhase(object) || isRestoreTarget(object)) return hasNeverHadData(object)
  // Only its first status tells a new VirtualCluster from one whose data is lost.
  const { name = '', namespace = '', uid } = object.metadata
  const reconciled = await waitFor(host, {
    namespace,
    name,
    seconds: FIRST_STATUS_TIMEOUT_SECONDS,
    subject: `the status of virtual cluster "${name}"`,
    done: (now) => (now?.metadata.uid === uid && Boolean(now?.status?.observedGeneration) ? now : undefined),
  }).catch(() => undefined)
  // A cluster that has started meanwhile had no data when the command began.
  return reconciled !== undefined && hasNewState(reconciled)
}
