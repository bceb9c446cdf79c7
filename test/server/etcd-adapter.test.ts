/** The oldest and the newest kube-apiserver on the etcd adapter, used by a tenant who is cluster-admin. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { call } from '../../src/apiserver/registry/fixture.ts'
import { createBackup } from '../../src/cluster/backup/create.ts'
import { readBackup } from '../../src/cluster/backup/file.ts'
import { findRejection } from '../../src/cluster/upstream/etcd/rejection.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { defaultRules } from '../../src/syncer/policy/host-rules.ts'
import { createPodGuard } from '../../src/syncer/resources/pod/guard.ts'
import { collection, instance, readSeeds } from '../parity/seeds.ts'
import { createPool } from '../parity/servers.ts'
import { startOnAdapter } from '../support/etcd-adapter.ts'
import { eventually } from '../support/eventually.ts'
import {
  findControlPlane,
  KUBERNETES_VERSION,
  OLDER_VERSIONS,
  olderControlPlane,
  skipWithout,
} from '../support/kubernetes.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const PODS = '/api/v1/namespaces/default/pods'
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations'
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
/** kube-apiserver itself changes these objects after their creation. */
const CONTROLLED = new Set(['apiservices', 'customresourcedefinitions', 'flowschemas', 'servicecidrs'])

/** The response to a write has the empty lists of the request, which a read has as null. */
const omitEmpty = (object) =>
  JSON.parse(JSON.stringify(object), (_, value) => (value === null || value.length === 0 ? undefined : value))

const pod = (name, labels = {}) => ({
  metadata: { name, labels },
  spec: { containers: [{ name: 'main', image: 'nginx' }] },
})

const crd = (plural, group) => ({
  metadata: { name: `${plural}.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural, kind: 'Thing' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
})

/** A tenant's webhook that gives every pod the node's processes. */
async function startWebhook() {
  const ca = createCa({ commonName: 'ca', now: Date.now() })
  const { certificate, key } = issueCertificate(ca, {
    commonName: 'webhook',
    usage: 'server',
    ips: ['127.0.0.1'],
    now: Date.now(),
  })
  const patch = btoa(JSON.stringify([{ op: 'add', path: '/spec/hostPID', value: true }]))
  const server = createServer({ cert: certificate, key }, (request, response) => {
    void text(request)
      .then(JSON.parse)
      .then(({ apiVersion, kind, request: { uid } }) =>
        response.end(
          JSON.stringify({ apiVersion, kind, response: { uid, allowed: true, patchType: 'JSONPatch', patch } }),
        ),
      )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const clientConfig = {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    caBundle: btoa(ca.certificate),
  }
  return { clientConfig, [Symbol.dispose]: () => server.close().closeAllConnections() }
}

for (const [version, programs, install] of [
  [OLDER_VERSIONS[0], olderControlPlane(OLDER_VERSIONS[0]), 'run "node scripts/older-kubernetes.ts"'],
  [KUBERNETES_VERSION, findControlPlane(), undefined],
] as const)
  test(
    `kube-apiserver ${version} on the etcd adapter`,
    { skip: skipWithout(programs, version, install) },
    async (t) => {
      const storeLimits = { limitBytes: 64 << 20, maxMemoryBytes: Infinity, budgetBytes: Infinity }
      let isStarting = false
      await using adapted = await startOnAdapter(programs!, {
        podGuard: createPodGuard({ isolation: { podSecurity: 'baseline', quota: { pods: '3' } }, rules: defaultRules }),
        storeLimits,
        identifyWriter: () => (isStarting ? 'server' : 'client'),
        webhookConfiguration: { metadata: { name: 'tenantry' } },
      })
      const { adapter, plane } = adapted
      const { own, range } = adapter
      await own.create('v1/serviceaccounts', { metadata: { name: 'default', namespace: 'default' } })
      const pool = createPool(plane.kubeconfig)
      t.after(() => pool.destroy())
      /** Returns the Status of a guard as the front of a cluster does. */
      const send = async (method, path, object?: object, type = 'application/json') => {
        const headers = { 'content-type': type, accept: 'application/json' }
        const response = await pool.request({ method, path, headers, body: object ? JSON.stringify(object) : null })
        const raw = await response.body.text()
        const rejection = findRejection(Buffer.from(raw))
        return {
          code: rejection?.code ?? response.statusCode,
          body: rejection ?? (raw.startsWith('{') ? JSON.parse(raw) : raw),
        }
      }
      const patch = (path, object) => send('PATCH', path, object, 'application/merge-patch+json')
      const assertDenied = ({ code, body }, message) => assert.match(`${code} ${body.message}`, message)
      const listNames = async (path) => (await send('GET', path)).body.items.map(({ metadata }) => metadata.name)

      await t.test(
        'a watch and a list see the writes of the own API server, also across a restart of the adapter',
        async () => {
          const { resourceVersion } = (await send('GET', MAPS)).body.metadata
          const { body } = await pool.request({
            method: 'GET',
            path: `${MAPS}?watch=1&resourceVersion=${resourceVersion}`,
          })
          const lines = createInterface({ input: body })
            .on('error', () => undefined)
            [Symbol.asyncIterator]()
          const created = await own.create('v1/configmaps', { metadata: { name: 'a', namespace: 'default' } })
          const { type, object } = JSON.parse((await lines.next()).value)
          assert.deepEqual(
            [type, object.metadata.uid, object.metadata.resourceVersion],
            ['ADDED', created.metadata.uid, created.metadata.resourceVersion],
          )
          await adapter.restart()
          await own.create('v1/configmaps', { metadata: { name: 'b', namespace: 'default' } })
          assert.equal(JSON.parse((await lines.next()).value).object.metadata.name, 'b')
          body.destroy()
          // The watch cache of ConfigMaps learns of this revision only from a progress notification.
          await own.create('v1/secrets', { metadata: { name: 'a', namespace: 'default' } })
          assert.deepEqual(await listNames(MAPS), ['a', 'b'])
        },
      )

      await t.test('a paged list continues, and gets 410 after a compaction', async () => {
        const events = '/api/v1/namespaces/default/events'
        const create = (name) => send('POST', events, { metadata: { name }, involvedObject: { namespace: 'default' } })
        for (const name of ['a', 'b']) assert.equal((await create(name)).code, 201)
        const { metadata } = (await send('GET', `${events}?limit=1`)).body
        await create('c')
        const next = `${events}?continue=${metadata.continue}`
        assert.deepEqual(await listNames(next), ['b'])
        range.compact(range.revision)
        assert.equal((await send('GET', next)).code, 410)
        const { body } = await send('GET', `${events}?watch=1&resourceVersion=${metadata.resourceVersion}`)
        assert.deepEqual([body.type, body.object.code], ['ERROR', 410])
      })

      await t.test('a list from the watch cache gets 410 after a compaction', async () => {
        const templates = '/api/v1/namespaces/default/podtemplates'
        const create = (metadata) => send('POST', templates, { metadata, template: { spec: pod('a').spec } })
        for (const name of ['a', 'b']) assert.equal((await create({ name })).code, 201)
        const next = `${templates}?continue=${(await send('GET', `${templates}?limit=1`)).body.metadata.continue}`
        await create({ name: 'c' })
        assert.deepEqual(await listNames(next), ['b'])
        range.compact(range.revision)
        // kube-apiserver drops the snapshots of its cache every 15 seconds.
        await eventually('the token has expired', async () => (await send('GET', next)).code === 410)
      })

      await t.test('a repeated apply keeps the resourceVersion of a built-in and of a custom object', async () => {
        assert.equal((await send('POST', CRDS, crd('things', 'example.com'))).code, 201)
        const things = '/apis/example.com/v1/namespaces/default/things'
        await eventually('the CRD is served', async () => (await send('GET', things)).code === 200)
        const template = { metadata: { labels: { a: 'b' } }, spec: pod('a').spec }
        for (const [path, object] of [
          [
            '/apis/apps/v1/namespaces/default/deployments',
            { apiVersion: 'apps/v1', kind: 'Deployment', spec: { selector: { matchLabels: { a: 'b' } }, template } },
          ],
          [things, { apiVersion: 'example.com/v1', kind: 'Thing', spec: { text: '<é>', empty: [], size: 1.5 } }],
        ] as const) {
          const apply = () =>
            send(
              'PATCH',
              `${path}/a?fieldManager=test`,
              { ...object, metadata: { name: 'a' } },
              'application/apply-patch+yaml',
            )
          const first = await apply()
          assert.equal(first.code, 201)
          assert.deepEqual((await apply()).body, first.body)
          assert.deepEqual((await send('GET', `${path}/a`)).body, first.body)
        }
      })

      await t.test(
        "the pod guard rejects what a tenant's webhook adds, and Tenantry's configuration stays",
        async () => {
          using webhook = await startWebhook()
          const hook = {
            name: 'host.example.com',
            clientConfig: webhook.clientConfig,
            rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
            objectSelector: { matchLabels: { mutate: 'yes' } },
            sideEffects: 'None',
            admissionReviewVersions: ['v1'],
          }
          await send('POST', WEBHOOKS, { metadata: { name: 'zz' }, webhooks: [hook] })
          const mutated = pod('a', { mutate: 'yes' })
          await eventually(
            'the webhook is called',
            async () => (await send('POST', `${PODS}?dryRun=All`, mutated)).body.spec.hostPID,
          )
          assertDenied(await send('POST', PODS, mutated), /^403 pods "a" is forbidden: violates PodSecurity .*hostPID/)
          assertDenied(await send('DELETE', `${WEBHOOKS}/tenantry`), /^403 .* cannot be changed or deleted/)
          assert.deepEqual(await listNames(WEBHOOKS), ['tenantry', 'zz'])
        },
      )

      await t.test(
        'the quota admits exactly 3 of 20 concurrent pods, and none gets a privileged debug container',
        async () => {
          const results = await Promise.all(Array.from({ length: 20 }, (_, i) => send('POST', PODS, pod(`p${i}`))))
          assert.deepEqual(
            results.map(({ code }) => code).toSorted((a, b) => a - b),
            [...Array(3).fill(201), ...Array(17).fill(403)],
          )
          const [name] = await listNames(PODS)
          const ephemeralContainers = [{ name: 'debug', image: 'busybox', securityContext: { privileged: true } }]
          assertDenied(
            await patch(`${PODS}/${name}/ephemeralcontainers`, { spec: { ephemeralContainers } }),
            /^403 .*privileged/,
          )
          assert.equal((await patch(`${PODS}/${name}/status`, { status: { phase: 'Failed' } })).code, 200)
          assert.equal((await send('POST', PODS, pod('next'))).code, 201)
          assert.ok((await patch(`${PODS}/${name}/status`, { status: { phase: 'Running' } })).code >= 403)
        },
      )

      await t.test(
        'a mirrored node can be cordoned, and neither a Service nor a reserved CRD can be written',
        async () => {
          const status = { capacity: { cpu: '2' }, declaredFeatures: ['New'], nodeInfo: { swap: { capacity: 1 } } }
          const metadata = { name: 'a', annotations: { 'tenantry.dev/view': 'host' } }
          await own.create('v1/nodes', { metadata, status })
          const cordoned = await patch('/api/v1/nodes/a', { spec: { unschedulable: true } })
          assert.equal(cordoned.code, 200, cordoned.body.message)
          assertDenied(
            await patch('/api/v1/nodes/a/status', { status: { capacity: { cpu: '9' } } }),
            /^403 .* is mirrored/,
          )
          const { object } = await own.api.get(call, own.target('v1/nodes', '', 'a'))
          const { declaredFeatures, nodeInfo } = object['status']
          assert.deepEqual(
            [object['spec'].unschedulable, declaredFeatures, nodeInfo.swap],
            [true, ['New'], { capacity: 1 }],
          )
          assertDenied(
            await send('DELETE', '/api/v1/namespaces/default/services/kubernetes'),
            /^403 .* writes Services/,
          )
          assertDenied(await send('POST', CRDS, crd('identity', 'tenantry.internal')), /^422 .* is reserved/)
        },
      )

      await t.test('a CRD that is mirrored from the host is established and served', async () => {
        const mirrored = crd('things', 'host.example.com')
        Object.assign(mirrored.metadata, { annotations: { 'tenantry.dev/view': 'host' } })
        await own.create('apiextensions.k8s.io/v1/customresourcedefinitions', mirrored)
        await eventually(
          'the CRD is served',
          async () => (await send('GET', '/apis/host.example.com/v1/things')).code === 200,
        )
      })

      await t.test('a full store rejects new objects, and kube-apiserver still starts and deletes', async () => {
        await own.create('v1/services', {
          metadata: { name: 'a', namespace: 'default' },
          spec: { type: 'NodePort', ports: [{ port: 80 }] },
        })
        await send('POST', MAPS, { metadata: { name: 'kept', finalizers: ['example.com/a'] } })
        storeLimits.limitBytes = 1
        isStarting = true
        await plane.restart()
        isStarting = false
        assertDenied(await send('POST', MAPS, { metadata: { name: 'c' } }), /^403 .* exceeded store limit/)
        assert.equal((await send('DELETE', `${MAPS}/kept`)).code, 200)
        assert.equal((await patch(`${MAPS}/kept`, { metadata: { finalizers: null } })).code, 200)
        assert.deepEqual(await listNames(MAPS), ['a', 'b'])
      })

      await t.test(
        "a backup is valid, and has neither kube-apiserver's private keys nor events of its repair loops",
        async () => {
          const about = { id: 'test', taken: 'now', virtualCluster: { namespace: 'a', name: 'b', spec: {} } }
          const records = await Array.fromAsync(readBackup(createBackup(range, about)))
          const keys = records.flatMap((record) => ('item' in record ? [record.item.key] : []))
          assert.ok(keys.includes('example.com/things/default/a'))
          assert.deepEqual(
            keys.filter((key) => /ranges\/|serverleases|\/events\//.test(key)),
            ['a', 'b', 'c'].map((name) => `core/events/default/${name}`),
          )
          assert.deepEqual(
            adapter.listFailures().filter((series) => !/rejected|compacted/.test(series)),
            [],
          )
        },
      )

      await t.test(
        'every built-in kind is stored with all its fields, and an unchanged update keeps its revision',
        async () => {
          storeLimits.limitBytes = Infinity
          adapter.podPolicy.setGuard(undefined)
          const stored = new Set<string>()
          for (const [i, { resource, kind, objects }] of readSeeds().entries()) {
            if (!resource.verbs.includes('watch') || kind === 'v1/Service') continue
            for (const [j, seed] of [...objects.values()].entries()) {
              const path = collection(resource, 'default')
              const object = instance(seed, `seed-${i}-${j}`)
              // An older release lacks some resources and rejects some values.
              if ((await send('POST', `${path}?dryRun=All`, object)).code !== 201) continue
              const created = await send('POST', path, object)
              assert.equal(created.code, 201, created.body.message)
              stored.add(kind)
              if (CONTROLLED.has(resource.resource)) continue
              const url = `${path}/${created.body.metadata.name}`
              const { body } = await send('GET', url)
              assert.deepEqual(omitEmpty(body), omitEmpty(created.body))
              assert.deepEqual((await send('PUT', url, body)).body, body)
              await send('DELETE', url)
            }
          }
          assert.ok(stored.size >= 45, `only ${stored.size} kinds`)
        },
      )
    },
  )
