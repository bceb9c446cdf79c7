/** The kubeconfig context of a port-forward that `connect` keeps open. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { announceReady } from '../background.ts'
import type { OpenHost } from '../host.ts'
import { printMessage } from '../output.ts'
import { waitForSignal } from '../signals.ts'
import { holdContext } from '../../operations/connect/held-context.ts'
import type { ContextTarget } from '../../operations/connect/contexts.ts'

export interface ForwardedContext {
  /** The kubeconfig file that gets the context. */
  readonly file: string
  readonly context: string
  readonly kubeconfig: string
  readonly server: string
  readonly destination: ContextTarget
  /** Ends the message about the added context. */
  readonly replaced: string
}

/** Keeps a context for the port-forward until this process is stopped or the virtual cluster is deleted. */
export async function keepContext(
  host: OpenHost,
  cluster: VirtualCluster,
  { file, context, kubeconfig, server, destination, replaced }: ForwardedContext,
): Promise<void> {
  const ended = waitForSignal()
  const ready = (): void => {
    printMessage(`context "${context}" added to ${file} and set as current until this command exits${replaced}`)
    announceReady('connected')
  }
  const held = { name: context, kubeconfig, server, destination }
  const how = await holdContext(file, held, ready, Promise.race([ended, waitUntilDeleted(host.client, cluster)]))
  printMessage(
    how === 'taken'
      ? `context "${context}" was removed or replaced by another command`
      : `context "${context}" removed from ${file}`,
  )
}

/** Resolves when a virtual cluster has been deleted. */
function waitUntilDeleted(
  host: Client,
  { metadata: { namespace = '', name = '', uid } }: VirtualCluster,
): Promise<void> {
  const informer = host.informer(resources.virtualclusters, { namespace, fieldSelector: `metadata.name=${name}` })
  return new Promise((resolve) => {
    const check = (): void => {
      if (informer.get(namespace, name)?.metadata.uid === uid) return
      printMessage(`virtual cluster "${name}" was deleted`)
      resolve()
    }
    informer.ready().then(
      () => {
        informer.onEvent(check)
        check()
      },
      () => undefined,
    )
  })
}
