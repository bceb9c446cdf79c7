/** Dedicated control planes in pods, under a manager on SQLite that has permissions in one namespace of tenants. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { after, before, suite, test } from 'node:test'
import { connect } from 'node:tls'
import { systemClock } from '../../src/client/clock.ts'
import type { HttpsClient } from '../../src/client/https.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { Link } from '../../src/manager/engines/remote/link.ts'
import { POD_PORTS } from '../../src/manager/engines/remote/protocol.ts'
import { syncPods } from '../support/barrier.ts'
import { ControlPlanePods, installed, NoteWriter, tenants } from '../support/control-plane-pods.ts'
import { eventually } from '../support/eventually.ts'
import { toLoopback } from '../support/loopback-pods.ts'
import { deploy, running } from '../support/managers.ts'
import { end } from '../support/tenantry.ts'

const inDefault = { namespace: 'default' }
const AUDIT = { policy: { rules: [{ level: 'Metadata', resources: [{ resources: ['services'] }] }] } }

suite('a dedicated control plane in an installation', () => {
  const site = new ControlPlanePods()
  const notes = new NoteWriter()
  let manager: ChildProcess
  let tenant: HttpsClient
  let pod: KubeObject
  let workloads: string[]

  const listWorkloads = async () =>
    (await site.host.client.list(resources.pods, tenants)).items.map(({ metadata }) => metadata.uid!).toSorted()
  const isOther = (one: KubeObject) => one.metadata.uid !== pod.metadata.uid
  const waitForCondition = (type: string, reason: string) =>
    eventually(`${type} has the reason ${reason}`, async () =>
      (await site.get('red')).status?.conditions?.find((one) => one.type === type && one.reason === reason),
    )
  async function checkTenant(): Promise<void> {
    await notes.check(tenant)
    await eventually('the pods are synced', () => syncPods(tenant, site.host.client).then(() => true))
    assert.deepEqual(await listWorkloads(), workloads)
  }

  before(async () => {
    await site.install(`--set namespaces={${tenants.namespace}}`)
    manager = await site.startManager(1)
    await site.run(`create red -n ${tenants.namespace} --timeout 600`)
    tenant = await site.connect('red')
    await deploy(tenant)
    workloads = await listWorkloads()
  })
  after(() => site[Symbol.asyncDispose]())

  test('a packed cluster keeps serving while its pod cannot be scheduled, and the condition gives the cause', async () => {
    await site.patch('red', {
      engine: 'dedicated',
      controlPlaneResources: { requests: { cpu: 9999 }, limits: { cpu: 9999 } },
    })
    const { message } = await waitForCondition('ControlPlanePod', 'Blocked')
    assert.match(message, /cannot start: no node can run it: .*Insufficient cpu.*spec\.controlPlaneResources/)
    assert.equal((await site.get('red')).status!.phase, 'Running')
    await checkTenant()
  })

  test('it moves into a pod with its own limits and without credentials', async () => {
    await site.patch('red', {
      audit: AUDIT,
      controlPlaneResources: { requests: null, limits: { cpu: null, memory: '700Mi' } },
    })
    pod = await site.waitForPod('red')
    const { automountServiceAccountToken, containers, volumes } = pod['spec']
    assert.deepEqual(containers[0].resources.limits, { cpu: '2', memory: '700Mi' })
    assert.deepEqual(
      [automountServiceAccountToken, containers[0].env.map(({ name }) => name), volumes.map(({ name }) => name)],
      [false, ['POD_IPS'], ['tmp', 'identity']],
    )
    await checkTenant()
  })

  test('Services, logs and audit events pass through the link', async () => {
    const service = await tenant.create(
      resources.services,
      { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
      inDefault,
    )
    const onHost = await site.host.client.list(resources.services, tenants)
    assert.ok(onHost.items.some(({ spec }) => spec.clusterIP === service['spec'].clusterIP))
    const [first] = await running(tenant, 2)
    await tenant.raw('GET', `/api/v1/namespaces/default/pods/${first!.metadata.name!}/log`)
    const event = await eventually('the audit log has the request', () =>
      readFileSync(site.path('data-1/audit/teams.red.log'), 'utf8')
        .split('\n')
        .find((line) => line.includes('"verb":"create"') && line.includes('"name":"web"')),
    )
    assert.deepEqual(JSON.parse(event).sourceIPs, ['127.0.0.1'])
  })

  test('a restarted manager adopts the pod', async () => {
    const child = await site.processes.get(pod.metadata.name!)!
    await end(manager, 'SIGKILL')
    manager = await site.startManager(1)
    await checkTenant()
    assert.equal((await site.waitForPod('red')).metadata.uid, pod.metadata.uid)
    assert.deepEqual([child.exitCode, site.processes.size], [null, 1])
  })

  test('a backup is restored into the same pod', async () => {
    await site.run(`backup red -n ${tenants.namespace} --output ${site.path('red.backup')}`)
    await tenant.create(resources.secrets, { metadata: { name: 'later' } }, inDefault)
    await site.run(`restore ${site.path('red.backup')} -n ${tenants.namespace} --timeout 600`)
    await checkTenant()
    assert.deepEqual((await tenant.list(resources.secrets, inDefault)).items, [])
    assert.equal((await site.waitForPod('red')).metadata.uid, pod.metadata.uid)
  })

  test('certificates that a pod renews reach the kubeconfig, and earlier copies keep working', async () => {
    site.preload = import.meta.resolve('../manager/renewal/clock.ts')
    await site.run(`create blue -n ${tenants.namespace} --engine dedicated --timeout 600`)
    site.preload = undefined
    const { metadata } = await site.waitForPod('blue')
    const [earlier, { clientCertificate }] = await Promise.all([site.connect('blue'), site.readConnection('blue')])
    const child = await site.processes.get(metadata.name!)!
    child.kill('SIGUSR2')
    await eventually(
      'the kubeconfig changes',
      async () => (await site.readConnection('blue')).clientCertificate !== clientCertificate,
    )
    for (const client of [earlier, await site.connect('blue')]) await new NoteWriter().check(client)
    assert.equal((await site.waitForPod('blue')).metadata.uid, metadata.uid)
  })

  test("the pod accepts neither another cluster's credentials nor another state", async () => {
    const blue = await site.waitForPod('blue')
    const start = async (holder: KubeObject, prefix: string) => {
      const { data } = await site.host.client.get(resources.secrets, holder.metadata.name!, installed)
      const [cert, key] = ['crt', 'key'].map((suffix) => Buffer.from(data[`${prefix}.${suffix}`], 'base64'))
      const host = toLoopback(site.network, pod['status'].podIP)
      const link = new Link(connect({ host, port: POD_PORTS.link, cert, key, rejectUnauthorized: false }), systemClock)
      const stateId = (await site.get('blue')).metadata.uid
      return link.call('start', { spec: { stateId } }).finally(() => link.destroy('done'))
    }
    const isUnanswered = ({ message }: Error) => !message.includes('serves only')
    await assert.rejects(start(blue, 'manager'), isUnanswered)
    await assert.rejects(start(pod, 'tls'), isUnanswered)
    await assert.rejects(start(pod, 'manager'), /this pod serves only the state/)
    await site.run(`delete blue -n ${tenants.namespace}`)
    await eventually('the pod and its Secret are gone', async () => {
      const { items } = await site.host.client.list(resources.secrets, installed)
      return (await site.listPods()).length === 1 && !items.some(({ metadata }) => metadata.name === blue.metadata.name)
    })
    await checkTenant()
  })

  test('a changed template replaces the pod, and the old process exits by itself', async () => {
    const exited = once(await site.processes.get(pod.metadata.name!)!, 'exit')
    await site.patchTemplate({ metadata: { labels: { release: 'next' } } })
    pod = await site.waitForPod('red', ({ metadata }) => metadata.labels!['release'] === 'next')
    assert.deepEqual(await exited, [0, null])
    await checkTenant()
  })

  test('a frozen pod that was deleted is replaced, and stays fenced when it continues', async () => {
    const child = await site.processes.get(pod.metadata.name!)!
    const exited = once(child, 'exit')
    child.kill('SIGSTOP')
    await site.host.client.delete(resources.pods, pod.metadata.name!, { ...installed, gracePeriodSeconds: 0 })
    pod = await site.waitForPod('red', isOther)
    await checkTenant()
    child.kill('SIGCONT')
    await exited
    await checkTenant()
  })

  test('a pause removes the pod, and a resume waits for a new one', async () => {
    await site.run(`pause red -n ${tenants.namespace} --timeout 600`)
    await eventually('no pod is left', async () => (await site.listPods()).length === 0)
    await site.host.client.create(
      resources.resourcequotas,
      { metadata: { name: 'full' }, spec: { hard: { pods: '0' } } },
      installed,
    )
    // Admission ignores a quota until the quota controller has written its status.
    await eventually(
      'the quota has a status',
      async () => (await site.host.client.get(resources.resourcequotas, 'full', installed))['status']?.hard,
    )
    await site.patch('red', { paused: false })
    await eventually('the condition names the quota', async () =>
      /the host has rejected it: .*quota: full/.test((await waitForCondition('Ready', 'WaitingForPod')).message),
    )
    await site.host.client.delete(resources.resourcequotas, 'full', installed)
    pod = await site.waitForPod('red', isOther)
    tenant = await site.connect('red')
    await notes.check(tenant)
  })

  test('a sleeping cluster has no pod, and the request that wakes it waits for a new one', async () => {
    await site.patch('red', { sleep: { afterIdle: '1s' } })
    await waitForCondition('Ready', 'Sleeping')
    await eventually('no pod is left', async () => (await site.listPods()).length === 0)
    await notes.check(tenant)
    await site.patch('red', { sleep: null })
    pod = await site.waitForPod('red', isOther)
    await notes.check(tenant)
  })

  test('a change back to packed removes the pod and the condition', async () => {
    await site.patch('red', { engine: 'packed' })
    await eventually('no pod and no condition is left', async () => {
      const { conditions } = (await site.get('red')).status!
      return (await site.listPods()).length === 0 && !conditions!.some(({ type }) => type === 'ControlPlanePod')
    })
    await notes.check(tenant)
  })

  test('a quarantined cluster gets a pod, which a stopping manager leaves running', async () => {
    const strike = { time: new Date().toISOString(), cause: 'Crash', work: 'ControlPlane' }
    const body = { status: { quarantine: { strikes: { first: strike, second: strike } } } }
    const where = { ...tenants, subresource: 'status' }
    await site.host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body }, where)
    pod = await site.waitForPod('red')
    await notes.check(tenant)
    assert.equal(await end(manager, 'SIGTERM'), 0)
    assert.deepEqual(
      (await site.listPods()).map(({ metadata }) => metadata.uid),
      [pod.metadata.uid],
    )
    assert.equal((await site.processes.get(pod.metadata.name!)!).exitCode, null)
  })
})
