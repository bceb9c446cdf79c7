import { rmSync } from 'node:fs'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { openOutput } from '../../operations/backup/output-file.ts'
import { saveAll } from '../../operations/backup/save.ts'
import { hostOptions, readSeconds, readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { resolveTarget, type Target } from '../target.ts'
import { printMessage } from '../output.ts'
import { runOnSignal } from '../signals.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'
import { getVirtualCluster } from '../../operations/virtual-clusters.ts'

export const command: Command = {
  name: 'backup',
  summary: 'save all data of a virtual cluster to a file, without stopping it',
  usage: 'backup NAME …|--all [-o FILE]',
  options: {
    ...hostOptions,
    output: {
      type: 'string',
      short: 'o',
      value: 'FILE',
      aliases: ['file'],
      description: 'file to write; only a complete backup replaces an existing file',
      default: 'standard output',
    },
    'no-clobber': { type: 'boolean', description: 'fail instead of replacing an existing file' },
    all: { type: 'boolean', description: 'save all virtual clusters of the host, or of --namespace, to one file' },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait for each cluster', default: '60' },
  },
  words: [0, Infinity],
  isClusterName: (word) => !word.includes('://'),
  completesClusterNames: true,
  examples: [
    'tenantry backup team-a -o team-a.backup',
    'tenantry backup --all | aws s3 cp - s3://backups/tenantry',
    'tenantry restore team-a.backup',
  ],

  async run(input) {
    const all = input.options['all'] === true
    if (all === input.words.length > 0)
      throw new CliError(
        all ? '--all cannot be used with names' : `usage: tenantry ${command.usage}`,
        exitCodes.usage,
        'See "tenantry help backup".',
      )
    const url = input.words.find((word) => word.includes('://'))
    if (url !== undefined)
      throw new CliError(
        `"${url}" is not the name of a virtual cluster`,
        exitCodes.usage,
        'Write the backup to a file with -o FILE, or pipe it to a program that uploads it.',
      )
    const file = getOutputFile(input)
    const timeout = readSeconds(input, 'timeout') ?? 60
    // A reader of the messages that exits early must not end the backup.
    process.stderr.on('error', () => undefined)
    const scope = readString(input, 'namespace') ? 'namespace' : 'all'
    await using target = await resolveTarget(input, { intent: 'read', selection: { scope } })
    const { host } = target
    const objects = await getClusters(target)
    const managerWarning = await checkManagerLease(host.client)
    if (managerWarning !== undefined) printMessage(managerWarning)
    await using output = await openOutput(file, {
      overwrite: input.options['no-clobber'] !== true,
      notify: printMessage,
    })
    const { temporaryFile } = output
    using cleanup = new DisposableStack()
    // Even a part of a backup has private keys.
    if (temporaryFile !== undefined) cleanup.defer(runOnSignal(() => rmSync(temporaryFile, { force: true })))
    const { saved, failed } = await saveAll(host, objects, output.stream, timeout)
    if (saved.length > 0) await output.commit({ isComplete: failed.length === 0 })
    for (const line of saved.flat()) printMessage(line)
    if (failed.length > 0) throw failed.pop()!
    if (saved.length === 0)
      throw new CliError(
        'there is no virtual cluster with data, so no backup was written',
        all ? exitCodes.notFound : exitCodes.failed,
        'A virtual cluster gets its data when it first starts.',
      )
    printMessage(`${file ?? 'the backup'} contains private keys and Secrets; treat it as a secret`)
    return exitCodes.ok
  },
}

/** Values of -o that select an output format in other commands. */
const FORMATS: ReadonlySet<string> = new Set(['json', 'yaml', 'table', 'wide', 'name', 'text'])

/** Returns undefined for standard output. @throws CliError */
function getOutputFile(input: Input): string | undefined {
  const file = readString(input, 'output')
  if (file !== undefined && FORMATS.has(file))
    throw new CliError(
      `-o names the backup file, not an output format such as "${file}"`,
      exitCodes.usage,
      `A backup has one binary format. For a file named "${file}", write -o ./${file}.`,
    )
  if (file !== undefined && file !== '-') return file
  if (!process.stdout.isTTY) return undefined
  throw new CliError(
    'refusing to write binary data to a terminal',
    exitCodes.usage,
    'Name a file with -o FILE, or pipe the backup to another program.',
  )
}

async function getClusters({ clusters }: Target): Promise<readonly VirtualCluster[]> {
  if (clusters.length === 0) throw new CliError('there are no virtual clusters', exitCodes.notFound)
  try {
    return await Promise.all(
      clusters.map(async ({ host, namespace, name, listed }) => listed ?? getVirtualCluster(host, namespace, name)),
    )
  } catch (error) {
    throw toCliError(error, 'cannot read the virtual cluster')
  }
}
