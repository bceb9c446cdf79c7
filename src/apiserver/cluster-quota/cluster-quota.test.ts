import assert from 'node:assert/strict'
import { test } from 'node:test'
import { objectOf } from '../contract.ts'
import { memoryStore } from '../../store/memory.ts'
import { defaultPlugins } from '../admission/plugins.ts'
import { call, pod, captureStatusError, testCluster, type TestCluster } from '../registry/fixture.ts'
import type { ClusterQuota } from './contract.ts'
import { QuotaLedger } from './ledger.ts'
import { QuotaView } from './view.ts'

async function limited(quota: ClusterQuota): Promise<{ cluster: TestCluster; ledger: QuotaLedger }> {
  const range = await memoryStore().open('test')
  const ledger = new QuotaLedger(range)
  const cluster = await testCluster({ range, plugins: defaultPlugins({ ledger }) })
  for (const name of ['a', 'b', 'c']) {
    await cluster.create('v1/namespaces', { metadata: { name } })
    await cluster.create('v1/serviceaccounts', { metadata: { name: 'default', namespace: name } })
  }
  ledger.set(quota)
  return { cluster, ledger }
}

const requesting = (cpu: string, more: object = {}): object => ({
  containers: [{ name: 'main', image: 'nginx', resources: { requests: { cpu } } }],
  ...more,
})

test('concurrent writers in several namespaces get exactly the quota', async () => {
  const { cluster, ledger } = await limited({ quota: { pods: '20', 'requests.cpu': '1' } })
  const all = Array.from({ length: 150 }, (_, i) =>
    captureStatusError(cluster.create('v1/pods', pod(`p${i}`, ['a', 'b', 'c'][i % 3]!, requesting('100m')))),
  )
  const results = await Promise.all(all)
  assert.equal(results.filter((one) => one === 'no error').length, 10)
  assert.deepEqual(ledger.used, { pods: '10', 'requests.cpu': '1' })
  const why = results.find((one) => one !== 'no error')!
  assert.match(
    why,
    /^403 Forbidden: pods "p\d+" is forbidden: exceeded quota: tenantry, requested: requests.cpu=100m, used: requests.cpu=1, limited: requests.cpu=1$/,
  )
})

test('a quota name that spells the key prefix of a resource does not replace its limit', async () => {
  const { cluster } = await limited({ quota: { 'count/secrets.core': '9', 'count/secrets': '0' } })
  const created = cluster.create('v1/secrets', { metadata: { name: 'one', namespace: 'a' } })
  assert.match(await captureStatusError(created), /limited: count\/secrets=0/)
})

test('failed writes and dry runs use no quota', async () => {
  const { cluster, ledger } = await limited({ quota: { pods: '2' } })
  await cluster.create('v1/pods', pod('tried', 'a'), { ...call, dryRun: true })
  const twice = await Promise.all([1, 2, 3].map(() => captureStatusError(cluster.create('v1/pods', pod('same', 'a')))))
  assert.equal(twice.filter((one) => one === 'no error').length, 1)
  await cluster.create('v1/pods', pod('other', 'b'))
  assert.deepEqual(ledger.used, { pods: '2' })
  assert.match(await captureStatusError(cluster.create('v1/pods', pod('third', 'b'))), /used: pods=2, limited: pods=2/)
})

test('a terminated pod releases its quota and cannot run again', async () => {
  const { cluster, ledger } = await limited({ quota: { pods: '1' } })
  await cluster.create('v1/pods', pod('one', 'a'))
  assert.match(await captureStatusError(cluster.create('v1/pods', pod('two', 'b'))), /exceeded quota: tenantry/)
  const status = (phase: string) =>
    cluster.api.patch(call, cluster.target('v1/pods', 'a', 'one', 'status'), 'merge', { status: { phase } })
  await status('Succeeded')
  assert.deepEqual(ledger.used, { pods: '0' })
  await cluster.create('v1/pods', pod('two', 'b'))
  assert.match(await captureStatusError(status('Running')), /"one" is forbidden: the pod has ended/)
  await cluster.api.delete(call, cluster.target('v1/pods', 'b', 'two'), { gracePeriodSeconds: 0 })
  assert.deepEqual(ledger.used, { pods: '0' })
})

test('the overhead of a runtime class comes from the host, also for pods without a class', async () => {
  const overheads = { kata: { cpu: '250m' }, gvisor: { cpu: '50m' } }
  const { cluster, ledger } = await limited({ quota: { 'requests.cpu': '10' }, runtimeClass: 'gvisor', overheads })
  await cluster.create('node.k8s.io/v1/runtimeclasses', { metadata: { name: 'kata' }, handler: 'cheap' })
  await cluster.create('v1/pods', pod('one', 'a', requesting('1')))
  assert.equal(ledger.used['requests.cpu'], '1050m')
  await cluster.create('v1/pods', pod('two', 'a', requesting('1', { runtimeClassName: 'kata' })))
  assert.equal(ledger.used['requests.cpu'], '2300m')
  // The host decides which runtime the pod gets.
  await cluster.create('node.k8s.io/v1/runtimeclasses', { metadata: { name: 'own' }, handler: 'cheap' })
  await cluster.create('v1/pods', pod('three', 'a', requesting('1', { runtimeClassName: 'own' })))
  assert.equal(ledger.used['requests.cpu'], '3550m')
})

test('Services, claims and object counts are limited', async () => {
  const quota = {
    'services.loadbalancers': '1',
    'requests.storage': '10Gi',
    'count/configmaps': '2',
    'count/namespaces': '5',
  }
  const { cluster } = await limited({ quota })
  const service = (name: string, namespace: string) =>
    cluster.create('v1/services', {
      metadata: { name, namespace },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    })
  await service('one', 'a')
  assert.match(
    await captureStatusError(service('two', 'b')),
    /requested: services.loadbalancers=1, used: services.loadbalancers=1/,
  )
  const claim = (name: string, storage: string) =>
    cluster.create('v1/persistentvolumeclaims', {
      metadata: { name, namespace: name },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
    })
  await claim('a', '6Gi')
  assert.match(
    await captureStatusError(claim('b', '5Gi')),
    /requested: requests.storage=5Gi, used: requests.storage=6Gi, limited: requests.storage=10Gi/,
  )
  const map = (namespace: string) =>
    captureStatusError(cluster.create('v1/configmaps', { metadata: { name: 'm', namespace } }))
  assert.deepEqual([await map('a'), await map('b')], ['no error', 'no error'])
  assert.match(await map('c'), /requested: count\/configmaps=1, used: count\/configmaps=2/)
  const more = cluster.create('v1/namespaces', { metadata: { name: 'd' } })
  assert.match(
    await captureStatusError(more),
    /namespaces "d" is forbidden: exceeded quota: .*used: count\/namespaces=5/,
  )
})

test('existing objects are counted in time slices, and writes wait for the count', async () => {
  const { cluster, ledger } = await limited({})
  await Promise.all(Array.from({ length: 350 }, (_, i) => cluster.create('v1/pods', pod(`p${i}`, 'a'))))
  ledger.set({ quota: { pods: '351' } })
  const both = ['x', 'y'].map((name) => captureStatusError(cluster.create('v1/pods', pod(name, 'b'))))
  assert.match((await Promise.all(both)).join(), /^no error,.*used: pods=351, limited: pods=351$/)
  // Lowering the quota below the usage does not affect running pods.
  ledger.set({ quota: { pods: '10' } })
  assert.match(await captureStatusError(cluster.create('v1/pods', pod('z', 'b'))), /used: pods=351, limited: pods=10/)
})

test('usage is published as a ResourceQuota that is restored after edits and enforces nothing', async () => {
  const range = await memoryStore().open('test')
  const ledger = new QuotaLedger(range)
  const cluster = await testCluster({ range, plugins: defaultPlugins({ ledger }) })
  let due: (() => void) | undefined
  const clock = {
    now: () => 0,
    steady: () => 0,
    after: (_: number, run: () => void) => ((due = run), () => (due = undefined)),
  }
  const fail = (error: unknown): void => assert.fail(String(error))
  let turn
  const budget = { waitForTurn: () => turn?.promise }
  const view = new QuotaView({ range, ledger, clock, budget, uuid: () => 'a-uid', onError: fail })
  const target = cluster.target('v1/resourcequotas', 'default', 'tenantry')
  const readQuota = async () => {
    for (let run = due; run !== undefined; run = due) {
      due = undefined
      run()
      await new Promise(setImmediate)
    }
    const entry = range.get('core/resourcequotas/default/tenantry')
    return entry && objectOf(entry)
  }
  assert.equal(await readQuota(), undefined)
  ledger.set({ quota: { pods: '1' } })
  await cluster.create('v1/pods', pod('one', 'kube-system'))
  assert.deepEqual((await readQuota())!['status'], { hard: { pods: '1' }, used: { pods: '1' } })
  await cluster.api.patch(call, target, 'merge', { spec: { hard: { pods: '100', secrets: '0' } } })
  await cluster.create('v1/secrets', { metadata: { name: 's', namespace: 'default' } })
  assert.deepEqual((await readQuota())!['spec'], { hard: { pods: '1' } })
  turn = Promise.withResolvers()
  ledger.set({})
  assert.notEqual(await readQuota(), undefined, 'the write waits for its turn')
  turn.resolve()
  await turn.promise
  turn = undefined
  await new Promise(setImmediate)
  assert.equal(await readQuota(), undefined)
  await cluster.create('v1/resourcequotas', {
    metadata: { name: 'tenantry', namespace: 'default' },
    spec: { hard: { pods: '7' } },
  })
  ledger.set({ quota: { pods: '1' } })
  assert.deepEqual((await readQuota())!['spec'], { hard: { pods: '7' } }, "the users' own")
  view.stop()
})

test('limits apply in every namespace and supply defaults for pods', async () => {
  const limits = [
    { type: 'Container', default: { memory: '64Mi' }, defaultRequest: { memory: '32Mi' }, max: { memory: '1Gi' } },
  ]
  const { cluster } = await limited({ quota: { 'limits.memory': '1Gi' }, limits })
  const created = await cluster.create('v1/pods', pod('one', 'b'))
  assert.deepEqual(created['spec'].containers[0].resources, {
    limits: { memory: '64Mi' },
    requests: { memory: '32Mi' },
  })
  const containers = [{ name: 'main', image: 'nginx', resources: { limits: { memory: '2Gi' } } }]
  assert.match(
    await captureStatusError(cluster.create('v1/pods', pod('two', 'c', { containers }))),
    /maximum memory usage per Container is 1Gi, but limit is 2Gi/,
  )
})

test('the Secrets and ConfigMaps that the syncer creates for a pod share the quota with those of the tenant', async () => {
  const { cluster, ledger } = await limited({ quota: { secrets: '3', 'count/configmaps': '1' } })
  const mounting = (...sources: object[]): object =>
    requesting('1', { volumes: [{ name: 'v', projected: { sources } }] })
  const token = (audience: string, expirationSeconds = 3607) => ({
    serviceAccountToken: { path: audience, audience, expirationSeconds },
  })
  const createSecret = (name: string) => cluster.create('v1/secrets', { metadata: { name, namespace: 'a' } })
  await createSecret('one')
  await cluster.create(
    'v1/pods',
    pod('shared', 'a', mounting(token('x'), token('y'), { clusterTrustBundle: { name: 'ca', path: 'ca' } })),
  )
  await cluster.create('v1/pods', pod('ordinary', 'a', mounting(token('mesh', 43_200))))
  assert.deepEqual(ledger.used, { secrets: '3', 'count/configmaps': '1' })
  const exceeded = /exceeded quota: tenantry, requested: secrets=1, used: secrets=3, limited: secrets=3/
  assert.match(await captureStatusError(createSecret('two')), exceeded)
  assert.match(await captureStatusError(cluster.create('v1/pods', pod('more', 'b', mounting(token('z'))))), exceeded)
  await cluster.api.patch(call, cluster.target('v1/pods', 'a', 'shared', 'status'), 'merge', {
    status: { phase: 'Succeeded' },
  })
  assert.deepEqual(ledger.used, { secrets: '1', 'count/configmaps': '0' })
})
