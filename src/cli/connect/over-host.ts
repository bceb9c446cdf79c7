/** A port-forward to a virtual cluster through the API server of its host. */
import { isIP } from 'node:net'
import type { Connection } from '../../client/connection.ts'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { announce } from '../background.ts'
import type { OpenHost } from '../host.ts'
import { say } from '../output.ts'
import { interrupted } from '../signals.ts'
import { holdContext } from './held-context.ts'
import type { Leads } from './contexts.ts'
import { podBehind, type Service } from './way.ts'

export interface Local extends AsyncDisposable {
  /** The connection to the virtual cluster through the local port. */
  readonly connection: Connection
}

/** @param own the connection in the virtual cluster's kubeconfig @throws Error when the port is in use */
export async function openPort(
  host: OpenHost,
  service: Service,
  own: Connection,
  port: number | undefined,
): Promise<Local> {
  const { listenForward } = await import('../../client/port-forward/listen.ts')
  const resolve = () => podBehind(host.client, service)
  const listener = await listenForward({
    connection: host.connection,
    resolve,
    say,
    ...(port !== undefined && { port }),
  })
  const { hostname } = new URL(own.server)
  const tlsServerName = own.tlsServerName ?? (isIP(hostname) === 0 ? hostname : 'kubernetes')
  return {
    connection: { ...own, server: `https://127.0.0.1:${listener.port}`, tlsServerName },
    [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
  }
}

export interface Kept {
  /** The kubeconfig file that gets the context. */
  readonly file: string
  readonly context: string
  readonly kubeconfig: string
  readonly server: string
  readonly leads: Leads
}

/** Keeps a context for the port-forward until this process is stopped or the virtual cluster is deleted. */
export async function keep(
  host: OpenHost,
  cluster: VirtualCluster,
  { file, context, kubeconfig, server, leads }: Kept,
): Promise<void> {
  const ended = interrupted()
  const ready = (): void => {
    say(`context "${context}" added to ${file} and set as current until this command exits`)
    announce('connected')
  }
  const held = { name: context, kubeconfig, server, leads }
  const how = await holdContext(file, held, ready, Promise.race([ended, deleted(host.client, cluster)]))
  say(
    how === 'taken'
      ? `context "${context}" was removed or replaced by another command`
      : `context "${context}" removed from ${file}`,
  )
}

/** Resolves when a virtual cluster has been deleted. */
function deleted(host: Client, { metadata: { namespace = '', name = '', uid } }: VirtualCluster): Promise<void> {
  const informer = host.informer(resources.virtualclusters, { namespace, fieldSelector: `metadata.name=${name}` })
  return new Promise((resolve) => {
    const check = (): void => {
      if (informer.get(namespace, name)?.metadata.uid === uid) return
      say(`virtual cluster "${name}" was deleted`)
      resolve()
    }
    informer.ready().then(() => {
      informer.onEvent(check)
      check()
    }, () => undefined) // prettier-ignore
  })
}
