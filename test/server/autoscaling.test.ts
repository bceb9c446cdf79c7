/**
 * Autoscalers with metrics of every source: our controllers and kube-controller-manager see the same workloads and
 * metrics, and must come to the same status and events.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test, type TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster } from '../../src/index.ts'
import { embeddedServer, startControllers, type Server } from '../clients/servers.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findControlPlane, kubernetesDir, skipWithout } from '../support/kubernetes.ts'
import { startMetricsServer, type Metrics } from '../support/metrics-server.ts'

const METRICS: Metrics = {
  usage: { busy: { cpu: '75m', memory: '100Mi' }, idle: { cpu: '1m', memory: '100Mi' } },
  values: { 'pods/packets': '1500m', 'services/hits': '90', 'metrics/load': '3', queue: '7' },
}

const resource = (name: string, target: object) => ({ type: 'Resource', resource: { name, target } })
const percent = (averageUtilization: number) => ({ type: 'Utilization', averageUtilization })
const average = (averageValue: string) => ({ type: 'AverageValue', averageValue })
const service = { apiVersion: 'v1', kind: 'Service', name: 'door' }
const selector = { matchLabels: { tier: 'gold' }, matchExpressions: [{ key: 'a', operator: 'In', values: ['b', 'c'] }] }

interface Case {
  readonly app?: 'busy' | 'idle' | 'unknown'
  readonly replicas?: number
  readonly requests?: object
  readonly metrics?: readonly object[]
  readonly more?: object
  readonly version?: string
}

/** Each case has its own namespace. */
const cases: Readonly<Record<string, Case>> = {
  cpu: { metrics: [resource('cpu', percent(50))] },
  steady: { replicas: 2, metrics: [resource('memory', average('100Mi'))] },
  container: {
    metrics: [
      { type: 'ContainerResource', containerResource: { name: 'cpu', container: 'main', target: percent(70) } },
    ],
  },
  pods: { metrics: [{ type: 'Pods', pods: { metric: { name: 'packets' }, target: average('1') } }] },
  object: {
    metrics: [
      {
        type: 'Object',
        object: { describedObject: service, metric: { name: 'hits' }, target: { type: 'Value', value: '30' } },
      },
    ],
  },
  share: {
    metrics: [
      { type: 'Object', object: { describedObject: service, metric: { name: 'hits' }, target: average('30') } },
    ],
  },
  namespace: {
    metrics: [
      {
        type: 'Object',
        object: {
          describedObject: { apiVersion: 'v1', kind: 'Namespace', name: 'any' },
          metric: { name: 'load' },
          target: average('1'),
        },
      },
    ],
  },
  external: {
    metrics: [{ type: 'External', external: { metric: { name: 'queue', selector }, target: average('3500m') } }],
  },
  several: {
    metrics: [
      resource('cpu', percent(50)),
      { type: 'External', external: { metric: { name: 'nothing', selector }, target: { type: 'Value', value: '1' } } },
    ],
  },
  'no-metric': { metrics: [{ type: 'Pods', pods: { metric: { name: 'none' }, target: average('1') } }] },
  'no-usage': { app: 'unknown', metrics: [resource('cpu', percent(50))] },
  'no-request': { requests: {}, metrics: [resource('cpu', percent(50))] },
  'no-target': { more: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'other' } } },
  'no-kind': { more: { scaleTargetRef: { apiVersion: 'example.com/v1', kind: 'Thing', name: 'web' } } },
  old: { version: 'autoscaling/v1' },
  off: { replicas: 0 },
  tolerant: {
    replicas: 2,
    metrics: [resource('cpu', percent(50))],
    more: { behavior: { scaleUp: { tolerance: '0.7' } } },
  },
  below: { more: { minReplicas: 2 }, app: 'idle' },
  above: { replicas: 4 },
  shrinks: {
    app: 'idle',
    replicas: 3,
    more: {
      behavior: {
        scaleDown: { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 2, periodSeconds: 60 }] },
      },
    },
  },
}

function workload(name: string, { app = 'busy', replicas = 1, requests = { cpu: '100m' } }: Case): object[] {
  const labels = { app }
  const containers = [{ name: 'main', image: 'registry.example/app:1', resources: { requests } }]
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: name },
      spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
    },
  ]
}

function autoscaler(name: string, { metrics, more, version = 'autoscaling/v2' }: Case): object {
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
  return {
    apiVersion: version,
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web', namespace: name },
    spec: { scaleTargetRef, maxReplicas: 3, ...(metrics && { metrics }), ...more },
  }
}

interface ReportedStatus {
  readonly status: Record<string, unknown>
  readonly events: readonly string[]
}

type Item = { metadata: { namespace: string; name: string } } & Record<string, unknown>

const unnamed = (text: string): string => text.replaceAll(/Pod web-[a-z0-9-]+/g, 'Pod web')

class Side implements AsyncDisposable {
  readonly #parts = new AsyncDisposableStack()
  readonly kubectl: Kubectl

  private constructor(server: Server) {
    this.kubectl = this.#parts.use(
      new Kubectl(join(kubernetesDir(), 'kubectl'), readFileSync(server.kubeconfig, 'utf8')),
    )
  }

  static async start(server: Server, flags?: readonly string[]): Promise<Side> {
    const side = new Side(server)
    try {
      await side.#prepare(server, flags)
      return side
    } catch (error) {
      await side[Symbol.asyncDispose]()
      throw error
    }
  }

  async #prepare(server: Server, flags: readonly string[] | undefined): Promise<void> {
    this.#parts.use(server)
    if (flags !== undefined) this.#parts.use(startControllers(server, flags).processes)
    const client = new HttpsClient(parseKubeconfig(readFileSync(server.kubeconfig, 'utf8')))
    this.#parts.defer(() => client.close())
    const metrics = this.#parts.use(await startMetricsServer(client, METRICS))
    await this.apply(...metrics.manifests, ...Object.entries(cases).flatMap(([name, one]) => workload(name, one)))
    await this.kubectl.run('wait --for=condition=Available deployment --all -A --timeout=170s')
    await this.kubectl.run('wait --for=condition=Available apiservice --all --timeout=170s')
    await this.apply(...Object.entries(cases).map(([name, one]) => autoscaler(name, one)))
  }

  async apply(...objects: object[]): Promise<void> {
    await this.kubectl.run('apply -f -', { stdin: objects.map((object) => JSON.stringify(object)).join('\n---\n') })
  }

  async #items(words: string): Promise<Item[]> {
    return (JSON.parse(await this.kubectl.run(`get ${words} -A -o json`)) as { items: Item[] }).items
  }

  /** Omits timestamps and pod name suffixes, and identifies events by their message. */
  async readStatuses(): Promise<Record<string, ReportedStatus>> {
    const events = await this.#items('events --field-selector involvedObject.kind=HorizontalPodAutoscaler')
    const all = await this.#items('hpa')
    return Object.fromEntries(
      all.map(({ metadata: { namespace }, status }) => {
        const text = unnamed(JSON.stringify(status)).replaceAll(/"last(Transition|Scale)Time":"[^"]*",?/g, '')
        // A writer retries after a conflict.
        const own = events.filter(
          ({ metadata, message }) =>
            metadata.namespace === namespace && !/the object has been modified/.test(String(message)),
        )
        const conditions = own.map(({ type, reason, message }) =>
          unnamed(`${String(type)} ${String(reason)}: ${String(message)}`),
        )
        return [
          namespace,
          { status: JSON.parse(text) as ReportedStatus['status'], events: [...new Set(conditions)].toSorted() },
        ]
      }),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }
}

/** A virtual cluster on a host with a metrics server. */
async function measured(t: TestContext, engine: 'packed' | 'dedicated'): Promise<Kubectl> {
  const parts = new AsyncDisposableStack()
  t.after(() => parts.disposeAsync())
  const host = parts.use(await createCluster({ nodes: 2 }))
  const metrics = parts.use(await startMetricsServer(host.client, METRICS))
  const program = join(kubernetesDir(), 'kubectl')
  const operator = parts.use(new Kubectl(program, host.kubeconfig))
  await operator.run('apply -f -', { stdin: metrics.manifests.map((one) => JSON.stringify(one)).join('\n---\n') })
  await operator.run('wait --for=condition=Available apiservice --all --timeout=170s')
  const tenant = parts.use(await createVirtualCluster({ host, name: 'red', engine }))
  return parts.use(new Kubectl(program, tenant.kubeconfig))
}

const programs = findControlPlane()

suite('autoscalers', { skip: skipWithout(programs, 'a control plane') }, () => {
  test('reach the same status as with kube-controller-manager', async () => {
    await using upstream = await Side.start(await embeddedServer('--controllers nodes --nodes 3'), [
      '--horizontal-pod-autoscaler-sync-period=3s',
    ])
    await using ours = await Side.start(await embeddedServer('--nodes 3'))
    let both: [Record<string, ReportedStatus>, Record<string, ReportedStatus>] = [{}, {}]
    try {
      await eventually(
        'the same status and events',
        async () => {
          both = [await ours.readStatuses(), await upstream.readStatuses()]
          return isDeepStrictEqual(...both)
        },
        300_000,
      )
    } catch {
      // Shows what differs.
    }
    assert.deepEqual(...both)
    assert.equal(both[0]['cpu']!.status['currentReplicas'], 3)
    assert.match(both[0]['cpu']!.events.join(), /SuccessfulRescale: New size: 3; reason: cpu resource utilization/)
  })

  for (const engine of ['packed', 'dedicated'] as const) {
    test(`scale by what the host measures, in a ${engine} virtual cluster`, async (t) => {
      const kubectl = await measured(t, engine)
      const [, deployment] = workload('default', { replicas: 1 })
      await kubectl.run('apply -f -', { stdin: JSON.stringify(deployment) })
      await kubectl.run('wait --for=condition=Available deployment/web --timeout=170s')
      const used = async (words: string): Promise<string | undefined> => {
        const { stdout } = await kubectl.try(`top ${words} --no-headers`)
        return stdout === '' ? undefined : stdout
      }
      assert.match(await eventually('pods are measured', () => used('pods -l app=busy')), /^web-\S+ +75m +100Mi/)
      assert.match(await eventually('nodes are measured', () => used('nodes')), /^node-\d +250m .* 1024Mi/)
      assert.equal(await used('pods -l app=other'), undefined)
      await kubectl.run('autoscale deployment web --max=2 --cpu=50%')
      await kubectl.run('wait --for=jsonpath={.spec.replicas}=2 deployment/web --timeout=170s')
    })
  }
})
