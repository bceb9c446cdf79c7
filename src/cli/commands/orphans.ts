import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { deleteOrphan, findManagerNamespace, listOrphans } from '../../operations/orphans.ts'
import { hostOptions, outputOption, readSeconds, readString, type Command } from '../command.ts'
import { openHost } from '../host.ts'
import { formatTable, print, printMessage } from '../output.ts'

export const command: Command = {
  name: 'orphans',
  summary: 'list or delete stored data that has no VirtualCluster',
  usage: 'orphans [--delete ID …]',
  options: {
    ...hostOptions,
    namespace: {
      ...hostOptions['namespace']!,
      description: "namespace of the manager's Lease",
      default: 'that of the only manager',
    },
    delete: {
      type: 'boolean',
      description: 'delete the states with these ids, and their pods and volumes on the host',
    },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait for the manager', default: '120' },
    ...outputOption,
  },
  words: [0, Infinity],
  examples: ['tenantry orphans'],

  async run(input) {
    const deletes = input.options['delete'] === true
    if (deletes !== input.words.length > 0 || input.words.some((id) => !/^\S+$/.test(id)))
      throw new CliError(`usage: tenantry ${command.usage}`, exitCodes.usage, 'See "tenantry help orphans".')
    const timeoutSeconds = readSeconds(input, 'timeout') ?? 120
    await using host = await openHost(input)
    try {
      const namespace = await findManagerNamespace(host, readString(input, 'namespace'))
      const target = { client: host.client, namespace, timeoutSeconds }
      for (const id of new Set(input.words)) {
        await deleteOrphan(target, id)
        printMessage(`state ${id} deleted`)
      }
      if (deletes) return exitCodes.ok
      const orphans = await listOrphans(target)
      if (orphans.length === 0) printMessage('all stored data has a VirtualCluster')
      const rows = orphans.map(({ id, virtualCluster = '<unknown>', created = '<unknown>', sizeBytes }) => [
        id,
        virtualCluster,
        created,
        `${Math.ceil(sizeBytes / 1000)} kB`,
      ])
      print(readString(input, 'output'), orphans, () =>
        rows.length === 0 ? '' : formatTable(['ID', 'VIRTUAL CLUSTER', 'CREATED', 'SIZE'], rows),
      )
      return exitCodes.ok
    } catch (error) {
      throw toCliError(error, `cannot ${deletes ? 'delete' : 'list'} stored data`)
    }
  },
}
