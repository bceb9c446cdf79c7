/** Waits for the rollouts of the manager and the DNS pods, and reports their progress. */
import type { Client, Informer } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { workloads } from '../controllers/resources.ts'
import { DNS_NAME } from './dns.ts'
import { describeDnsProgress, describeProgress } from './progress.ts'
import { NAME } from './workload.ts'

export interface WaitOptions {
  readonly namespace: string
  /** Name of the claim that holds the data, if there is one. */
  readonly claim: string | undefined
  readonly replicas: number
  readonly signal: AbortSignal
  /** Called whenever the reason for waiting changes. */
  onWait(message: string): void
}

/** Resolves once the manager and the DNS pods are ready. @throws the reason of the signal */
export async function waitForManager(client: Client, options: WaitOptions): Promise<void> {
  const { namespace, claim, replicas, signal, onWait } = options
  const named = (name: string) => ({ namespace, fieldSelector: `metadata.name=${name}` })
  const about = (name: string) =>
    client.informer(resources.events, { namespace, fieldSelector: `involvedObject.name=${name}` })
  // A rollout replaces the pod with the highest number first.
  const podNames = Array.from({ length: replicas }, (_, i) => `${NAME}-${replicas - 1 - i}`)
  const sets = client.informer(workloads.statefulsets, named(NAME))
  const pods = podNames.map((name) => client.informer(resources.pods, named(name)))
  const deployments = client.informer(resources.deployments, named(DNS_NAME))
  const claims = claim === undefined ? undefined : client.informer(resources.persistentvolumeclaims, named(claim))
  const events = [about(NAME), ...podNames.map(about), ...(claim === undefined ? [] : [about(claim)])]
  const all: Informer[] = [sets, ...pods, deployments, ...(claims === undefined ? [] : [claims]), ...events]
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const aborted = (): void => reject(signal.reason as Error)
  let lastReason = ''
  const check = (): void => {
    if (!all.every((informer) => informer.synced)) return
    const shared = {
      set: sets.get(namespace, NAME),
      claim: claim === undefined ? undefined : claims!.get(namespace, claim),
      events: events.flatMap((informer) => informer.list()),
    }
    const waiting = podNames
      .map((name, i) => {
        const progress = describeProgress({ ...shared, pod: pods[i]!.get(namespace, name) })
        return replicas === 1 ? progress : { ...progress, message: `${name}: ${progress.message}` }
      })
      .find(({ done }) => !done)
    const { done, message } = waiting ?? describeDnsProgress(deployments.get(namespace, DNS_NAME))
    if (done) return resolve()
    if (message !== lastReason) onWait(message)
    lastReason = message
  }
  const stops = all.map((informer) => informer.onEvent(check))
  signal.addEventListener('abort', aborted)
  try {
    signal.throwIfAborted()
    Promise.all(all.map((informer) => informer.ready())).then(check, reject)
    await promise
  } finally {
    signal.removeEventListener('abort', aborted)
    for (const stop of stops) stop()
  }
}
