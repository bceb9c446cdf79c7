/** Replaces the admin kubeconfig of a virtual cluster and waits for the result. */
import { requestRotation } from '../manager/api/credentials.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from './errors.ts'
import { getVirtualCluster, waitFor, type Host } from './virtual-clusters.ts'

export async function rotateCredentials(host: Host, namespace: string, name: string, seconds: number): Promise<void> {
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
  host.notify(await waitFor(host, { namespace, name, seconds, subject: `the new credentials of ${subject}`, done }))
}
