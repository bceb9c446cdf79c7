import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { objectOf } from '../../../apiserver/contract.ts'
import { call, captureStatusError } from '../../../apiserver/registry/fixture.ts'
import type { Commit, Committed } from '../../../store/backend.ts'
import { durableStore } from '../../../store/durable.ts'
import { StoreError } from '../../../store/error.ts'
import { MemoryBackend } from '../../../store/memory-backend.ts'
import { EtcdClient } from './client-fixture.ts'
import { startTestAdapter, type TestAdapterOptions } from './fixture.ts'
import { encodeRejection, findRejection } from './rejection.ts'

const MAPS = '/registry/configmaps/'
const A = `${MAPS}default/a`

const configMap = (name: string, text = '1', namespace = 'default') => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace },
  data: { text },
})

async function start(t: TestContext, options?: TestAdapterOptions) {
  const adapter = await startTestAdapter(options)
  const etcd = new EtcdClient(adapter.socketPath)
  t.after(async () => {
    etcd[Symbol.dispose]()
    await adapter[Symbol.asyncDispose]()
  })
  return { adapter, etcd, range: adapter.range, own: adapter.own }
}

/** A disk whose next commit a test can hold, and then complete or fail. */
class HeldBackend extends MemoryBackend {
  #hold: { reached: () => void; released: Promise<void> } | undefined

  hold() {
    const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    this.#hold = { reached: reached.resolve, released: released.promise }
    return { reached: reached.promise, complete: released.resolve, fail: released.reject }
  }

  override async commit(commit: Commit): Promise<Committed> {
    const hold = this.#hold
    this.#hold = undefined
    hold?.reached()
    await hold?.released
    return super.commit(commit)
  }
}

test('Txn compares revisions, and both API servers see the same objects', async (t) => {
  const { etcd, own, range } = await start(t)
  const created = await etcd.write(A, configMap('a'))
  assert.deepEqual(created, { succeeded: true, revision: range.revision, current: undefined })
  const { object } = await own.api.get(call, own.target('v1/configmaps', 'default', 'a'))
  assert.deepEqual(object, {
    ...configMap('a'),
    metadata: { name: 'a', namespace: 'default', resourceVersion: String(created.revision) },
  })

  await own.api.patch(call, own.target('v1/configmaps', 'default', 'a'), 'merge', { data: { text: '2' } })
  for (const [value, expect] of [
    [configMap('a'), 0],
    [configMap('a'), created.revision],
    [undefined, created.revision],
  ] as const) {
    const { succeeded, current } = await etcd.write(A, value, expect)
    assert.deepEqual([succeeded, current?.revision, current?.created], [false, range.revision, created.revision])
    assert.equal(JSON.parse(current!.text).data.text, '2')
  }
  assert.equal((await etcd.write(A, undefined, range.revision)).succeeded, true)
  assert.equal(await etcd.get(A), undefined)
})

test('Txn keeps the revision of an update that changes only the encoding', async (t) => {
  const { etcd, range } = await start(t)
  const { revision } = await etcd.write(A, configMap('a'))
  await etcd.write(`${MAPS}default/b`, configMap('b'))
  const latest = range.revision
  const same = {
    data: { text: '1' },
    ...configMap('a'),
    metadata: { creationTimestamp: null, ...configMap('a').metadata },
  }
  assert.deepEqual(await etcd.write(A, same, revision), { succeeded: true, revision, current: undefined })
  assert.equal(range.revision, latest)
  assert.equal((await etcd.write(A, configMap('a', '2'), revision)).revision, latest + 1)
})

test('Txn responds only after the commit, also to a conflicting write, and reports a failed commit', async (t) => {
  const backend = new HeldBackend()
  const { etcd, adapter } = await start(t, { store: durableStore(backend, { onError: () => undefined }) })
  const held = backend.hold()
  const order: string[] = []
  const first = etcd.write(A, configMap('a')).finally(() => order.push('first'))
  await held.reached
  const second = etcd.write(A, configMap('a', '2')).finally(() => order.push('second'))
  // Responses on one connection arrive in order, so an early acknowledgement would precede these.
  const early = [await etcd.get(A), await etcd.get(A), ...order]
  held.complete()
  assert.deepEqual(early, [undefined, undefined])
  assert.deepEqual([(await first).succeeded, (await second).succeeded], [true, false])

  const failing = backend.hold()
  const lost = captureStatusError(etcd.write(`${MAPS}default/b`, configMap('b')))
  await failing.reached
  failing.fail(new StoreError('full', 'no space'))
  assert.match(await lost, /^503 ServiceUnavailable: the store is full/)
  assert.equal(await etcd.get(`${MAPS}default/b`), undefined)
  assert.deepEqual(adapter.listFailures(), ['method="Txn",reason="store"} 1'])
})

test('Range pages through one revision, and reports compacted and future revisions as etcd does', async (t) => {
  const { etcd, range, adapter } = await start(t)
  for (const name of ['a', 'b', 'c']) await etcd.write(`${MAPS}default/${name}`, configMap(name))
  await etcd.write(`${MAPS}default-2/a`, configMap('a', '1', 'default-2'))
  const { revision } = range
  await etcd.write(`${MAPS}default/c`, undefined, revision - 1)
  const prefix = `${MAPS}default/`
  const first = await etcd.list(prefix, { limit: 2, revision })
  assert.deepEqual([first.keys, first.more, first.count], [[A, `${prefix}b`], true, 3])
  const second = await etcd.list(prefix, { limit: 2, revision, start: `${prefix}b\0` })
  assert.deepEqual([second.keys, second.more, second.count], [[`${prefix}c`], false, 1])
  assert.deepEqual(await etcd.list(prefix, { countOnly: 1 }), { values: [], keys: [], more: false, count: 2 })
  assert.deepEqual(
    (await etcd.list(prefix, { keysOnly: 1 })).values.map(({ text }) => text),
    ['', ''],
  )
  const namespaces = await etcd.list('/registry/namespaces/', { limit: 1, start: '/registry/namespaces/default\0' })
  assert.deepEqual(namespaces.keys, ['/registry/namespaces/kube-node-lease'])

  range.compact(range.revision)
  await assert.rejects(etcd.list(prefix, { revision }), {
    message: '11: etcdserver: mvcc: required revision has been compacted',
  })
  await assert.rejects(etcd.list(prefix, { revision: revision + 9 }), {
    message: '11: etcdserver: mvcc: required revision is a future revision',
  })
  assert.equal((await etcd.get('compact_rev_key'))?.text, String(range.revision))
  assert.deepEqual(adapter.listFailures(), ['method="Range",reason="compacted"} 2'])
})

test('Range sends a response that is larger than the queue of a call', async (t) => {
  const { etcd } = await start(t)
  const texts = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => name.repeat(400_000))
  for (const text of texts) await etcd.write(`${MAPS}default/${text[0]}`, configMap(text[0]!, text))
  const { values } = await etcd.list(`${MAPS}default/`)
  assert.deepEqual(
    values.map(({ text }) => JSON.parse(text).data.text),
    texts,
  )
})

test('Watch replays history, then delivers changes and requested progress in order', async (t) => {
  const { etcd, own } = await start(t)
  const { revision: r } = await etcd.write(A, configMap('a'))
  const [all, one] = [etcd.watch(MAPS, r), etcd.watch(A, r + 1)]
  assert.deepEqual([await all.receiveEvent(), await one.receiveEvent()], ['created', 'created'])
  await own.create('v1/configmaps', configMap('ab'))
  await etcd.write(A, configMap('a', '2'), r)
  await etcd.write(A, undefined, r + 2)
  await own.create('v1/secrets', { metadata: { name: 'a', namespace: 'default' } })
  all.send({ 3: {} })
  const changes = [`put ${A} ${r + 2} after ${r}`, `delete ${A} ${r + 3} after ${r + 2}`]
  for (const event of [`create ${A} ${r}`, `create ${A}b ${r + 1}`, ...changes, `progress ${r + 4}`])
    assert.equal(await all.receiveEvent(), event)
  one.send({ 2: { 1: 0 } })
  for (const event of [...changes, 'canceled']) assert.equal(await one.receiveEvent(), event)
})

test('Watch sends periodic progress and the compacted revision with a commit, and cancels a compacted watch', async (t) => {
  let now = 0
  const { etcd, range } = await start(t, { now: () => now })
  const [secrets, compaction] = [etcd.watch('/registry/secrets/', 0, 1), etcd.watch('compact_rev_key', 1)]
  assert.deepEqual([await secrets.receiveEvent(), await compaction.receiveEvent()], ['created', 'created'])
  const { revision } = await etcd.write(A, configMap('a'))
  range.compact(revision)
  now = 5000
  await etcd.write(A, undefined, revision)
  assert.equal(await secrets.receiveEvent(), `progress ${revision + 1}`)
  assert.equal((await compaction.receive()).messages(11)[0]!.messages(2)[0]!.text(5), String(revision))
  const late = etcd.watch(MAPS, revision)
  assert.deepEqual([await late.receiveEvent(), await late.receiveEvent()], ['created', 'compacted'])
})

for (const isCompacted of [false, true]) {
  const outcome = isCompacted ? 'cancels it when the history is gone' : 'continues from the history'
  test(`Watch queues little for a client that does not read, and ${outcome}`, async (t) => {
    const { etcd, range } = await start(t)
    const watch = etcd.watch(MAPS, 0)
    assert.equal(await watch.receiveEvent(), 'created')
    const expected: string[] = []
    for (let i = 0; i < 16; i++) {
      const { revision } = await etcd.write(`${A}${i}`, configMap(`a${i}`, 'x'.repeat(250_000)))
      expected.push(`create ${A}${i} ${revision}`)
    }
    // A notification here would claim that the watcher is up to date.
    watch.send({ 3: {} })
    await etcd.get(A)
    if (isCompacted) range.compact(range.revision)
    const events: string[] = []
    while (events.length < expected.length && events.at(-1) !== 'compacted') events.push(await watch.receiveEvent())
    if (!isCompacted) return assert.deepEqual(events, expected)
    assert.ok(events.length <= 8, `${events.length} events were queued`)
    assert.deepEqual(events, [...expected.slice(0, events.length - 1), 'compacted'])
  })
}

test("kube-apiserver's private keys work without reaching the keyspace", async (t) => {
  const { etcd, range } = await start(t)
  const before = range.revision
  for (const key of ['/registry/ranges/servicenodeports', '/registry/peerserverleases/apiserver-a']) {
    const { revision } = await etcd.write(key, 'one')
    assert.equal((await etcd.write(key, 'two')).succeeded, false)
    assert.equal((await etcd.write(key, 'two', revision)).succeeded, true)
    assert.equal((await etcd.get(key))?.text, 'two')
  }
  assert.deepEqual((await etcd.list('/registry/peerserverleases/')).keys, ['/registry/peerserverleases/apiserver-a'])
  assert.equal(range.revision, before)
})

test('an object in a beta storage version is stored in the version of the own API server', async (t) => {
  const { etcd, range } = await start(t)
  const bundle = { kind: 'ClusterTrustBundle', metadata: { name: 'a' }, spec: { trustBundle: 'x' } }
  await etcd.write('/registry/clustertrustbundles/a', { ...bundle, apiVersion: 'certificates.k8s.io/v1beta1' })
  assert.equal(objectOf(range.get('certificates.k8s.io/clustertrustbundles//a')!).apiVersion, 'certificates.k8s.io/v1')
})

test('a claim and a Job are stored with the defaults that kube-apiserver adds when it reads them', async (t) => {
  const { etcd, range } = await start(t)
  const [metadata, labels] = [{ name: 'a', namespace: 'default' }, { 'job-name': 'a' }]
  await etcd.write('/registry/persistentvolumeclaims/default/a', {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata,
  })
  assert.deepEqual(objectOf(range.get('core/persistentvolumeclaims/default/a')!)['status'], { phase: 'Pending' })
  await etcd.write('/registry/jobs/default/a', {
    kind: 'Job',
    apiVersion: 'batch/v1',
    metadata,
    spec: { template: { metadata: { labels } } },
  })
  assert.deepEqual(objectOf(range.get('batch/jobs/default/a')!).metadata.labels, labels)
})

test('a v1beta1 CRD is stored with its common fields in each version, and its conversion webhook', async (t) => {
  const { etcd, range } = await start(t)
  const schema = { openAPIV3Schema: { type: 'object' } }
  const column = { name: 'Size', type: 'string' }
  const [v1, v2] = [
    { name: 'v1', served: true, storage: true },
    { name: 'v2', served: true, storage: false },
  ]
  const base = { group: 'example.com', names: { plural: 'things', kind: 'Thing' }, scope: 'Cluster' }
  const [clientConfig, conversionReviewVersions] = [{ url: 'https://example.com' }, ['v1']]
  await etcd.write('/registry/apiextensions.k8s.io/customresourcedefinitions/things.example.com', {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1beta1',
    metadata: { name: 'things.example.com' },
    spec: {
      ...base,
      version: 'v1',
      validation: schema,
      versions: [{ ...v1, additionalPrinterColumns: [{ ...column, JSONPath: '.size' }] }, v2],
      conversion: { strategy: 'Webhook', webhookClientConfig: clientConfig, conversionReviewVersions },
      preserveUnknownFields: false,
    },
  })
  assert.deepEqual(objectOf(range.get('apiextensions.k8s.io/customresourcedefinitions//things.example.com')!)['spec'], {
    ...base,
    versions: [
      { ...v1, schema, additionalPrinterColumns: [{ ...column, jsonPath: '.size' }] },
      { ...v2, schema },
    ],
    conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions } },
  })
})

test('the webhook configuration is listed in order, hides a stored one, and cannot be written', async (t) => {
  const { etcd, own, adapter } = await start(t, { webhookConfiguration: { metadata: { name: 'm' }, webhooks: [] } })
  const prefix = '/registry/mutatingwebhookconfigurations/'
  const fixed = (await etcd.get(`${prefix}m`))!
  const watch = etcd.watch(prefix, 0)
  assert.equal(await watch.receiveEvent(), 'created')
  for (const names of [['a', 'z'], ['m']]) {
    for (const name of names)
      await own.create('admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', { metadata: { name } })
    const pages = []
    for (const start of [prefix, `${prefix}a\0`, `${prefix}m\0`])
      pages.push(await etcd.list(prefix, { start, limit: 1 }))
    assert.deepEqual(
      pages.map(({ keys, count }) => `${keys.join().slice(prefix.length)} ${count}`),
      ['a 3', 'm 2', 'z 1'],
    )
    assert.deepEqual(pages[1]!.values, [fixed])
  }
  watch.send({ 3: {} })
  for (const event of [/\/a \d+$/, /\/z \d+$/, /^progress/]) assert.match(await watch.receiveEvent(), event)
  for (const value of [fixed.text, undefined])
    assert.match(
      await captureStatusError(etcd.write(fixed.key, value, fixed.revision)),
      /^403 .* cannot be changed or deleted/,
    )
  await adapter.restart()
  using again = new EtcdClient(adapter.socketPath)
  assert.deepEqual(await again.get(fixed.key), fixed)
})

test('the adapter serves Status and LeaseGrant, and rejects other calls and options by name', async (t) => {
  const { etcd, adapter } = await start(t)
  assert.equal((await etcd.call('Maintenance/Status', {})).text(2), '3.5.13')
  const lease = await etcd.call('Lease/LeaseGrant', { 1: 3660 })
  assert.deepEqual([lease.number(2), lease.number(3)], [1, 3660])
  await assert.rejects(etcd.call('KV/RangeStream', { 1: A }), /^Error: 12: /)
  assert.deepEqual(adapter.listFailures(), [])
  await assert.rejects(etcd.call('KV/Put', { 1: A, 2: '{}' }), /12: .* \/etcdserverpb.KV\/Put$/)
  await assert.rejects(etcd.call('KV/Range', { 1: A, 5: 2 }), /12: .* field 5 of RangeRequest$/)
  await assert.rejects(etcd.call('KV/Range', { 1: '\0', 2: '\0' }), /12: .* the key range/)
  await assert.rejects(
    etcd.call('KV/Txn', { 1: { 2: 2, 3: A }, 2: { 3: { 1: `${A}b` } } }),
    /12: .* more than one key$/,
  )
  await assert.rejects(etcd.write(A, 'k8s\0'), /12: .*--storage-media-type=application\/json$/)
  await assert.rejects(etcd.write(A, 'x'.repeat(5 << 20)), /^Error: 8: the request has \d+ bytes/)
  assert.deepEqual(adapter.listFailures().toSorted(), [
    'method="Range",reason="unsupported"} 2',
    'method="Txn",reason="unsupported"} 3',
    'method="other",reason="unsupported"} 1',
  ])
})

test('findRejection returns the last Status in a body, shortened to fit a header, and ignores other text', () => {
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code: 403 } as const
  const inner = encodeRejection({ ...status, code: 404, message: 'inner' }).message
  assert.deepEqual(findRejection(Buffer.from(encodeRejection({ ...status, message: inner }).message)), {
    ...status,
    message: inner,
  })
  const long = encodeRejection({ ...status, message: '語'.repeat(1e5), details: { name: '語'.repeat(2900) } }).message
  assert.ok(encodeURIComponent(long).length < 60_000)
  assert.equal(findRejection(Buffer.from(long))?.code, 403)
  for (const text of ['failed', '(tenantry-status:AAAA)', encodeRejection({ ...status, code: 200 }).message])
    assert.equal(findRejection(Buffer.from(text)), undefined)
})
