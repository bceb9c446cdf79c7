/** Checks the availability of a remote APIService: its Service, its endpoints and a response from its server. */
import type { Condition } from '../../machinery/conditions.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Range } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'
import { isResponseTooLarge } from '../dial/errors.ts'
import type { RemoteService } from './apiservice.ts'
import type { Backends } from './backend.ts'

/** Response timeout in milliseconds. */
const TIMEOUT = 5000
/** Number of attempts before the server counts as failing, because a Service may have many endpoints. */
const ATTEMPTS = 5
/** Maximum bytes read from a response; only its status matters. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024

/** A condition without its transition time. */
export type Availability = Pick<Condition, 'status' | 'reason' | 'message'>

interface Port {
  readonly name?: string
  readonly port?: number
}
interface Slice {
  readonly endpoints?: readonly { readonly conditions?: { readonly ready?: boolean } }[] | null
  readonly ports?: readonly Port[] | null
}

const missing = (reason: string, message: string): Availability => ({ status: 'False', reason, message })

/** Checks the Service of a remote APIService. Returns undefined if the stored objects show no problem. */
export function checkService(
  remote: RemoteService,
  service: KubeObject | undefined,
  slices: readonly KubeObject[],
): Availability | undefined {
  const { namespace, name, port } = remote.service
  const where = `service/${name} in ${JSON.stringify(namespace)}`
  if (service === undefined) return missing('ServiceNotFound', `${where} is not present`)
  const { type, ports } = (service['spec'] ?? {}) as { type?: string; ports?: readonly Port[] | null }
  if (type !== 'ClusterIP') return undefined
  const found = ports?.find((one) => one.port === port)
  if (found === undefined) return missing('ServicePortError', `${where} is not listening on port ${port}`)
  if (slices.length === 0) return missing('EndpointsNotFound', `cannot find endpointslices for ${where}`)
  const portName = found.name ?? ''
  const ready = slices.some((object) => {
    // Empty lists are stored as null.
    const { endpoints, ports: listed } = object as unknown as Slice
    return (
      (endpoints ?? []).some((endpoint) => endpoint.conditions?.ready !== false) &&
      (listed ?? []).some((one) => (one.name ?? '') === portName && one.port !== undefined)
    )
  })
  if (ready) return undefined
  return missing(
    'MissingEndpoints',
    `endpointslices for ${where} have no addresses with port name ${JSON.stringify(portName)}`,
  )
}

/** Checks the stored Service and endpoints, then probes the server. */
export async function checkAvailability(
  range: Range,
  backends: Backends,
  remote: RemoteService,
): Promise<Availability> {
  const { namespace, name } = remote.service
  const entry = range.get(`core/services/${namespace}/${name}`)
  const slices = range
    .list(`discovery.k8s.io/endpointslices/${namespace}/`)
    .entries.map(objectOf)
    .filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === name)
  const wrong = checkService(remote, entry === undefined ? undefined : objectOf(entry), slices)
  if (wrong !== undefined) return wrong
  const path = remote.group === '' ? `/api/${remote.version}` : `/apis/${remote.group}/${remote.version}`
  try {
    await probe(backends, remote, path).catch((error: unknown) => {
      if (isResponseTooLarge(error)) throw error
      return others(backends, remote, path)
    })
    return { status: 'True', reason: 'Passed', message: 'all checks passed' }
  } catch (error) {
    return missing('FailedDiscoveryCheck', error instanceof Error ? error.message : String(error))
  }
}

/** Retries, because other endpoints may respond. @throws Error of the last attempt */
async function others(backends: Backends, remote: RemoteService, path: string): Promise<void> {
  const tries = Array.from({ length: ATTEMPTS - 1 }, () => probe(backends, remote, path))
  try {
    await Promise.any(tries)
  } catch (error) {
    throw (error as AggregateError).errors.at(-1)
  }
}

/** @throws Error with upstream's message */
async function probe(backends: Backends, remote: RemoteService, path: string): Promise<void> {
  const { namespace, name, port } = remote.service
  const url = `https://${name}.${namespace}.svc:${port}${path}`
  let status: number
  try {
    const options = { headers: { accept: 'application/json' }, timeout: TIMEOUT, maxResponseBytes: MAX_RESPONSE_BYTES }
    ;({ status } = await backends.call(remote, path, options))
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    throw new Error(`failing or missing response from ${url}: ${why}`, { cause: error })
  }
  if (status < 200 || status >= 300) {
    throw new Error(`failing or missing response from ${url}: bad status from ${url}: ${status}`)
  }
}
