/** Writes the backups of virtual clusters to a stream. */
import { PassThrough, type Writable } from 'node:stream'
import { formatDocsLink } from '../../build/links.ts'
import { ConnectionError } from '../../client/errors.ts'
import { listUnappliedPaths } from '../../manager/api/spec-in-force.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import { formatCount } from '../plural.ts'
import type { Host } from '../virtual-clusters.ts'
import {
  connectToBackupServer,
  cancelTransfer,
  createTicket,
  hasData,
  isBrokenConnection,
  isRestoreRequested,
  scopeHints,
} from './client.ts'
import { FitCheck } from './fit.ts'
import { writeChunk } from './output-file.ts'
import { readSummaries, type Summary } from './summary.ts'

interface Progress {
  /** Whether any bytes have been written. */
  hasWritten: boolean
}

export async function saveBackup(
  host: Host,
  object: VirtualCluster,
  out: Writable,
  timeoutSeconds: number,
  progress: Progress = { hasWritten: false },
): Promise<void> {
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
    host.notify(
      `virtual cluster "${name!}" in namespace "${namespace!}" saved: ${formatCount(objects, 'object')}, ${Math.ceil(bytes / 1000)} kB`,
    )
    if (boundClaims > 0)
      host.notify(
        `note: the backup of "${name!}" lacks the volume data of ${formatCount(boundClaims, 'bound claim')}; see ${formatDocsLink('operations/backup-and-restore.md#volume-data')}`,
      )
    const problem = fit.finish()
    if (problem !== undefined)
      host.notify(
        `warning: the backup of "${name!}" does not fit its own settings: ${problem}. Restore it with other settings, as with "tenantry restore --set"`,
      )
    const invalid = object.status?.conditions?.find(({ type }) => type === 'SpecValid')
    const reverted = listUnappliedPaths(object)
    if (reverted.length > 0)
      host.notify(
        `note: the backup of "${name!}" has the values in force instead of the unapplied ${reverted.join(', ')}`,
      )
    if (invalid !== undefined && !reverted.some((path) => invalid.message.includes(path)))
      host.notify(
        `warning: the backup of "${name!}" has its invalid spec, so a new cluster needs "tenantry restore --set": ${invalid.message}`,
      )
    for (const key of oversizedKeys)
      host.notify(
        `warning: ${key} exceeds the limit on the size or nesting of an object; only "tenantry restore --skip-oversized" restores this backup, without that object`,
      )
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

/** Continues after a virtual cluster fails. Returns the failures, all but the last of which it has printed. */
export async function saveAll(host: Host, objects: readonly VirtualCluster[], out: Writable, timeoutSeconds: number) {
  const failed: CliError[] = []
  for (const object of objects) {
    const progress = { hasWritten: false }
    try {
      // Without a manager, every further cluster would use up the timeout too.
      if (failed.at(-1)?.code === exitCodes.timeout && (await checkManagerLease(host.client)) !== undefined)
        throw new CliError('no manager is running', exitCodes.timeout, 'Start the manager, and run the command again.')
      await saveBackup(scopeHints(host, object.metadata.namespace!), object, out, timeoutSeconds, progress)
    } catch (error) {
      const { name = '', namespace = '' } = object.metadata
      const { message, code, hint } = toCliError(error)
      const failure = new CliError(
        `cannot save virtual cluster "${name}" in namespace "${namespace}": ${message}`,
        code,
        hint,
      )
      // A partial backup makes the whole file unreadable.
      if (progress.hasWritten) throw failure
      for (const before of failed.slice(-1)) host.notify(`tenantry: ${before.message}`)
      failed.push(failure)
    }
  }
  return failed
}
