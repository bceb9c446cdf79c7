/**
 * Simulates a month, or TENANTRY_MONTH_DAYS days, on a host with virtual clusters. The clock advances in steps, and all
 * due work runs between steps. Each day, the clients from the first day must still be served; each week must use no
 * more resources than the week before.
 *
 * The last simulated day is today, because TLS checks certificates against the real time.
 */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { evictFieldSets } from '../../bench/guard/field-sets.ts'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import type { Log } from '../../src/controllers/contract.ts'
import { workloads } from '../../src/controllers/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { shrinkDecoded } from '../../src/store/decoded.ts'
import { createManager, startHost } from '../../src/manager/setup.ts'
import { KUBECONFIG_KEY, type VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from '../support/eventually.ts'

const DAYS = Number(process.env['TENANTRY_MONTH_DAYS'] ?? 31)
const HOUR = 3_600_000
const DAY = 24 * HOUR
/** The clock step. It must be shorter than the remaining lifetime of anything that is due for renewal. */
const STEP = 2 * HOUR
/** Certificates are renewed after eight years: on the tenth day. */
const BEFORE = (8 * 365 - 10) * DAY

const at = { namespace: 'tenantry' }
const where = { namespace: 'default' }
const container = { name: 'main', image: 'nginx:1.27' }

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as (how: object) => void

/** The credentials and clients that a user keeps for the whole test. */
interface User {
  readonly name: string
  readonly kubeconfig: string
  readonly client: Client
  /** The days that the user's watch has delivered. */
  readonly received: Set<string>
}

test(`${DAYS} days without a restart`, async (t) => {
  await using ends = new AsyncDisposableStack()
  const dataDir = mkdtempSync(join(tmpdir(), 'tenantry-month-'))
  ends.defer(() => rmSync(dataDir, { recursive: true, force: true }))
  const clock = new JumpingClock(Date.now() - BEFORE - DAYS * DAY - HOUR)
  const now = () => clock.now()
  const loggedErrors: string[] = []
  const recordError = (msg: string, fields?: object) =>
    void loggedErrors.push(`${new Date(now()).toISOString()} ${msg} ${JSON.stringify(fields)}`)
  const log: Log = { debug() {}, info() {}, warn: recordError, error: recordError }
  const choice = { store: 'sqlite', dataDir } as const
  const store = await openStore(choice, now)
  const runtime = new Runtime({ log, store, clock })
  ends.defer(() => runtime.close())
  const host = await startHost(runtime, { nodes: 2 })
  ends.defer(() => host.stop())
  const manager = createManager({
    ...choice,
    host: host.client,
    connection: parseKubeconfig(host.kubeconfig),
    runtime,
    log,
    embedded: host,
    leaseSeconds: (4 * STEP) / 1000,
  })
  ends.defer(() => manager.stop())
  await manager.start()

  /** Waits until writes have stopped. */
  const quiet = async (): Promise<void> => {
    for (let last = '', same = 0; same < 2;) {
      await new Promise((resolve) => setTimeout(resolve, 2))
      // A response to this request means that the commit in flight has finished.
      const ids = await store.ids()
      const ranges = await Promise.all(ids.map((id) => store.open(id)))
      const now = [runtime.engine.backlog(), ...ranges.map(({ revision }) => revision)].join()
      same = now === last ? same + 1 : 0
      last = now
    }
  }

  await host.client.create(resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: at.namespace },
  })
  const virtual = (name: string) => host.client.get<VirtualCluster>(resources.virtualclusters, name, at)
  const kubeconfigOf = async (name: string): Promise<string> => {
    const secret = await host.client.get(resources.secrets, (await virtual(name)).status!.kubeconfigSecret!, at)
    return Buffer.from(secret['data'][KUBECONFIG_KEY] as string, 'base64').toString()
  }

  const users: User[] = []
  for (const name of ['red', 'blue']) {
    const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { name }, spec: {} }
    await host.client.create(resources.virtualclusters, object, at)
    await eventually(`${name} runs`, async () => (await virtual(name)).status?.phase === 'Running')
    const kubeconfig = await kubeconfigOf(name)
    const client = ends.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
    users.push({ name, kubeconfig, client, received: new Set() })
  }
  clock.jump(BEFORE)
  await quiet()

  for (const { client, received } of users) {
    await eventually('an account', () => client.get(resources.serviceaccounts, 'default', where))
    const informer = client.informer(resources.configmaps)
    await informer.ready()
    informer.onEvent(({ object }) => object.metadata.name === 'today' && received.add(object['data'].day as string))
    await client.create(resources.configmaps, configMap('0'), where)
    await client.create(resources.deployments, deployment, where)
    await client.create(workloads.cronjobs, cronJob, where)
    await client.create(resources.leases, lease(now()), where)
  }

  const measures: Measure[] = []
  for (let day = 1; day <= DAYS; day++) {
    const until = clock.now() + DAY
    while (clock.now() < until) {
      clock.jump(Math.min(STEP, until - clock.now()))
      await quiet()
    }
    for (const user of users) await live(user, String(day))
    if (day % 7 === 0) measures.push(await measure())
  }

  /** Runs a user's daily work with the credentials from the first day. */
  async function live({ name, kubeconfig, client, received }: User, day: string): Promise<void> {
    await client.patch(resources.configmaps, 'today', { type: 'merge', body: { data: { day } } }, where)
    await eventually(`the watch reports day ${day}`, () => received.has(day))
    const held = await client.get(resources.leases, 'holder', where)
    await client.update(resources.leases, { ...held, spec: lease(now())['spec'] }, where)

    for (const text of [kubeconfig, await kubeconfigOf(name)]) {
      const { ca, clientCertificate } = parseKubeconfig(text)
      const presented = await certificateOf(text)
      for (const certificate of [presented, new X509Certificate(ca!), new X509Certificate(clientCertificate!)]) {
        assert.ok(certificate.validFromDate.getTime() <= now(), `${certificate.subject} is not good yet on day ${day}`)
        assert.ok(certificate.validToDate.getTime() > now() + 300 * DAY, `${certificate.subject} ends after day ${day}`)
      }
    }

    const pods = await eventually(`two pods run on day ${day}`, async () => {
      const { items } = await client.list(resources.pods, { ...where, labelSelector: 'app=web' })
      return items.length === 2 && items.every((pod) => pod['status'].phase === 'Running') && items
    })
    for (const pod of pods) assert.equal(pod['status'].containerStatuses[0].restartCount, 0)
    for (const token of await tokensOf(name)) {
      const { server, ca } = parseKubeconfig(kubeconfig)
      const inside = new HttpsClient({ server, ca: ca!, token })
      const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview', metadata: {} }
      const tokenReviews = {
        group: 'authentication.k8s.io',
        version: 'v1',
        resource: 'selfsubjectreviews',
        kind: 'SelfSubjectReview',
        namespaced: false,
      }
      const { status } = (await inside.create(tokenReviews, review)) as KubeObject
      assert.equal(status.userInfo.username, 'system:serviceaccount:default:default')
      const { exp } = JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as { exp: number }
      assert.ok(exp * 1000 > now(), `a pod's token has ended on day ${day}`)
      await inside.close()
    }

    await eventually(`the CronJob still runs on day ${day}`, async () => {
      const { status } = await client.get(workloads.cronjobs, 'report', where)
      return now() - Date.parse(status.lastSuccessfulTime as string) < 13 * HOUR
    })
    assert.ok((await client.list(workloads.jobs, where)).items.length <= 5)
  }

  /** Returns the tokens that the host mounts into a virtual cluster's pods. */
  async function tokensOf(name: string): Promise<string[]> {
    const { items } = await host.client.list(resources.secrets, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    return items
      .filter(
        ({ metadata }) =>
          metadata.annotations?.['tenantry.dev/token'] !== undefined &&
          metadata.annotations['tenantry.dev/cluster'] === `${at.namespace}/${name}`,
      )
      .flatMap(({ data }) => Object.values(data as Record<string, string>))
      .map((text) => Buffer.from(text, 'base64').toString())
  }

  async function measure(): Promise<Measure> {
    for (const lease of (await host.client.list(resources.leases)).items)
      assert.ok(
        now() - Date.parse(lease['spec'].renewTime as string) <= 4 * STEP,
        `the Lease ${lease.metadata.name} has run out`,
      )
    const ids = await store.ids()
    const ranges = await Promise.all(ids.map((id) => store.open(id)))
    // These bounded caches would add up to several MiB, depending on the day.
    shrinkDecoded()
    evictFieldSets()
    await quiet()
    collect({ type: 'major', execution: 'sync' })
    return {
      objects: ranges.reduce((sum, range) => sum + range.list('').entries.length, 0),
      heap: process.memoryUsage().heapUsed / 2 ** 20,
      disk: statSync(join(dataDir, 'tenantry.db')).size / 2 ** 20,
    }
  }

  assert.deepEqual(loggedErrors, [])
  const [first, last] = [measures[0]!, measures.at(-1)!]
  t.diagnostic(`MiB of heap by week: ${measures.map(({ heap }) => heap.toFixed(1)).join(' ')}`)
  assert.ok(last.objects <= first.objects + 300, `${first.objects} objects have become ${last.objects}`)
  assert.ok(last.heap <= first.heap * 1.1 + 6, `${first.heap} MiB of heap have become ${last.heap}`)
  assert.ok(last.disk <= first.disk * 1.5 + 4, `${first.disk} MiB on disk have become ${last.disk}`)

  const { conditions } = (await virtual('red')).status!
  if (DAYS > 10) assert.ok(conditions!.some(({ type }) => type === 'Renewed'))
})

interface Measure {
  readonly objects: number
  /** Mebibytes. */
  readonly heap: number
  readonly disk: number
}

/** Returns the serving certificate, after a real client has verified it. */
async function certificateOf(kubeconfig: string): Promise<X509Certificate> {
  const { server, ca, clientCertificate: cert, clientKey: key } = parseKubeconfig(kubeconfig)
  const { hostname, port } = new URL(server)
  const socket = connect({ host: hostname, port: Number(port), ca, cert, key, ALPNProtocols: ['http/1.1'] })
  await new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject))
  const certificate = socket.getPeerX509Certificate()!
  socket.destroy()
  return certificate
}

const configMap = (day: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'today' }, data: { day } })

const lease = (time: number): KubeObject => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name: 'holder' },
  spec: {
    holderIdentity: 'one',
    leaseDurationSeconds: 15,
    renewTime: new Date(time).toISOString().replace('Z', '000Z'),
  },
})

const deployment: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        containers: [container],
        // In addition to the default token, which is valid for longer than it states.
        volumes: [
          {
            name: 'own',
            projected: { sources: [{ serviceAccountToken: { path: 'own', expirationSeconds: 43_200 } }] },
          },
        ],
      },
    },
  },
}

const cronJob: KubeObject = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'report' },
  spec: {
    schedule: '0 */12 * * *',
    jobTemplate: {
      spec: {
        ttlSecondsAfterFinished: 30 * 3600,
        template: { spec: { restartPolicy: 'Never', containers: [{ ...container, command: ['true'] }] } },
      },
    },
  },
}
