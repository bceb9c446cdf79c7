/** An aggregated server for all three metrics APIs, which reports usage for the cluster's pods. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { ownAddress } from '../server/aggregation/sample-apiserver.ts'

export interface Metrics {
  /** The resource usage of each container, by the pod's `app` label. */
  readonly usage: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** Custom metrics by `resource/name of the metric`, external ones by name. */
  readonly values: Readonly<Record<string, string>>
}

const GROUPS = [
  ['metrics.k8s.io', 'v1beta1'],
  ['custom.metrics.k8s.io', 'v1beta2'],
  ['external.metrics.k8s.io', 'v1beta1'],
] as const

export interface MetricsServer extends AsyncDisposable {
  /** The manifests that register the server. */
  readonly manifests: readonly object[]
  /** Paths and queries that were requested. */
  readonly requested: ReadonlySet<string>
}

export async function startMetricsServer(client: Client, { usage, values }: Metrics): Promise<MetricsServer> {
  const now = Date.now()
  const ca = createCa({ commonName: 'metrics-ca', now })
  const { certificate, key } = issueCertificate(ca, {
    commonName: 'metrics',
    usage: 'server',
    dns: ['api.metrics.svc'],
    now,
  })
  const requested = new Set<string>()

  async function responseFor(url: URL): Promise<object | undefined> {
    const [, , group = '', version = '', , namespace = '', ...rest] = url.pathname.split('/').map(decodeURIComponent)
    const groupVersion = `${group}/${version}`
    if (url.pathname.endsWith('/nodes')) {
      const { items } = await client.list(resources.nodes)
      const used = { timestamp: new Date().toISOString(), window: '20s', usage: { cpu: '250m', memory: '1Gi' } }
      return {
        kind: 'NodeMetricsList',
        apiVersion: groupVersion,
        items: items.map(({ metadata }) => ({ metadata: { name: metadata.name }, ...used })),
      }
    }
    if (rest.length === 0) return { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: [] }
    requested.add(decodeURIComponent(url.pathname + url.search))
    const timestamp = new Date().toISOString().replace(/\.\d+/, '')
    const value = (name: string | undefined, more: object): object | undefined =>
      name === undefined || !Object.hasOwn(values, name) ? undefined : { timestamp, value: values[name], ...more }
    const list = (kind: string, items: readonly (object | undefined)[]): object | undefined =>
      items.includes(undefined) ? undefined : { kind, apiVersion: groupVersion, metadata: {}, items }
    const pods = async (): Promise<KubeObject[]> => {
      const labelSelector = url.searchParams.get('labelSelector') ?? ''
      return [...(await client.list(resources.pods, { namespace, labelSelector })).items]
    }
    if (group === 'metrics.k8s.io') {
      const items = (await pods()).flatMap(({ metadata, ...pod }) => {
        const used = usage[metadata.labels?.['app'] ?? '']
        const containers = pod['spec'].containers.map(({ name }: { name: string }) => ({ name, usage: used }))
        return used === undefined
          ? []
          : [{ metadata: { name: metadata.name, namespace }, timestamp, window: '0s', containers }]
      })
      return list('PodMetricsList', items)
    }
    if (group === 'external.metrics.k8s.io') {
      return list('ExternalMetricValueList', [value(rest[0], { metricName: rest[0], metricLabels: {} })])
    }
    const [resource, object, metric = object] = rest
    const names = object === '*' ? (await pods()).map(({ metadata }) => metadata.name!) : [object!]
    const items = names.map((name) =>
      value(`${resource}/${metric}`, { describedObject: { name }, metric: { name: metric, selector: null } }),
    )
    return list('MetricValueList', items)
  }

  const server = createServer({ cert: certificate, key }, (request, response) => {
    const send = (code: number, body: object): void => {
      response.writeHead(code, { 'content-type': 'application/json' })
      response.end(JSON.stringify(body))
    }
    const failure = (code: number, reason: string, message: string): void =>
      send(code, { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason, code, message })
    responseFor(new URL(request.url!, 'https://metrics')).then(
      (found) => (found === undefined ? failure(404, 'NotFound', 'the metric is not known') : send(200, found)),
      (error: unknown) => failure(500, 'InternalError', String(error)),
    )
  })
  server.listen(0, '0.0.0.0')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const metadata = { name: 'api', namespace: 'metrics' }
  const manifests = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'metrics' } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ name: 'https', port: 443, targetPort: port }] } },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { ...metadata, labels: { 'kubernetes.io/service-name': 'api' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [ownAddress()], conditions: { ready: true } }],
      ports: [{ name: 'https', port, protocol: 'TCP' }],
    },
    ...GROUPS.map(([group, version]) => ({
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `${version}.${group}` },
      spec: {
        group,
        version,
        groupPriorityMinimum: 100,
        versionPriority: 100,
        service: metadata,
        caBundle: Buffer.from(ca.certificate).toString('base64'),
      },
    })),
  ]
  return {
    manifests,
    requested,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections()
      await new Promise((resolve) => void server.close(resolve))
    },
  }
}
