/** The benchmark's workload, which is the same for every server. */
import { pause, percentile } from '../report.ts'
import type { Send } from '../../test/support/session.ts'
import { Client } from './client.ts'

/** Concurrent requests. */
const CONCURRENCY = 16
export const PODS = 3000
const NAMESPACE = 'web'
const WATCH_SECONDS = 5
const WATCHERS = 50
/** Writes per second during the watch measurement. */
const RATE = 100

const podsOf = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`
const podOf = (namespace: string, i: number): string => `${podsOf(namespace)}/web-${i}`

/** Returns a pod as a Deployment would create it. */
export function pod(i: number): string {
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `web-${i}`,
      labels: { app: 'web', 'pod-template-hash': '5d4f8c7b9c', tier: 'front', shard: String(i % 8) },
      annotations: { 'example.com/config': 'a1b2c3d4e5f6', 'example.com/owner': 'team-a' },
    },
    spec: {
      containers: [
        {
          name: 'web',
          image: 'registry.example.com/web:1.27.3',
          ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }],
          env: [
            { name: 'MODE', value: 'production' },
            { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
          ],
          resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } },
          readinessProbe: { httpGet: { path: '/ready', port: 8080 }, periodSeconds: 5 },
          volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
        },
      ],
      volumes: [{ name: 'cache', emptyDir: {} }],
      terminationGracePeriodSeconds: 0,
    },
  })
}

type Requests = (i: number) => readonly [string, Send]

/** Sends `count` requests, 16 at a time, and returns the requests per second. */
export async function rateOf(session: Pick<Client, 'must'>, count: number, request: Requests): Promise<number> {
  let next = 0
  const started = performance.now()
  const one = async (): Promise<void> => {
    while (next < count) {
      const [path, send] = request(next++)
      await session.must(path, send)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, one))
  return count / ((performance.now() - started) / 1000)
}

/** Creates namespaces and their default ServiceAccounts, because no controller runs. */
export async function prepare(session: Pick<Client, 'must'>, namespaces: readonly string[]): Promise<void> {
  for (const name of namespaces) {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }
    await session.must('/api/v1/namespaces', { method: 'POST', body: JSON.stringify(namespace) })
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } }
    const path = `/api/v1/namespaces/${name}/serviceaccounts`
    await session.must(path, { method: 'POST', body: JSON.stringify(account) })
  }
}

export interface Figures {
  /** Requests per second. */
  readonly deletes: number
  /** Milliseconds from the sending of a write until a watcher has its event. */
  readonly watchP50: number
  readonly watchP99: number
  /** Resident MiB before the pods are deleted. */
  readonly memory: number
}

/** Measures 50 watchers of one namespace at 100 writes per second. */
async function watch(
  kubeconfig: string,
  session: Pick<Client, 'must'>,
  namespace: string,
  seconds: number,
): Promise<number[]> {
  const listener = new Client(kubeconfig)
  const head = await session.must(`${podsOf(namespace)}?limit=1`, { keep: true })
  const from = /"resourceVersion":"(\d+)"/.exec(head.text)![1]
  const latencies: number[] = []
  for (let i = 0; i < WATCHERS; i++) {
    let rest: Buffer = NOTHING
    // Use bytes instead of strings, or the client's own garbage collection would dominate the slowest events.
    listener.watch(`${podsOf(namespace)}?watch=1&resourceVersion=${from}&timeoutSeconds=600`, (piece) => {
      const now = performance.now()
      const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece])
      const end = bytes.lastIndexOf('\n') + 1
      rest = end === bytes.length ? NOTHING : bytes.subarray(end)
      for (let at = bytes.indexOf(MARK); at >= 0 && at < end; at = bytes.indexOf(MARK, at + 1)) {
        const from = at + MARK.length
        latencies.push(now - Number(bytes.toString('latin1', from, bytes.indexOf('"', from))))
      }
    })
  }
  await pause(1500)
  const count = seconds * RATE
  const started = performance.now()
  const writes: Promise<unknown>[] = []
  for (let i = 0; i < count; i++) {
    const waitMs = started + (i * 1000) / RATE - performance.now()
    if (waitMs > 0) await pause(waitMs)
    const body = `{"metadata":{"annotations":{"bench/sent":"${performance.now()}"}}}`
    const path = podOf(namespace, i % 200)
    writes.push(session.must(path, { method: 'PATCH', body, type: 'application/merge-patch+json' }))
  }
  await Promise.all(writes)
  const wanted = count * WATCHERS
  for (let waited = 0; latencies.length < wanted && waited < 30_000; waited += 100) await pause(100)
  listener.close()
  if (latencies.length < wanted) throw new Error(`watchers got ${latencies.length} events of ${wanted}`)
  return latencies
}

const NOTHING = Buffer.alloc(0)
const MARK = Buffer.from('"bench/sent":"')

export async function createPods(session: Client): Promise<void> {
  await prepare(session, [NAMESPACE])
  await rateOf(session, PODS, (i) => [podsOf(NAMESPACE), { method: 'POST', body: pod(i) }])
}

/** Gets `count` pods from the index `first` on, and returns the requests per second. */
export const measureGets = (session: Client, count: number, first: number): Promise<number> =>
  rateOf(session, count, (i) => [podOf(NAMESPACE, (first + i) % PODS), {}])

/** Patches the pods under watch, and then deletes them. */
export async function measureWrites(kubeconfig: string, session: Client, readMemory: () => number): Promise<Figures> {
  const latencies = await watch(kubeconfig, session, NAMESPACE, WATCH_SECONDS)
  const memory = readMemory()
  const deletes = await rateOf(session, PODS, (i) => [podOf(NAMESPACE, i), { method: 'DELETE' }])
  return { deletes, watchP50: percentile(latencies, 0.5), watchP99: percentile(latencies, 0.99), memory }
}
