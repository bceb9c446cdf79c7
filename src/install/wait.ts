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
  readonly signal: AbortSignal
  /** Called whenever the reason for waiting changes. */
  onWait(says: string): void
}

/** Resolves once the manager and the DNS pods are ready. @throws the reason of the signal */
export async function waitForManager(client: Client, options: WaitOptions): Promise<void> {
  const { namespace, claim, signal, onWait } = options
  const named = (name: string) => ({ namespace, fieldSelector: `metadata.name=${name}` })
  const about = (name: string) =>
    client.informer(resources.events, { namespace, fieldSelector: `involvedObject.name=${name}` })
  const pod = `${NAME}-0`
  const sets = client.informer(workloads.statefulsets, named(NAME))
  const pods = client.informer(resources.pods, named(pod))
  const deployments = client.informer(resources.deployments, named(DNS_NAME))
  const claims = claim === undefined ? undefined : client.informer(resources.persistentvolumeclaims, named(claim))
  const events = [about(NAME), about(pod), ...(claim === undefined ? [] : [about(claim)])]
  const all: Informer[] = [sets, pods, deployments, ...(claims === undefined ? [] : [claims]), ...events]
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const aborted = (): void => reject(signal.reason as Error)
  let lastReason = ''
  const check = (): void => {
    if (!all.every((informer) => informer.synced)) return
    const manager = describeProgress({
      set: sets.get(namespace, NAME),
      pod: pods.get(namespace, pod),
      claim: claim === undefined ? undefined : claims!.get(namespace, claim),
      events: events.flatMap((informer) => informer.list()),
    })
    const { done, says } = manager.done ? describeDnsProgress(deployments.get(namespace, DNS_NAME)) : manager
    if (done) return resolve()
    if (says !== lastReason) onWait(says)
    lastReason = says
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
