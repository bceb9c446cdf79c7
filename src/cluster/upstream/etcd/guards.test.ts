import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { PodGuard } from '../../../apiserver/admission/pod-guard.ts'
import { VIEW_ANNOTATION, type ClusterQuota } from '../../../apiserver/cluster-quota/contract.ts'
import { objectOf } from '../../../apiserver/contract.ts'
import { captureStatusError, pod } from '../../../apiserver/registry/fixture.ts'
import { createEncoder } from '../../../apiserver/registry/stored.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Range } from '../../../store/contract.ts'
import { IDENTITY_KEY } from '../../pki/identity.ts'
import { EtcdClient } from './client-fixture.ts'
import { startTestAdapter, type TestAdapterOptions } from './fixture.ts'
import type { Writer } from './guards.ts'

const PODS = '/registry/pods/default/'
const CRDS = '/registry/apiextensions.k8s.io/customresourcedefinitions/'
const DELETED = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 }
const MIRRORED = { annotations: { [VIEW_ANNOTATION]: 'host' } }

const guardWith = (quota: ClusterQuota = {}): PodGuard => ({
  quota,
  findRejection: ({ spec }) => (/"(hostPID|privileged)":true/.test(JSON.stringify(spec)) ? 'breaks a rule' : undefined),
  findUpdateRejection: ({ metadata }) => (metadata.labels?.['denied'] === undefined ? undefined : 'breaks a rule'),
})

async function start(t: TestContext, options?: TestAdapterOptions) {
  const adapter = await startTestAdapter({ podGuard: guardWith(), ...options })
  const etcd = new EtcdClient(adapter.socketPath)
  t.after(async () => {
    etcd[Symbol.dispose]()
    await adapter[Symbol.asyncDispose]()
  })
  return { adapter, etcd, range: adapter.range }
}

/** Stores an object without any check, as the syncer or an earlier release may. */
const store = (range: Range, key: string, object: KubeObject) =>
  range.write([{ type: 'put', key, encode: createEncoder(structuredClone(object)) }])

const assertRejects = async (write: Promise<unknown>, message: RegExp) =>
  assert.match(await captureStatusError(write), message)

const core = (kind: string, metadata: object, rest: object = {}): KubeObject => ({
  kind,
  apiVersion: 'v1',
  metadata,
  ...rest,
})

const crd = (plural: string, group: string, scope = 'Namespaced'): KubeObject => ({
  kind: 'CustomResourceDefinition',
  apiVersion: 'apiextensions.k8s.io/v1',
  metadata: { name: `${plural}.${group}` },
  spec: { group, scope, names: { plural, kind: 'Thing' }, versions: [] },
})

test('the pod guard checks new pods, debug containers and any other change of a spec', async (t) => {
  const { etcd, range, adapter } = await start(t)
  const denied = /^403 Forbidden: pods "\w+" is forbidden: breaks a rule$/
  await assertRejects(etcd.write(`${PODS}a`, pod('a', 'default', { hostPID: true })), denied)
  await etcd.write(`${PODS}a`, pod('a'))
  const debug = { name: 'debug', securityContext: { privileged: true } }
  await assertRejects(
    etcd.update(`${PODS}a`, ({ spec }) => (spec.ephemeralContainers = [debug])),
    denied,
  )
  await assertRejects(
    etcd.update(`${PODS}a`, ({ spec }) => (spec.hostPID = true)),
    denied,
  )
  await assertRejects(
    etcd.update(`${PODS}a`, ({ metadata }) => (metadata.labels = { denied: '' })),
    denied,
  )
  assert.deepEqual(adapter.listFailures(), ['method="Txn",reason="rejected"} 4'])

  await store(range, 'core/pods/default/earlier', pod('earlier', 'default', { hostPID: true }))
  assert.ok((await etcd.update(`${PODS}earlier`, ({ spec }) => (spec.containers[0].image = 'other'))).succeeded)
  await assertRejects(
    etcd.update(`${PODS}earlier`, ({ spec }) => (spec.ephemeralContainers = [debug])),
    denied,
  )
})

test('a field that the type table lacks is rejected by name, unless it has its zero value', async (t) => {
  const { etcd, range } = await start(t)
  const containers = [{ name: 'main', securityContext: { cgroupOptions: {} } }]
  await assertRejects(
    etcd.write(`${PODS}a`, pod('a', 'default', { containers })),
    /^403 .* the field spec\.containers\[0\]\.securityContext\.cgroupOptions .* spec\.kubernetes\.featureGates/,
  )
  await assertRejects(
    etcd.write(`${PODS}a`, pod('a', 'default', { hostCgroupNamespace: true })),
    /field spec\.hostCgroupNamespace /,
  )
  await etcd.write(`${PODS}a`, pod('a', 'default', { removed: '', hostUsers: false }))
  assert.deepEqual(Object.keys(objectOf(range.get('core/pods/default/a')!)['spec']), ['containers', 'hostUsers'])
  await assertRejects(
    etcd.update(`${PODS}a`, ({ spec }) => (spec.hostCgroupNamespace = true)),
    /^403 /,
  )
})

test('a value must be the object of its key, and within the size limit', async (t) => {
  const { etcd } = await start(t)
  const service = core('Service', { name: 'a', namespace: 'default' })
  for (const value of [pod('b'), pod('a', 'other'), service, { ...pod('a'), apiVersion: 'example.com/v1' }])
    await assertRejects(etcd.write(`${PODS}a`, value), /^403 .* does not match the key/)
  await assertRejects(etcd.write(`${PODS}a/b`, pod('a/b')), /^403 .* does not match the key/)
  const containers = Array.from({ length: 300_000 }, () => ({}))
  await assertRejects(etcd.write(`${PODS}a`, pod('a', 'default', { containers })), /^413 /)
})

test('only built-in resources and CRDs with their own key prefix can be read and written', async (t) => {
  const { etcd, range } = await start(t)
  const thing = (apiVersion: string, metadata: object) => ({ apiVersion, kind: 'Thing', metadata })
  const things = '/registry/example.com/things/'
  await assertRejects(etcd.write(`${things}a`, thing('example.com/v1', { name: 'a' })), /^400 .* has no CRD/)
  await etcd.write(`${CRDS}things.example.com`, crd('things', 'example.com', 'Cluster'))
  await etcd.write(`${things}a`, thing('example.com/v1', { name: 'a' }))
  assert.match(
    range.get('example.com/things//a')!.bytes.toString(),
    /^\{"kind":"Thing","apiVersion":"example.com\/v1","metadata":/,
  )
  assert.deepEqual((await etcd.list(things)).keys, [`${things}a`])

  await store(range, IDENTITY_KEY, { metadata: {} })
  const [internalGroup, internalPlural] = IDENTITY_KEY.split('/') as [string, string]
  for (const [plural, group] of [
    [internalPlural, internalGroup],
    ['clusterroles', 'rbac.authorization.k8s.io'],
  ] as const) {
    const definition = crd(plural, group)
    await assertRejects(etcd.write(`${CRDS}${plural}.${group}`, definition), /^422 Invalid: .* choose another/)
    await store(range, `apiextensions.k8s.io/customresourcedefinitions//${plural}.${group}`, definition)
    assert.ok(range.count(`${group}/${plural}/`) > 0)
    const prefix = `/registry/${group}/${plural}/`
    assert.equal((await etcd.list(prefix)).count, 0)
    const watch = etcd.watch(prefix, 2).send({ 3: {} })
    assert.deepEqual(
      [await watch.receiveEvent(), await watch.receiveEvent()],
      ['created', `progress ${range.revision}`],
    )
    await assertRejects(
      etcd.write(`${prefix}default/a`, thing(`${group}/v1`, { name: 'a', namespace: 'default' })),
      /^400 /,
    )
  }
})

test('no Service can be created, changed or deleted', async (t) => {
  const { etcd, range } = await start(t)
  const [key, service] = ['/registry/services/specs/default/a', core('Service', { name: 'a', namespace: 'default' })]
  const denied = /^403 .* only Tenantry's API server writes Services/
  await assertRejects(etcd.write(key, service), denied)
  await store(range, 'core/services/default/a', { ...service, spec: { clusterIP: '10.96.0.5' } })
  await assertRejects(
    etcd.update(key, ({ spec }) => (spec.clusterIP = '10.96.0.6')),
    denied,
  )
  await assertRejects(etcd.write(key, undefined, range.revision), denied)
})

test('the quota is exact for concurrent pods, and covers resizes and ended pods', async (t) => {
  const { etcd, adapter, range } = await start(t)
  const sized = (name: string) =>
    pod(name, 'default', { containers: [{ name: 'main', resources: { requests: { cpu: '1' } } }] })
  // The ledger counts this many pods over several ticks.
  for (let i = 0; i < 250; i++) await store(range, `core/pods/other/${i}`, pod(String(i), 'other'))
  adapter.podPolicy.setGuard(guardWith({ quota: { 'requests.cpu': '3' } }))
  const results = await Promise.all(
    Array.from({ length: 20 }, (_, i) => captureStatusError(etcd.write(`${PODS}p${i}`, sized(`p${i}`)))),
  )
  assert.equal(results.filter((result) => /^403 .* exceeded quota: tenantry/.test(result)).length, 17)
  const { keys } = await etcd.list(PODS)
  assert.equal(keys.length, 3)
  await assertRejects(
    etcd.update(keys[0]!, ({ spec }) => (spec.containers[0].resources.requests.cpu = '2')),
    /exceeded quota/,
  )
  await etcd.update(keys[0]!, (object) => (object['status'] = { phase: 'Failed' }))
  assert.ok((await etcd.write(`${PODS}next`, sized('next'))).succeeded)
  const revive = (object: KubeObject) => {
    object['status'].phase = 'Running'
    object['spec'].terminationGracePeriodSeconds = 1
  }
  await assertRejects(etcd.update(keys[0]!, revive), /^403 .* the pod has ended/)
})

test("the cluster's limits apply without the webhook, and do not block a deletion", async (t) => {
  const limits = [
    { type: 'Container', default: { cpu: '1' }, defaultRequest: { cpu: '1' }, max: { cpu: '2' } },
    { type: 'PersistentVolumeClaim', max: { storage: '1Gi' } },
  ]
  const { etcd, range } = await start(t, { podGuard: guardWith({ limits }) })
  await etcd.write(`${PODS}a`, pod('a'))
  assert.deepEqual(objectOf(range.get('core/pods/default/a')!)['spec'].containers[0].resources.limits, { cpu: '1' })
  await assertRejects(
    etcd.update(`${PODS}a`, ({ spec }) => (spec.containers[0].resources.limits.cpu = '3')),
    /^403 .* maximum cpu/,
  )
  const claim = core(
    'PersistentVolumeClaim',
    { name: 'a', namespace: 'default' },
    { spec: { resources: { requests: { storage: '2Gi' } } } },
  )
  const key = '/registry/persistentvolumeclaims/default/a'
  await assertRejects(etcd.write(key, claim), /^403 .* maximum storage/)
  await store(range, 'core/persistentvolumeclaims/default/a', claim)
  assert.ok((await etcd.update(key, ({ metadata }) => Object.assign(metadata, DELETED))).succeeded)
})

test('a mirrored node keeps what the host decides, also the fields that an older kube-apiserver drops', async (t) => {
  const { etcd, range } = await start(t)
  const key = '/registry/minions/a'
  const host = { capacity: { cpu: '2' }, declaredFeatures: ['New'] }
  await store(range, 'core/nodes//a', core('Node', { name: 'a', ...MIRRORED }, { spec: {}, status: host }))
  assert.equal((await etcd.update(key, () => undefined)).revision, range.get('core/nodes//a')!.created)
  await assertRejects(
    etcd.update(key, ({ status }) => (status.capacity.cpu = '9')),
    /^403 .* status\.capacity\[cpu\] is mirrored/,
  )
  await assertRejects(
    etcd.update(key, ({ status }) => delete status.declaredFeatures),
    /^403 .* status\.declaredFeatures/,
  )
  await assertRejects(
    etcd.update(key, ({ metadata }) => delete metadata.annotations),
    /^403 .* is mirrored/,
  )
  await etcd.update(key, ({ spec, status }) => {
    spec.unschedulable = true
    delete status.declaredFeatures
  })
  const { spec, status } = objectOf(range.get('core/nodes//a')!)
  assert.deepEqual([spec.unschedulable, status.declaredFeatures], [true, ['New']])
})

test('the controllers of Kubernetes can write the status of a mirrored CRD, and nobody its spec', async (t) => {
  const { etcd, range } = await start(t)
  const definition = crd('things', 'example.com')
  Object.assign(definition.metadata, MIRRORED)
  await store(range, 'apiextensions.k8s.io/customresourcedefinitions//things.example.com', definition)
  const key = `${CRDS}things.example.com`
  const status = { conditions: [{ type: 'Established', status: 'True' }] }
  assert.equal((await etcd.update(key, (object) => (object['status'] = status))).revision, range.revision)
  assert.match((await etcd.get(key))!.text, /Established/)
  await assertRejects(
    etcd.update(key, ({ spec }) => (spec.names.shortNames = ['t'])),
    /^403 .* spec\.names is mirrored/,
  )
})

test('nobody can write the status of a mirrored ServiceCIDR', async (t) => {
  const { etcd, range } = await start(t)
  const type = { kind: 'ServiceCIDR', apiVersion: 'networking.k8s.io/v1' }
  await store(range, 'networking.k8s.io/servicecidrs//a', { ...type, metadata: { name: 'a', ...MIRRORED } })
  const status = { conditions: [{ type: 'Ready', status: 'False' }] }
  await assertRejects(
    etcd.update('/registry/servicecidrs/a', (object) => (object['status'] = status)),
    /^403 .* status\.conditions is mirrored/,
  )
})

test('the limits of the own API server on CRDs and policies apply', async (t) => {
  const { etcd } = await start(t)
  const definition = crd('things', 'example.com')
  definition['spec'].versions = Array.from({ length: 129 }, (_, i) => ({ name: `v${i}` }))
  await assertRejects(etcd.write(`${CRDS}things.example.com`, definition), /^422 .* exceed the limit of 128/)
  const policy = {
    kind: 'ValidatingAdmissionPolicy',
    apiVersion: 'admissionregistration.k8s.io/v1',
    metadata: { name: 'a' },
    spec: { validations: [{ expression: 'x'.repeat(524_289) }] },
  }
  await assertRejects(etcd.write('/registry/validatingadmissionpolicies/a', policy), /^422 .* the limit is 524288/)
})

test('a tenant cannot mark its own volume or EndpointSlice as mirrored', async (t) => {
  const { etcd, range } = await start(t)
  await etcd.write('/registry/persistentvolumes/a', core('PersistentVolume', { name: 'a', ...MIRRORED }))
  const metadata = { name: 'a', namespace: 'default', annotations: { [VIEW_ANNOTATION]: 'host-service' } }
  await etcd.write('/registry/endpointslices/default/a', {
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata,
  })
  for (const key of ['core/persistentvolumes//a', 'discovery.k8s.io/endpointslices/default/a'])
    assert.equal(objectOf(range.get(key)!).metadata.annotations, undefined)
})

test('the status of the quota view and the events of the repair loops are acknowledged and discarded', async (t) => {
  const { etcd, range } = await start(t)
  const body = { spec: { hard: { pods: '3' } }, status: { used: { pods: '1' } } }
  await store(
    range,
    'core/resourcequotas/default/tenantry',
    core('ResourceQuota', { name: 'tenantry', namespace: 'default', ...MIRRORED }, body),
  )
  const { revision } = range
  const key = '/registry/resourcequotas/default/tenantry'
  assert.ok((await etcd.update(key, ({ status }) => (status.used = { pods: '2' }))).succeeded)
  await assertRejects(
    etcd.update(key, ({ spec }) => (spec.hard.pods = '9')),
    /^403 .* spec\.hard shows the quota/,
  )
  const event = (reportingComponent: string) =>
    core('Event', { name: 'a', namespace: 'default' }, { reportingComponent })
  assert.ok((await etcd.write('/registry/events/default/a', event('portallocator-repair-controller'))).succeeded)
  assert.equal(range.revision, revision)
  assert.equal((await etcd.write('/registry/events/default/a', event('kubelet'))).revision, revision + 1)
})

test("the adapter hides only the quota view's status from kube-apiserver, and keeps it in an update", async (t) => {
  const { etcd, range } = await start(t)
  const status = { hard: { pods: '3' }, used: { pods: '1' } }
  const key = 'core/resourcequotas/default/tenantry'
  for (const [marker, shown] of [
    [MIRRORED, {}],
    [{}, status],
  ]) {
    const metadata = { name: 'tenantry', namespace: 'default', ...marker }
    await store(range, key, core('ResourceQuota', metadata, { spec: { hard: status.hard }, status }))
    await etcd.update('/registry/resourcequotas/default/tenantry', (object) => {
      assert.deepEqual(object['status'], shown)
      object.metadata.labels = { team: 'a' }
    })
    assert.partialDeepStrictEqual(objectOf(range.get(key)!), { metadata: { labels: { team: 'a' } }, status })
  }
})

test("the store limit rejects growth, but neither deletions nor kube-apiserver's own objects", async (t) => {
  const storeLimits = { limitBytes: 1 << 20, maxMemoryBytes: Infinity, budgetBytes: Infinity }
  let writer: Writer = 'client'
  const { etcd } = await start(t, { storeLimits, identifyWriter: () => writer })
  const create = (name: string, size: number, manager = 'kubectl') => {
    const metadata = { name, namespace: 'default', finalizers: ['example.com/a'], managedFields: [{ manager }] }
    return etcd.write(`/registry/secrets/default/${name}`, core('Secret', metadata, { type: 'x'.repeat(size) }))
  }
  const key = '/registry/secrets/default/a'
  await create('a', 1000)
  const full = /^403 .* exceeded store limit: .* spec\.storeLimit/
  await assertRejects(create('b', 1 << 20), full)
  storeLimits.limitBytes = 1000
  await assertRejects(create('b', 1), full)
  for (const manager of ['kube-apiserver', 'api-priority-and-fairness-config-producer-v1'])
    await assertRejects(create('b', 1, manager), full)
  await assertRejects(
    etcd.update(key, (object) => (object['type'] += 'x'.repeat(100))),
    full,
  )
  writer = 'controller'
  await assertRejects(create('b', 1), full)
  assert.ok((await etcd.update(key, (object) => (object['type'] += 'x'.repeat(100)))).succeeded)
  writer = 'server'
  assert.ok((await create('b', 1)).succeeded)
  await assertRejects(create('c', 3 << 20), full)
  writer = 'client'
  const { revision } = await etcd.update(key, ({ metadata }) => Object.assign(metadata, DELETED))
  assert.ok((await etcd.write(key, undefined, revision)).succeeded)
})
