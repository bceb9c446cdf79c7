/** The library's equivalents of `tenantry backup` and `tenantry restore`. */
import { resolve } from 'node:path'
import { timestamp } from '../machinery/codec/times.ts'
import { readCurrent } from '../manager/api/operations.ts'
import { runCommand, TIMEOUT_SECONDS } from './commands.ts'
import { openHandle, openOnHost, type ClusterReference, type TestVirtualCluster } from './handle.ts'
import type { HostCluster } from './host.ts'
import type { BackupLocation, RestoreOptions, RestoreResult, StoredBackup } from './options.ts'
import { listUnknownOptions, LOCATION_OPTIONS, RESTORE_OPTIONS } from './unknown-options.ts'

/** Writes a backup, which contains private keys and Secrets. An existing file is replaced. */
export async function backupVirtualCluster(cluster: ClusterReference, file: string): Promise<void> {
  const [{ saveBackup }, { openOutput }] = await Promise.all([
    import('../operations/backup/save.ts'),
    import('../operations/backup/output-file.ts'),
  ])
  const object = await readCurrent(cluster)
  await runCommand(cluster.host, async (host) => {
    await using output = await openOutput(resolve(file), { overwrite: true })
    const report = await saveBackup(host, object, output.stream, TIMEOUT_SECONDS)
    await output.commit()
    for (const line of report) host.notify(line)
  })
}

/** Lists the scheduled backups in a directory or below an `s3://` URL, the newest first. */
export async function listBackups({
  host,
  from,
  env = process.env,
  ...rest
}: BackupLocation & { readonly host: HostCluster }): Promise<StoredBackup[]> {
  for (const warning of listUnknownOptions(rest, LOCATION_OPTIONS)) host.reporting.warn(warning)
  const location = await import('../operations/backup/location.ts')
  return runCommand(host, async ({ notify }) => {
    const { directory } = await location.openLocation({ env, notify }, from)
    const files = await location.listBackups(directory)
    return files.map(({ name, time }) => ({ time: timestamp(time), location: directory.locate(name) }))
  })
}

export interface RestoredVirtualCluster extends TestVirtualCluster {
  readonly restored: RestoreResult
}

/** Restores one virtual cluster from a backup, as `tenantry restore` does. Disposing of the result deletes the cluster. */
export async function restoreVirtualCluster(
  options: RestoreOptions & { readonly host?: HostCluster },
): Promise<RestoredVirtualCluster> {
  const [{ spoolBackup }, { selectBackups }, { checkRestore, planRestore }, { applyPlan }, { formatBindingAdvice }] =
    await Promise.all([
      import('../operations/backup/spool.ts'),
      import('../operations/backup/restore.ts'),
      import('../operations/backup/plan.ts'),
      import('../operations/backup/restore-all.ts'),
      import('../cluster/backup/newer-volumes.ts'),
    ])
  const { from, name, identity, env = process.env } = options
  return openOnHost(options.host, async (cluster) => {
    for (const warning of listUnknownOptions(options, RESTORE_OPTIONS)) cluster.reporting.warn(warning)
    const { object, result } = await runCommand(cluster, async (host) => {
      // For the command, "-" is standard input.
      const location = from === '-' ? resolve(from) : from
      using spool = await spoolBackup({ env, identity, notify: host.notify }, location, 'the option identity')
      const found = await selectBackups(spool.path, from, name === undefined ? [] : [name])
      if (found.length !== 1) {
        const names = found.map(({ head: { virtualCluster } }) => `${virtualCluster.namespace}/${virtualCluster.name}`)
        throw new Error(`${from} has several virtual clusters (${names.join(', ')}); select one with the option name`)
      }
      const settings = { ...options, newVolumesOption: 'the option newVolumes', timeoutSeconds: TIMEOUT_SECONDS }
      const plan = await planRestore(host, await checkRestore(host, found[0]!, settings), settings)
      return await applyPlan(host, plan, settings)
    })
    const { changes, newerVolumes, lostClaims } = result
    const named = newerVolumes.map(({ kind, name, owner, outcome }) => ({ kind, name, owner, outcome }))
    const restored: RestoreResult = {
      newerVolumes: typeof changes === 'string' ? undefined : named,
      bindingAdvice: formatBindingAdvice(newerVolumes),
      lostClaims,
    }
    return Object.assign(await openHandle(cluster, object), { restored })
  })
}
