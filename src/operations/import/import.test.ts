import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConnectionError } from '../../client/errors.ts'
import { HttpsClient } from '../../client/https.ts'
import { createCluster, resources } from '../../index.ts'
import { StatusError } from '../../machinery/status.ts'
import { createProgressDisplay } from '../../cli/import-display.ts'
import { planImport } from './plan.ts'
import { listAll, readSource, ReadOnlyWire } from './source.ts'
import { writePlan } from './write.ts'

const OPTIONS = {
  excludedNamespaces: new Set(),
  excludedResources: new Set(),
  storageClasses: new Map(),
  ownNodes: false,
}
const template = {
  metadata: { labels: { app: 'a' } },
  spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a' }] },
}
const ignoreProgress = () => undefined

/** An object of the source, whose uid is its name. */
function source(resource, path, { metadata, ...fields } = {}) {
  const [name, namespace] = path.split('/').reverse()
  const { group, version, kind } = resources[resource]
  const apiVersion = group === '' ? version : `${group}/${version}`
  return {
    resource: resources[resource],
    object: { apiVersion, kind, metadata: { name, namespace, uid: `uid-${name}`, ...metadata }, ...fields },
  }
}
const ownedBy = (kind, name, apiVersion = 'v1') => ({
  ownerReferences: [{ apiVersion, kind, name, uid: `uid-${name}`, controller: true }],
})
const plan = (objects, options = {}) =>
  planImport(
    { id: 'a', objects, omittedKinds: new Set(['Node.']), skipped: [], failed: [] },
    { ...OPTIONS, ...options },
  )
const copiesOf = ({ stages }) => stages.flatMap(({ objects }) => objects.map(({ copy }) => copy))
const reasonsOf = (findings) =>
  Object.fromEntries(findings.flatMap(({ objects, reason }) => objects.map((name) => [name, reason])))

test('planImport skips what belongs to the source, and whatever depends on it', () => {
  const service = { namespace: 'mesh', name: 'injector' }
  const cases = [
    [source('deployments', 'kube-system/coredns'), /control plane, DNS or nodes/],
    [
      source('replicasets', 'kube-system/coredns-1', { metadata: ownedBy('Deployment', 'coredns') }),
      /owner is not copied/,
    ],
    [source('daemonsets', 'kube-system/cni'), /control plane, DNS or nodes/],
    [source('configmaps', 'a/of-node', { metadata: ownedBy('Node', 'node-1') }), /owner is not copied/],
    [
      source('configmaps', 'a/replicated', { metadata: { labels: { 'vcluster.loft.sh/controlled-by': 'vcluster' } } }),
      /mirror/,
    ],
    [source('secrets', 'kube-system/bootstrap-token-a', { type: 'bootstrap.kubernetes.io/token' }), /credentials/],
    [source('pods', 'a/done', { status: { phase: 'Succeeded' } }), /must not run again/],
    [
      source('jobs', 'a/nightly-1', { metadata: ownedBy('CronJob', 'nightly', 'batch/v1') }),
      /CronJob starts the next run/,
    ],
    [source('namespaces', 'leaving', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }), /being deleted/],
    [source('secrets', 'leaving/left'), /being deleted/],
    [source('services', 'mesh/injector'), /--exclude-namespaces/],
    [
      source('mutatingwebhookconfigurations', 'hook', { webhooks: [{ clientConfig: { service } }] }),
      /Service is not copied/,
    ],
    [source('apiservices', 'v1.mesh.example', { spec: { service } }), /Service is not copied/],
  ]
  const kept = [source('secrets', 'kube-system/sealing-key'), source('endpoints', 'a/external')]
  const planned = plan([...cases.map(([one]) => one), ...kept], { excludedNamespaces: new Set(['mesh']) })
  const reasons = reasonsOf(planned.skipped)
  for (const [{ object }, reason] of cases)
    assert.match(reasons[[object.metadata.namespace, object.metadata.name].filter(Boolean).join('/')], reason)
  assert.deepEqual(
    copiesOf(planned).map(({ metadata }) => metadata.name),
    ['sealing-key', 'external'],
  )
})

test('planImport keeps a chosen StorageClass, drops a defaulted one, and applies the mapping', () => {
  const managedFields = [{ fieldsV1: { 'f:spec': { 'f:storageClassName': {} } } }]
  const claim = (name, storageClassName, metadata) =>
    source('persistentvolumeclaims', `a/${name}`, {
      metadata,
      spec: { storageClassName, volumeName: 'pv', dataSource: {} },
    })
  const objects = [
    source('storageclasses', 'gp2', {
      metadata: { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    }),
    claim('defaulted', 'gp2'),
    claim('chosen', 'gp2', { managedFields }),
    claim('mapped', 'io1'),
  ]
  const specs = copiesOf(plan(objects, { storageClasses: new Map([['io1', 'fast']]) })).map(({ spec }) => spec)
  assert.deepEqual(specs, [{}, { storageClassName: 'gp2' }, { storageClassName: 'fast' }])
})

test('writePlan completes an import that was interrupted before any of its requests, and reruns no finished Job', async () => {
  await using cluster = await createCluster({ nodes: 0 })
  const managedFields = [
    {
      manager: 'helm',
      operation: 'Apply',
      apiVersion: 'v1',
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:data': { 'f:a': {} } },
    },
  ]
  const time = '2026-01-01T00:00:00Z'
  // Kubernetes 1.30 wrote no SuccessCriteriaMet.
  const status = {
    startTime: time,
    completionTime: time,
    succeeded: 1,
    conditions: [{ type: 'Complete', status: 'True' }],
  }
  let interruptions = 0
  for (let isInterrupted = true; isInterrupted; interruptions++) {
    const where = { namespace: `n${interruptions}` }
    const planned = plan([
      source('configmaps', `${where.namespace}/owned`, {
        metadata: { ...ownedBy('Job', 'done', 'batch/v1'), managedFields },
        data: { a: 'b' },
      }),
      source('jobs', `${where.namespace}/done`, { spec: { template }, status }),
      source('namespaces', where.namespace),
    ])
    let requests = 0
    const failing = new Proxy(cluster.client, {
      get:
        (client, method) =>
        async (...args) => {
          if (requests++ >= interruptions) throw new ConnectionError('the server', new Error('reset'))
          return client[method](...args)
        },
    })
    isInterrupted = await writePlan(failing, planned, ignoreProgress).then(
      () => false,
      (error) => error instanceof ConnectionError || assert.fail(error),
    )
    const report = await writePlan(cluster.client, planned, ignoreProgress)
    assert.deepEqual([report.copied, report.failed], [{ configmaps: 1, 'jobs.batch': 1, namespaces: 1 }, []])
    const job = await cluster.client.get(resources.jobs, 'done', where)
    assert.deepEqual([job.spec.suspend, job.status.succeeded], [false, 1])
    const { metadata } = await cluster.client.get(resources.configmaps, 'owned', where)
    assert.equal(metadata.ownerReferences[0].uid, job.metadata.uid)
    assert.deepEqual(
      metadata.managedFields.map(({ manager }) => manager),
      ['helm'],
    )
  }
  assert.ok(interruptions > 8)
  assert.deepEqual((await cluster.client.list(resources.pods)).items, [])
})

test('writePlan reports unknown fields, unserved resources, lost owners and missing classes', async () => {
  await using cluster = await createCluster({ nodes: 0 })
  const removed = source('poddisruptionbudgets', 'default/old')
  const spec = { storageClassName: 'gp2', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const objects = [
    source('configmaps', 'default/newer', { fieldOfTomorrow: 1 }),
    source('secrets', 'default/orphan', { metadata: ownedBy('ConfigMap', 'newer') }),
    { ...removed, resource: { ...removed.resource, version: 'v1beta1' } },
    source('persistentvolumeclaims', 'default/claim', { spec }),
  ]
  const { failed, warnings } = await writePlan(cluster.client, plan(objects), ignoreProgress)
  assert.match(reasonsOf(failed)['default/newer'], /unknown field "fieldOfTomorrow"/)
  assert.match(reasonsOf(failed)['default/old'], /does not serve this resource in policy\/v1beta1/)
  assert.match(reasonsOf(warnings)['default/orphan'], /owner that was not copied/)
  assert.match(reasonsOf(warnings)['default/claim'], /--map-storage-class gp2=CLASS/)
})

test('readSource reports a resource that it may not list, and rejects a misspelt exclusion', async () => {
  await using cluster = await createCluster({ nodes: 0 })
  const denied = new StatusError({ code: 403, reason: 'Forbidden', message: 'secrets is forbidden' })
  const client = {
    raw: (...args) => cluster.client.raw(...args),
    list: async (resource, query) =>
      resource.resource === 'secrets' ? Promise.reject(denied) : cluster.client.list(resource, query),
  }
  const { failed } = await readSource(client, OPTIONS, ignoreProgress)
  assert.deepEqual(failed, [
    { resource: 'secrets', reason: 'the source did not list them: secrets is forbidden', objects: [] },
  ])
  await assert.rejects(readSource(client, { ...OPTIONS, excludedResources: new Set(['cronjobs']) }, ignoreProgress), {
    hint: 'Did you mean cronjobs.batch?',
  })
})

test('listAll starts again when its continue token expires', async () => {
  const expired = new StatusError({ code: 410, reason: 'Expired', message: 'too old' })
  const pages = [[['old'], 'a'], expired, [['one'], 'b'], [['two']]]
  const tokens = []
  const list = async (_, query) => {
    tokens.push(query.continue)
    const page = pages.shift()
    if (page === expired) throw page
    return { items: page[0], metadata: { continue: page[1] } }
  }
  assert.deepEqual(await listAll({ list }, resources.pods), ['one', 'two'])
  assert.deepEqual(tokens, ['', 'a', '', 'b'])
})

test('ReadOnlyWire sends no write', async () => {
  const client = new HttpsClient(new ReadOnlyWire({ call: () => assert.fail('the request was sent') }))
  await assert.rejects(client.delete(resources.namespaces, 'a'), /read-only/)
  await assert.rejects(client.create(resources.namespaces, { metadata: { name: 'a' } }), /read-only/)
})

test('createProgressDisplay redraws a bar on a terminal, and writes whole lines to a log', () => {
  for (const [isTTY, expected] of [
    [true, '\r[##########..........] copying: 1/2\r[####################] copying: 2/2\n'],
    [false, 'copying: 2/2\n'],
  ]) {
    let text = ''
    const onProgress = createProgressDisplay({ isTTY, write: (piece) => (text += piece) })
    for (const done of [1, 2]) onProgress('copying', done, 2)
    assert.equal(text, expected)
  }
})
