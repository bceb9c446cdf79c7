/** An APIService whose Service, endpoints and server fail in turn, and recover. */
import type { IncomingMessage } from 'node:http'
import type { Condition } from '../../../../src/machinery/conditions.ts'
import { ownAddress } from '../../../server/aggregation/sample-apiserver.ts'
import type { JsonObject, Step } from '../../case.ts'
import { startBackend, type Outcome } from '../backend.ts'
import { apply, type Reply, type Scenario } from '../session.ts'

interface State {
  readonly name: string
  /** The reason of the condition `Available`. */
  readonly reason: string
  /** Replaces the responses for resources, and for discovery too if that is the reason. */
  readonly outcome?: Outcome
  readonly service?: 'missing' | 'other port'
  readonly endpoints?: 'missing' | 'not ready'
}

const HEALTHY: State = { name: 'healthy', reason: 'Passed' }
const FAULTS: readonly State[] = [
  { name: 'no Service', reason: 'ServiceNotFound', service: 'missing' },
  { name: 'another port', reason: 'ServicePortError', service: 'other port' },
  { name: 'no EndpointSlice', reason: 'EndpointsNotFound', endpoints: 'missing' },
  { name: 'no ready endpoint', reason: 'MissingEndpoints', endpoints: 'not ready' },
  { name: 'discovery fails', reason: 'FailedDiscoveryCheck', outcome: { code: 500, body: 'broken' } },
  { name: 'discovery resets', reason: 'FailedDiscoveryCheck', outcome: 'reset' },
  { name: 'discovery hangs', reason: 'FailedDiscoveryCheck', outcome: 'hang' },
  { name: 'requests fail', reason: 'Passed', outcome: { code: 500, body: 'broken' } },
  { name: 'requests get garbage', reason: 'Passed', outcome: { body: 'not JSON' } },
  { name: 'requests reset', reason: 'Passed', outcome: 'reset' },
  { name: 'requests hang', reason: 'Passed', outcome: 'hang' },
]

export const apiServices: Scenario = async (session, random) => {
  const { name: namespace } = session
  const group = `${namespace}.example.com`
  const root = `/apis/${group}/v1`
  const address = ownAddress()
  let state = HEALTHY
  await using backend = await startBackend(address, `api.${namespace}.svc`, (request, body) =>
    respond(state, `${group}/v1`, request, body),
  )
  const registration = `/apis/apiregistration.k8s.io/v1/apiservices/v1.${group}`
  const service = `/api/v1/namespaces/${namespace}/services/api`
  const slice = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices/api`

  const enter = async (next: State): Promise<void> => {
    state = next
    // A change of the Service makes both servers check the APIService at once.
    const metadata = {
      name: 'api',
      annotations: { state: state.name },
      labels: { 'kubernetes.io/service-name': 'api' },
    }
    const ports = [{ name: 'https', port: state.service === 'other port' ? 444 : 443 }]
    const endpoints = [{ addresses: [address], conditions: { ready: state.endpoints !== 'not ready' } }]
    const content = { addressType: 'IPv4', endpoints, ports: [{ name: 'https', port: backend.port }] }
    const set = (path: string, isMissing: boolean, body: JsonObject) =>
      session.prepare(isMissing ? { method: 'DELETE', path } : apply(path, { ...body, metadata }))
    await set(slice, state.endpoints === 'missing', {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      ...content,
    })
    await set(service, state.service === 'missing', { apiVersion: 'v1', kind: 'Service', spec: { ports } })
    await session.waitFor(state.reason, registration, (reply) => getCondition(reply)?.reason === state.reason)
    // kube-apiserver's proxy learns of the condition later than a client.
    const code = state.reason === 'Passed' ? 200 : 503
    await session.waitFor(`${code} from the proxy`, root, (reply) =>
      code === 200 ? reply.code === code : reply.text === 'service unavailable\n',
    )
  }

  const items = `${root}/namespaces/${namespace}/gadgets`
  const requests: readonly (readonly [string, Step])[] = [
    ['list', { method: 'GET', path: `${items}?limit=${1 + random.below(9)}` }],
    ['create', { method: 'POST', path: `${items}?dryRun=All`, body: { metadata: { name: 'a' } } }],
    ['delete', { method: 'DELETE', path: `${items}/a?gracePeriodSeconds=0` }],
    [
      'get as another user',
      {
        method: 'GET',
        path: `${items}/a?pretty=false`,
        headers: { 'impersonate-user': 'alice', 'impersonate-group': 'system:masters' },
      },
    ],
  ]
  const observe = async (): Promise<void> => {
    const reply = await session.prepare({ method: 'GET', path: registration })
    session.record('response', `the condition, ${state.name}`, getCondition(reply))
    await session.send(`get the group, ${state.name}`, { method: 'GET', path: `/apis/${group}` })
    await session.send(`get the version, ${state.name}`, { method: 'GET', path: root })
    const timeout = state.outcome === 'hang' && state.reason === 'Passed' ? '&timeout=1s' : ''
    for (const [label, step] of random.shuffle(requests).slice(0, state === HEALTHY ? 1 : 2))
      await session.send(`${label}, ${state.name}`, { ...step, path: `${step.path}${timeout}` })
  }

  const spec = {
    group,
    version: 'v1',
    groupPriorityMinimum: 1000,
    versionPriority: 10,
    service: { namespace, name: 'api' },
    caBundle: backend.caBundle,
  }
  await session.send(
    'register',
    apply(registration, {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `v1.${group}` },
      spec,
    }),
  )
  await enter(HEALTHY)
  for (const fault of random.shuffle(FAULTS)) {
    for (const next of [fault, HEALTHY]) {
      await enter(next)
      await observe()
    }
  }
  await session.send('unregister', { method: 'DELETE', path: registration })
  await session.waitFor('the removal of the group', root, ({ code }) => code === 404)
  await session.send('list, unregistered', { method: 'GET', path: items })
}

function getCondition({ body }: Reply): Condition | undefined {
  return (body['status'] as { conditions?: Condition[] } | undefined)?.conditions?.[0]
}

/** A healthy server returns the request that it received, so that the comparison includes it. */
function respond(state: State, groupVersion: string, request: IncomingMessage, body: string): Outcome {
  const { method, url = '', headers } = request
  if (url.includes('/gadgets')) {
    const identity = Object.entries(headers).filter(([name]) => /^(x-remote-|impersonate-|authorization)/.test(name))
    return state.outcome ?? { body: { method, url, body, headers: Object.fromEntries(identity) } }
  }
  if (url.split('?')[0] !== `/apis/${groupVersion}`) return { code: 404, body: 'not found' }
  if (state.reason === 'FailedDiscoveryCheck') return state.outcome!
  // Without `list` and `watch`, the garbage collector and the quota controller leave the resource alone.
  const resources = [{ name: 'gadgets', singularName: 'gadget', kind: 'Gadget', namespaced: true, verbs: ['get'] }]
  return { body: { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources } }
}
