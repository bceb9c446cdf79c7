import { uninstall } from '../../operations/uninstall.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { exitCodes } from '../../operations/errors.ts'
import { openCluster } from '../host.ts'
import { clusterOptions } from '../installation.ts'
import { printMessage } from '../output.ts'
import { DEFAULT_NAMESPACE } from '../../operations/virtual-clusters.ts'

export const command: Command = {
  name: 'uninstall',
  summary: 'remove the manager from a cluster',
  usage: 'uninstall [OPTIONS]',
  options: {
    ...clusterOptions,
    'delete-virtual-clusters': {
      type: 'boolean',
      description: 'first delete every virtual cluster and all its objects',
    },
    'delete-data': { type: 'boolean', description: 'also delete the volume with the stored data and audit logs' },
    timeout: {
      type: 'string',
      value: 'TIME',
      description: 'how long to wait for virtual clusters to be deleted',
      default: '300',
    },
  },
  words: [0, 0],
  examples: ['tenantry uninstall', 'tenantry uninstall --delete-virtual-clusters --delete-data'],

  async run(input) {
    const namespace = readString(input, 'namespace') ?? DEFAULT_NAMESPACE
    const timeout = readSeconds(input, 'timeout') ?? 300
    await using host = await openCluster(input)
    await uninstall(host, {
      namespace,
      timeoutSeconds: timeout,
      deletesClusters: input.options['delete-virtual-clusters'] === true,
      deletesData: input.options['delete-data'] === true,
    })
    printMessage(`namespace ${namespace} is kept; "kubectl delete namespace ${namespace}" removes it`)
    return exitCodes.ok
  },
}
