/** The users that webhooks and the audit log see for built-in components, and the writes that skip admission. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { httpsServer } from '../../src/apiserver/dial/fixture.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'
import { claimOf, storageClassOf } from '../support/volumes.ts'

const where = { namespace: 'default' }
const ACCOUNT = 'system:serviceaccount:kube-system:replicaset-controller'
const ACCOUNT_GROUPS = ['system:serviceaccounts', 'system:serviceaccounts:kube-system', 'system:authenticated']
const AUDIT = {
  policy: {
    omitStages: ['RequestReceived'],
    rules: [{ level: 'Metadata', verbs: ['create', 'update', 'patch', 'delete'] }],
  },
}

let host: ManagedHost
let manager: RunningManager
before(async () => {
  host = await ManagedHost.start()
  await host.client.create(resources.storageclasses, storageClassOf('fast'))
  manager = await host.manager('state', { egress: { allowed: ['127.0.0.0/8'] } })
})
after(async () => {
  await manager?.[Symbol.asyncDispose]()
  await host?.[Symbol.asyncDispose]()
})

const getPlane = async (name) => manager.manager.controlPlane((await host.phase(name, 'Running')).metadata.uid)
const buildRule = (names) => ({ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: names })

async function deny(tenant, name, names, expression = 'false') {
  const spec = {
    matchConstraints: { resourceRules: [buildRule(names)] },
    validations: [{ expression, message: 'not today' }],
  }
  await tenant.create(resources.validatingadmissionpolicies, { metadata: { name }, spec })
  const binding = { metadata: { name }, spec: { policyName: name, validationActions: ['Deny'] } }
  await tenant.create(resources.validatingadmissionpolicybindings, binding)
}

/** Registers a webhook for all writes of pods. It denies the subresources in `denied`, with a new message each time. */
async function registerWebhook(t, tenant) {
  const requests = []
  const denied = new Set()
  const { url, ca } = await httpsServer(t, (_, reply, body) => {
    const { request, ...review } = JSON.parse(body.toString())
    const status = { code: 409, reason: 'Conflict', message: `review ${requests.push(request)}` }
    const response = { uid: request.uid, allowed: !denied.has(request.subResource), status }
    reply.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }))
  })
  const webhook = {
    name: 'pods.example.com',
    clientConfig: { url, caBundle: btoa(ca) },
    rules: [buildRule(['pods', 'pods/*'])],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 30,
  }
  await tenant.create(resources.validatingwebhookconfigurations, { metadata: { name: 'pods' }, webhooks: [webhook] })
  return { requests, denied }
}

const findHostPod = async ({ uid }) =>
  (await host.client.list(resources.pods)).items.find(({ metadata }) => JSON.stringify(metadata).includes(uid))

const waitForEvent = (tenant, { uid }, reason, pattern) =>
  eventually(`the event ${reason}`, async () => {
    const fieldSelector = `reason=${reason},involvedObject.uid=${uid}`
    const { items } = await tenant.list(resources.events, { ...where, fieldSelector })
    return items.some(({ message }) => pattern.test(message))
  })

async function assertHeldOffHost(tenant, pod) {
  await waitForEvent(tenant, pod, 'NotSynced', /allows its binding to node .*denied/)
  assert.equal(await findHostPod(pod), undefined)
  const { metadata, spec, status } = await tenant.get(resources.pods, pod.name, where)
  assert.deepEqual([metadata.deletionTimestamp, spec.nodeName, status.phase], [undefined, undefined, 'Pending'])
}

async function pauseAndResume(name) {
  const setPaused = (paused) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { paused } } }, at)
  await setPaused(true)
  await host.phase(name, 'Paused')
  await setPaused(false)
  return (await getPlane(name)).admin
}

test('policies on the binding and the status of a pod hold before and after a pause', async () => {
  await host.create('held')
  let tenant = (await getPlane('held')).admin
  await eventually('the account exists', () => tenant.get(resources.serviceaccounts, 'default', where))
  await deny(tenant, 'binding', ['pods/binding'], "request.name != 'unbound'")
  await deny(tenant, 'status', ['pods/status'], "request.name != 'unready'")
  const create = async (name) => {
    const pod = { metadata: { name }, spec: { containers: [{ name: 'main', image: 'work:1' }] } }
    return (await tenant.create(resources.pods, pod, where)).metadata
  }
  const [unbound, unready] = [await create('unbound'), await create('unready')]
  await assertHeldOffHost(tenant, unbound)
  await waitForEvent(tenant, unready, 'WriteRejected', /patch pods\/status/)

  tenant = await pauseAndResume('held')
  await eventually('the pod runs on the host', async () => (await findHostPod(unready))?.status.phase === 'Running')
  await eventually('the pod is bound', async () => (await tenant.get(resources.pods, 'unready', where)).spec.nodeName)
  const { items } = await tenant.list(resources.events, { ...where, fieldSelector: 'reason=WriteRejected' })
  for (const { metadata } of items) await tenant.delete(resources.events, metadata.name, where)
  await waitForEvent(tenant, unready, 'WriteRejected', /patch pods\/status/)
  const { status } = await tenant.get(resources.pods, 'unready', where)
  assert.deepEqual([status.phase, status.containerStatuses], ['Pending', undefined])

  for (const name of ['binding', 'status']) await tenant.delete(resources.validatingadmissionpolicybindings, name)
  for (const { status } of await running(tenant, 2))
    assert.ok(!status.conditions.some(({ type }) => type === 'tenantry.dev/Restored'))
})

for (const engine of ['packed', 'dedicated'])
  test(`built-in components in a ${engine} virtual cluster`, async (t) => {
    await host.create(engine, { spec: { engine, audit: AUDIT } })
    const plane = await getPlane(engine)
    const connection = parseKubeconfig(plane.kubeconfig)
    const connect = (...options) => {
      const client = new HttpsClient(...options)
      t.after(() => client.close())
      return client
    }
    const tenant = connect(connection)
    const { requests, denied } = await registerWebhook(t, tenant)
    const service = { metadata: { name: 'web' }, spec: { type: 'NodePort', ports: [{ port: 80 }] } }
    await tenant.create(resources.services, service, where)
    await tenant.create(resources.persistentvolumeclaims, claimOf('data'), where)
    await deploy(tenant)

    await t.test('webhooks and the audit log see the users of Kubernetes, outside system:masters', async () => {
      const [{ metadata, spec }] = await running(tenant, 2)
      const expected = {
        '': [{ username: ACCOUNT, groups: ACCOUNT_GROUPS }],
        binding: [{ username: 'system:kube-scheduler', groups: ['system:authenticated'] }],
        status: [{ username: `system:node:${spec.nodeName}`, groups: ['system:nodes', 'system:authenticated'] }],
      }
      // The scheduler reports PodScheduled=False, if the host is slow enough.
      const isAboutPod = (name, subresource, { username }) =>
        !subresource || (name === metadata.name && (subresource !== 'status' || username !== 'system:kube-scheduler'))
      const summarize = (writes) => {
        const users = {}
        for (const [, subresource = '', user] of writes.filter((write) => isAboutPod(...write)))
          users[subresource] = [...new Map([...(users[subresource] ?? []), user].map((u) => [u.username, u])).values()]
        return users
      }
      assert.deepEqual(summarize(requests.map((one) => [one.name, one.subResource, one.userInfo])), expected)
      const events = await eventually('the audit log has the three writes', () => {
        const lines = readFileSync(host.path(`state/audit/${at.namespace}.${engine}.log`), 'utf8')
        const all = lines.trim().split('\n').map(JSON.parse)
        const ofPods = all.filter(({ objectRef }) => objectRef?.resource === 'pods')
        const users = summarize(ofPods.map(({ objectRef, user }) => [objectRef.name, objectRef.subresource, user]))
        assert.deepEqual(users, expected)
        return all
      })
      const masters = events.filter(({ user }) => user.groups.includes('system:masters'))
      const others = masters.filter(({ user }) => !['kubernetes-admin', 'system:apiserver'].includes(user.username))
      assert.deepEqual(others, [])
    })

    await t.test(
      'a rejected first binding gives one event, and keeps the pod off the host until it is allowed',
      async () => {
        denied.add('binding')
        const pod = { metadata: { name: 'new' }, spec: { containers: [{ name: 'main', image: 'work:1' }] } }
        const { metadata } = await tenant.create(resources.pods, pod, where)
        const events = await eventually('the event counts a retry', async () => {
          const { items } = await tenant.list(resources.events, { ...where, fieldSelector: 'reason=WriteRejected' })
          return items.some((event) => event.count > 1) && items
        })
        assert.deepEqual(
          events.map(({ type, involvedObject }) => [type, involvedObject.kind, involvedObject.uid]),
          [['Warning', 'Pod', metadata.uid]],
        )
        assert.match(events[0].message, /create pods\/binding.*"pods\.example\.com" denied the request: review \d+$/)
        await assertHeldOffHost(tenant, metadata)
        denied.clear()
        await running(tenant, 3)
      },
    )

    await t.test('the names, a token and the headers of a component give a tenant nothing', async () => {
      const account = { namespace: 'kube-system', name: 'replicaset-controller' }
      await tenant.create(resources.serviceaccounts, { metadata: account })
      const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
      const { status } = await tenant.create(resources.serviceaccounts, request, { ...account, subresource: 'token' })
      const { clientCertificate: _, clientKey: _key, ...server } = connection
      const byToken = connect({ ...server, token: status.token })
      await assert.rejects(byToken.list(resources.secrets, where), { code: 403 })
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' }
      const subjects = [{ kind: 'ServiceAccount', ...account }]
      await tenant.create(resources.clusterrolebindings, { metadata: { name: 'account' }, roleRef, subjects })
      const names = [
        ACCOUNT,
        'system:kube-scheduler',
        'system:node:node-1',
        'system:apiserver',
        'system:tenantry:syncer',
      ]
      const impersonators = names.map((name) => connect(connection, { actAs: { name, groups: ['system:masters'] } }))
      await deny(tenant, 'secrets', ['secrets'])
      const query = { ...where, actor: { user: 'system:node:node-1', isExempt: true } }
      for (const client of [tenant, byToken, ...impersonators]) {
        await assert.rejects(client.create(resources.secrets, { metadata: { name: 'a' } }, query), /not today/)
        // Only the syncer may change a cluster IP.
        const body = { spec: { clusterIP: '10.96.0.77', clusterIPs: ['10.96.0.77'] } }
        const moved = client.patch(resources.services, 'web', { type: 'merge', body }, query)
        await assert.rejects(moved, /may not change once set/)
      }
      await tenant.patch(resources.pods, 'new', { type: 'merge', body: { metadata: { labels: { a: 'b' } } } }, query)
      const labelled = requests.find(({ object }) => object?.metadata.labels?.a === 'b')
      assert.equal(labelled.userInfo.username, 'kubernetes-admin')
    })

    await t.test('a class is mirrored under a policy that denies everything', async () => {
      await deny(tenant, 'all', ['*/*'])
      await host.client.create(resources.storageclasses, storageClassOf(engine))
      await eventually('the class is mirrored', () => tenant.get(resources.storageclasses, engine))
    })
    // The rest does not depend on the engine, and each start of a dedicated one costs seconds.
    if (engine === 'dedicated') return

    const waitForReadyPods = (client) =>
      eventually('the pods are ready and no longer marked', async () => {
        for (const { status } of await running(client, 3)) {
          const conditions = new Map(status.conditions.map(({ type, status }) => [type, status]))
          assert.deepEqual([conditions.get('Ready'), conditions.has('tenantry.dev/Restored')], ['True', false])
        }
        return true
      })
    const getAddress = async (client, name) => (await client.get(resources.services, name, where)).spec.clusterIP

    await t.test('a fork gets addresses, volumes and running pods under a policy that denies everything', async () => {
      await host.create(`${engine}-fork`, { spec: { engine, from: { name: engine } } })
      const fork = (await getPlane(`${engine}-fork`)).admin
      await waitForReadyPods(fork)
      for (const name of ['web', 'kubernetes']) {
        const old = await getAddress(tenant, name)
        await eventually(`${name} has a new address`, async () => ((await getAddress(fork, name)) ?? old) !== old)
      }
      for (const [name, key] of [
        ['kube-root-ca.crt', 'ca.crt'],
        ['extension-apiserver-authentication', 'client-ca-file'],
      ]) {
        const read = async (client) =>
          (await client.get(resources.configmaps, name, { namespace: 'kube-system' })).data[key]
        await eventually(`${name} has the new CA`, async () => (await read(fork)) !== (await read(tenant)))
      }
      await eventually('the claim is bound', async () => {
        const { spec, status } = await fork.get(resources.persistentvolumeclaims, 'data', where)
        return status.phase === 'Bound' && fork.get(resources.persistentvolumes, spec.volumeName)
      })
      await assert.rejects(fork.create(resources.configmaps, { metadata: { name: 'a' } }, where), /not today/)
    })

    await t.test('pods run again after a pause under a policy that denies everything', async () => {
      await waitForReadyPods(await pauseAndResume(engine))
    })
  })
