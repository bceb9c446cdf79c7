/** Streams the logs of a tenant's pods from the corresponding host pods. */
import type { LogQuery, LogSource } from '../../apiserver/connect/logs.ts'
import type { Streams } from '../../client/streams/streams.ts'
import { isSimulated } from '../../controllers/simulation/annotations.ts'
import { simulatedLog } from '../../controllers/simulation/log.ts'
import { errors } from '../../machinery/status.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import { forwardLog } from './forward.ts'
import { rewriteHostError } from './host-errors.ts'

export interface HostLogsOptions {
  /** Streams to the host's API server, with the manager's identity. */
  readonly streams: Pick<Streams, 'open'>
  /** The syncer, once it exists. */
  syncer(): Pick<Syncer, 'hostPod'>
  now(): number
  /** The maximum of concurrent log streams per tenant. @default 256 */
  readonly most?: number
}

/** The log source of a virtual cluster. */
export function createLogSource({ streams, syncer, now, most = 256 }: HostLogsOptions, stateId: string): LogSource {
  let open = 0
  return async (pod, query, _node, signal) => {
    const { namespace = '', name = '' } = pod.metadata
    const found = syncer().hostPod(stateId, namespace, name)
    if (found === undefined || found.pod['spec'].nodeName === undefined) {
      throw errors.badRequest(`container "${query.container}" in pod "${name}" is waiting to start: ContainerCreating`)
    }
    if (found.node !== undefined && isSimulated(found.node)) return simulatedLog(found.pod, query, now())
    if (open >= most) throw errors.tooManyRequests('too many log streams are open in this cluster', 1)
    signal.throwIfAborted()
    open++
    signal.addEventListener('abort', () => open--, { once: true })
    const hostMetadata = found.pod.metadata
    const path = `/api/v1/namespaces/${hostMetadata.namespace!}/pods/${hostMetadata.name!}/log?${formatLogQuery(query)}`
    return forwardLog(
      { streams, path, readErrorBody: (response) => rewriteHostError(response, hostMetadata, pod.metadata) },
      signal,
    )
  }
}

/** Builds the query from parsed options. The only strings among them are a timestamp and a validated container name. */
export function formatLogQuery(query: LogQuery): string {
  const { container, follow, previous, timestamps, tailLines, limitBytes, sinceSeconds, sinceTime } = query
  const out = new URLSearchParams({ container })
  if (follow) out.set('follow', 'true')
  if (previous) out.set('previous', 'true')
  if (timestamps) out.set('timestamps', 'true')
  if (tailLines !== undefined) out.set('tailLines', String(tailLines))
  if (limitBytes !== undefined) out.set('limitBytes', String(limitBytes))
  if (sinceSeconds !== undefined) out.set('sinceSeconds', String(sinceSeconds))
  if (sinceTime !== undefined) out.set('sinceTime', sinceTime)
  return out.toString()
}
