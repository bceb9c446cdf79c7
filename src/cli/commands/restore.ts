import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { timestamp } from '../../machinery/codec/times.ts'
import {
  createUrlError,
  listBackups,
  openLocation,
  readLocation,
  type Location,
} from '../../operations/backup/location.ts'
import { requireOwnDirectory, selectAt } from '../../operations/backup/point-in-time.ts'
import { restoreBackup, selectBackups, warnIfRecreated } from '../../operations/backup/restore.ts'
import { spoolBackup } from '../../operations/backup/spool.ts'
import { applySetFlags } from '../cluster-manifest.ts'
import { hostOptions, readSeconds, readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { locationOptions, readLocationSettings } from '../flags/backup-location.ts'
import { acceptVersionOption, readVersion } from '../flags/kubernetes.ts'
import { findCommonNamespace, parseClusterName } from '../cluster-names.ts'
import { openHost } from '../host.ts'
import { readNamespaceOption } from '../namespace.ts'
import { formatTable, print, printMessage } from '../output.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'

export const command: Command = {
  name: 'restore',
  summary: 'restore virtual clusters from a backup',
  usage: 'restore FILE|DIR|s3://URL [NAME …] [--at TIME] [--as NAME]',
  options: {
    ...hostOptions,
    namespace: {
      ...hostOptions['namespace']!,
      description: 'namespace to restore into; clusters from other namespaces become copies',
      default: 'the namespace recorded in the backup',
    },
    at: {
      type: 'string',
      value: 'TIME',
      description: 'use the newest backup at or before this time: 10m for ten minutes ago, or 2026-03-10T14:30:00Z',
    },
    as: { type: 'string', value: 'NAME', description: 'name to restore to; another name makes a copy with new keys' },
    'new-volumes': {
      type: 'boolean',
      description: 'provision empty volumes for claims whose volumes are missing on the host',
      default: 'only for copies',
    },
    'delete-newer-volumes': {
      type: 'boolean',
      description: 'delete the data of claims and snapshots that the backup lacks, unless their policy is Retain',
      default: 'the data is retained',
    },
    set: {
      type: 'string',
      value: 'KEY=VALUE,…',
      description:
        'change the saved spec of a virtual cluster that the restore creates, such as isolation.quota.pods=50',
      multiple: true,
    },
    ...acceptVersionOption,
    'skip-oversized': { type: 'boolean', description: 'leave out objects beyond the limits on size and nesting' },
    identity: {
      type: 'string',
      value: 'FILE',
      description: 'file with the private key of age for an encrypted backup',
    },
    ...locationOptions,
    list: {
      type: 'boolean',
      description: 'list the scheduled backups of a directory or s3:// URL instead of restoring the newest',
    },
    print: { type: 'boolean', description: 'write the stored backup to standard output instead of restoring it' },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '120' },
  },
  words: [1, Infinity],
  examples: [
    'tenantry restore team-a.backup',
    'tenantry restore team-a.backup --as team-a-copy',
    'tenantry restore all.backup team-a team-b',
    'aws s3 cp s3://backups/tenantry - | tenantry restore -',
  ],

  async run(input) {
    const [file = '', ...names] = input.words
    const url = names.find((word) => word.includes('://'))
    if (url !== undefined) throw createUrlError(url)
    if (input.options['list'] === true || input.options['print'] === true) {
      await inspect(input, file)
      return exitCodes.ok
    }
    const as = readString(input, 'as')
    const copies = as === undefined ? [] : [parseClusterName(as)]
    const namespace = findCommonNamespace(copies, readNamespaceOption(input))
    const settings = readLocationSettings(input)
    using spool = await spoolBackup(settings, file)
    const options = {
      as: copies[0]?.name,
      namespace,
      newVolumes: input.options['new-volumes'] === true,
      deleteNewerVolumes: input.options['delete-newer-volumes'] === true,
      changeSpec: input.options['set'] === undefined ? undefined : (saved: object) => applySetFlags(input, saved),
      acceptVersion: readVersion(input, 'accept-version'),
      skipOversized: input.options['skip-oversized'] === true,
      timeoutSeconds: readSeconds(input, 'timeout') ?? 120,
    }
    const { selection } = spool
    // In a directory, the file name has decided. The time in the header is slightly later.
    const at = selection ? undefined : settings.at
    const wanted = await selectBackups(spool.path, file, names, { as: options.as, namespace, at })
    if (selection?.hasOtherData === true && names.length === 0)
      for (const { head } of wanted) requireOwnDirectory(file.includes('://') ? file : resolve(file), head)
    await using host = await openHost(input)
    const managerWarning = await checkManagerLease(host.client)
    if (managerWarning !== undefined) printMessage(managerWarning)
    if (settings.at !== undefined) for (const { head } of wanted) await warnIfRecreated(host, head)
    for (const one of wanted) await restoreBackup(host, one, options)
    return exitCodes.ok
  },
}

async function printBackups({ directory }: Location, at = Infinity): Promise<void> {
  const files = await listBackups(directory)
  const newest = selectAt(files, at, `in ${directory.locate('')}`)
  const rows = files.slice(files.indexOf(newest)).map(({ name, time }) => [timestamp(time), directory.locate(name)])
  print(undefined, rows, () => formatTable(['TAKEN', 'LOCATION'], rows))
}

/** Serves --list and --print, which need no host. */
async function inspect(input: Input, file: string): Promise<void> {
  const isPrint = input.options['print'] === true
  if (isPrint && input.options['list'] === true)
    throw new CliError('--list and --print are mutually exclusive', exitCodes.usage)
  if (isPrint && process.stdout.isTTY)
    throw new CliError(
      '--print writes binary data, but standard output is a terminal',
      exitCodes.usage,
      'Redirect it to a file or another program.',
    )
  const settings = readLocationSettings(input)
  try {
    const location = await openLocation(settings, file)
    if (!isPrint) return await printBackups(location, settings.at)
    if (settings.at !== undefined && location.name !== undefined)
      throw new CliError(
        `--print with --at needs a directory, but ${file} is one file`,
        exitCodes.usage,
        'Remove --at.',
      )
    await pipeline((await readLocation(location, settings)).bytes, process.stdout, { end: false })
  } catch (error) {
    throw toCliError(error, `cannot read ${file}`)
  }
}
