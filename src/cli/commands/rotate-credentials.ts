import { requestRotation } from '../../manager/api/credentials.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { runForEach } from '../batch.ts'
import { hostOptions, readSeconds, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'
import { resolveNamespace } from '../namespace.ts'
import { printMessage } from '../output.ts'
import { getVirtualCluster, waitFor, type Host } from '../../operations/virtual-clusters.ts'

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
    await using host = await openHost(input)
    const namespace = await resolveNamespace(host, input)
    const managerWarning = await checkManagerLease(host.client)
    if (managerWarning !== undefined) printMessage(managerWarning)
    await runForEach(input.words, (name) =>
      rotate(host, namespace, name, seconds).catch((error: unknown) => {
        throw toCliError(error, `cannot rotate the credentials of virtual cluster "${name}"`)
      }),
    )
    printMessage('service account tokens and the certificates of nodes and other users stay valid')
    return exitCodes.ok
  },
}

async function rotate(host: Host, namespace: string, name: string, seconds: number): Promise<void> {
  const { metadata } = await getVirtualCluster(host, namespace, name)
  const { version, generation } = await requestRotation(host.client, metadata)
  const subject = `virtual cluster "${name}"`
  const done = (now: VirtualCluster | undefined): string | undefined => {
    if (now === undefined) throw new CliError(`${subject} was deleted`, exitCodes.notFound)
    const { phase, conditions, observedGeneration = 0, credentialsVersion } = now.status ?? {}
    if (observedGeneration < generation) return undefined
    // A concurrent rotation has the same effect.
    if (credentialsVersion === (now.spec.credentialsVersion ?? version))
      return `the earlier admin kubeconfigs of ${subject} are revoked; get the new one with "${host.again(`connect ${name}`)}"`
    if (phase === 'Paused') return `${subject} is paused; its admin kubeconfigs are revoked before it serves again`
    const ready = conditions?.find(({ type }) => type === 'Ready')
    if (ready?.reason !== 'Invalid') return undefined
    const hint = 'The earlier kubeconfigs stay valid until the spec is corrected.'
    throw new CliError(`${subject}: ${ready.message}`, exitCodes.failed, hint)
  }
  printMessage(await waitFor(host, { namespace, name, seconds, subject: `the new credentials of ${subject}`, done }))
}
