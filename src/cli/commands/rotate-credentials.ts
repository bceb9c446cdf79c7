import { rotateCredentials } from '../../operations/credentials.ts'
import { runForEach } from '../batch.ts'
import { hostOptions, readSeconds, type Command } from '../command.ts'
import { exitCodes, toCliError } from '../../operations/errors.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'
import { resolveTarget } from '../target.ts'
import { printMessage } from '../output.ts'

export const command: Command = {
  name: 'rotate-credentials',
  summary: 'replace the admin kubeconfig of virtual clusters and revoke all earlier ones',
  usage: 'rotate-credentials NAME … [OPTIONS]',
  options: {
    ...hostOptions,
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
  },
  words: [1, Infinity],
  completesClusterNames: true,
  examples: ['tenantry rotate-credentials team-a'],

  async run(input) {
    const seconds = readSeconds(input, 'timeout') ?? 60
    await using target = await resolveTarget(input, { intent: 'change' })
    const managerWarning = await checkManagerLease(target.host.client)
    if (managerWarning !== undefined) printMessage(managerWarning)
    await runForEach(target, ({ host, namespace, name }) =>
      rotateCredentials(host, namespace, name, seconds).catch((error: unknown) => {
        throw toCliError(error, `cannot rotate the credentials of virtual cluster "${name}"`)
      }),
    )
    printMessage(
      'spec.kubeconfigSecrets gets new credentials too; other service account tokens and the certificates of nodes and other users stay valid',
    )
    return exitCodes.ok
  },
}
