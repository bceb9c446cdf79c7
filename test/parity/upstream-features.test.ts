/** Tests of the entries of upstream.yaml that no recording of kube-apiserver covers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkToken } from '../../src/apiserver/admission/node-restriction/token.ts'
import { testServer } from '../../src/apiserver/http/fixture.ts'
import { allowAll, call, captureStatusError, pod, testCluster } from '../../src/apiserver/registry/fixture.ts'
import { resources } from '../../src/client/resources.ts'
import { clusterRoleAggregationController } from '../../src/controllers/cluster-role-aggregation.ts'
import { loopCluster } from '../../src/controllers/fixture.ts'
import { podGarbageCollector } from '../../src/controllers/pod-gc.ts'
import { replicaSetController } from '../../src/controllers/replicaset/controller.ts'
import { createCluster } from '../../src/index.ts'
import { createCa } from '../../src/machinery/pki/certificate.ts'
import { requestOf } from '../../src/machinery/pki/new-request.ts'

const PODS = '/api/v1/namespaces/default/pods'
const MERGE = { 'content-type': 'application/merge-patch+json' }

const denying = (...verbs) => ({
  ...allowAll,
  authorize: ({ verb }) => ({ allowed: !verbs.includes(verb), reason: '' }),
})

test('a binding clears the nominated node', async () => {
  const server = await testServer()
  await server.send('POST', PODS, pod('a'))
  const nominated = await server.send('PATCH', `${PODS}/a/status`, { status: { nominatedNodeName: 'n1' } }, MERGE)
  assert.equal(nominated.json.status.nominatedNodeName, 'n1')
  await server.send('POST', `${PODS}/a/binding`, { metadata: { name: 'a' }, target: { kind: 'Node', name: 'n2' } })
  const { spec, status } = (await server.send('GET', `${PODS}/a`)).json
  assert.deepEqual([spec.nodeName, status.nominatedNodeName], ['n2', undefined])
})

test('a fileKeyRef must name an emptyDir volume', async () => {
  const cluster = await testCluster()
  const env = [{ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'env', key: 'A' } } }]
  const create = (source) =>
    cluster.create(
      'v1/pods',
      pod('a', 'default', { containers: [{ name: 'c', image: 'i', env }], volumes: [{ name: 'v', ...source }] }),
    )
  assert.match(await captureStatusError(create({ configMap: { name: 'm' } })), /^422 .*fileKeyRef.volumeName.*emptyDir/)
  assert.equal((await create({ emptyDir: {} })).spec.containers[0].env[0].valueFrom.fileKeyRef.key, 'A')
})

test('an IP address with leading zeros is rejected', async () => {
  const cluster = await testCluster()
  const create = (ip) => cluster.create('v1/pods', pod('a', 'default', { hostAliases: [{ ip, hostnames: ['h'] }] }))
  assert.match(await captureStatusError(create('010.0.0.1')), /^422 .*must not have leading 0s/)
  assert.equal(await captureStatusError(create('10.0.0.1')), 'no error')
})

test('a node gets a token only for an audience that its pod uses', async () => {
  const volumes = [{ name: 'v', projected: { sources: [{ serviceAccountToken: { path: 't', audience: 'vault' } }] } }]
  const state = {
    find: () => ({ metadata: { uid: 'u' }, spec: { nodeName: 'n1', volumes } }),
    authorizer: denying('request-serviceaccounts-token-audience'),
  }
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' }
  const target = (await testCluster()).target('v1/serviceaccounts', 'default', 'default', 'token')
  const request = {
    ...target,
    requested: target.resource,
    operation: 'CREATE',
    call: { user: { name: 'system:node:n1', groups: ['system:nodes'] } },
    state,
  }
  const check = (audience) =>
    captureStatusError(() =>
      checkToken({ ...request, object: { spec: { audiences: [audience], boundObjectRef } } }, 'n1'),
    )
  assert.equal(await check('vault'), 'no error')
  assert.match(await check('other'), /^403 .*not authorized to request tokens for audience "other"/)
})

test('approving, signing and attesting each need their verb on the signer', async () => {
  const cluster = await testCluster({ authorizer: denying('approve', 'sign', 'attest') })
  const requests = 'certificates.k8s.io/v1/certificatesigningrequests'
  const signerName = 'example.com/x'
  const request = Buffer.from(requestOf({ commonName: 'c' }).request).toString('base64')
  const spec = { request, signerName, usages: ['digital signature'] }
  const created = await cluster.create(requests, { metadata: { name: 'c' }, spec })
  const write = (subresource, type) => {
    const object = { ...structuredClone(created), status: { conditions: [{ type, status: 'True' }] } }
    return captureStatusError(cluster.api.update(call, cluster.target(requests, '', 'c', subresource), object))
  }
  assert.match(await write('approval', 'Approved'), /^403 .*not permitted to approve/)
  assert.match(await write('status', 'Failed'), /^403 .*not permitted to sign/)
  const trustBundle = createCa({ commonName: 'ca', now: Date.UTC(2026, 0, 1) }).certificate
  const bundle = { metadata: { name: 'example.com:x:a' }, spec: { signerName, trustBundle } }
  assert.match(
    await captureStatusError(cluster.create('certificates.k8s.io/v1/clustertrustbundles', bundle)),
    /^403 .*not permitted to attest/,
  )
})

test('a resize changes the resources of the pod as a whole', async () => {
  const server = await testServer()
  await server.send('POST', PODS, pod('a', 'default', { resources: { requests: { cpu: '1' } } }))
  const patch = { spec: { resources: { requests: { cpu: '2' } } } }
  assert.equal((await server.send('PATCH', `${PODS}/a`, patch, MERGE)).status, 422)
  assert.equal((await server.send('PATCH', `${PODS}/a/resize`, patch, MERGE)).json.spec.resources.requests.cpu, '2')
})

test('empty pod-level resources leave the QoS class to the containers', async () => {
  const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '1' } } }]
  const created = await (await testCluster()).create('v1/pods', pod('a', 'default', { containers, resources: {} }))
  assert.equal(created.status.qosClass, 'Burstable')
})

test('a claim may shrink to more than its capacity', async () => {
  const server = await testServer()
  const path = '/api/v1/namespaces/default/persistentvolumeclaims'
  const asking = (storage) => ({ accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } })
  await server.send('POST', path, { metadata: { name: 'c' }, spec: asking('3Gi') })
  await server.send('PATCH', `${path}/c/status`, { status: { phase: 'Bound', capacity: { storage: '1Gi' } } }, MERGE)
  const shrink = (storage) => server.send('PATCH', `${path}/c`, { spec: asking(storage) }, MERGE)
  assert.equal((await shrink('2Gi')).status, 200)
  assert.match((await shrink('1Gi')).json.message, /can not be less than status.capacity/)
})

test('aggregated discovery is not served in v2beta1', async () => {
  const server = await testServer()
  const kindFor = async (version) => {
    const accept = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList,application/json`
    return (await server.send('GET', '/apis', undefined, { accept })).json.kind
  }
  assert.deepEqual([await kindFor('v2'), await kindFor('v2beta1')], ['APIGroupDiscoveryList', 'APIGroupList'])
})

test('OpenAPI publishes the values of enums', async () => {
  const { json } = await (await testServer()).send('GET', '/openapi/v3/api/v1')
  const { restartPolicy } = json.components.schemas['io.k8s.api.core.v1.PodSpec'].properties
  assert.deepEqual(restartPolicy.enum, ['Always', 'Never', 'OnFailure'])
})

test('a failing webhook for all resources does not block reviews', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const post = (path, object) => captureStatusError(cluster.client.raw('POST', path, JSON.stringify(object)))
  const webhook = {
    name: 'all.example.com',
    clientConfig: { service: { namespace: 'default', name: 'absent' } },
    rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  }
  const configuration = { metadata: { name: 'all' }, webhooks: [webhook] }
  await post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', configuration)
  assert.match(await post('/api/v1/namespaces', { metadata: { name: 'a' } }), /failed calling webhook/)
  const spec = { nonResourceAttributes: { path: '/version', verb: 'get' } }
  assert.equal(await post('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { spec }), 'no error')
})

test('the pod garbage collector deletes finished pods above its threshold', async () => {
  await using cluster = await loopCluster([podGarbageCollector({ terminatedPodThreshold: 1 })])
  await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
  for (const name of ['a', 'b', 'running']) await cluster.create(resources.pods, pod(name))
  const finish = { type: 'merge', body: { status: { phase: 'Succeeded' } } }
  for (const name of ['a', 'b'])
    await cluster.client.patch(resources.pods, name, finish, { namespace: 'default', subresource: 'status' })
  const list = async () => (await cluster.client.list(resources.pods)).items.map(({ metadata }) => metadata.name)
  await cluster.until('a deletion', async () => (await list()).length < 3)
  assert.match((await list()).join(), /^[ab],running$/)
})

test('a ReplicaSet counts its terminating pods', async () => {
  await using cluster = await loopCluster([replicaSetController])
  await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
  const labels = { app: 'a' }
  const template = { metadata: { labels }, spec: pod('a', 'default', { nodeName: 'n1' }).spec }
  const spec = { selector: { matchLabels: labels }, template }
  await cluster.create(resources.replicasets, { metadata: { name: 'a' }, spec })
  const first = await cluster.until('a pod', async () => (await cluster.client.list(resources.pods)).items[0])
  await cluster.client.delete(resources.pods, first.metadata.name, { namespace: 'default' })
  const count = async () => (await cluster.find(resources.replicasets, 'default', 'a')).status.terminatingReplicas
  assert.equal(await cluster.until('the count', async () => (await count()) || undefined), 1)
})

test('an aggregated ClusterRole gets the rules of the roles that it selects', async () => {
  await using cluster = await loopCluster([clusterRoleAggregationController])
  const labels = { part: 'true' }
  const rules = [{ apiGroups: ['example.com'], resources: ['things'], verbs: ['get'] }]
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: labels }] }
  await cluster.create(resources.clusterroles, { metadata: { name: 'whole' }, aggregationRule })
  await cluster.create(resources.clusterroles, { metadata: { name: 'part', labels }, rules })
  const read = async () => (await cluster.find(resources.clusterroles, '', 'whole')).rules ?? undefined
  assert.deepEqual(await cluster.until('the rules', read), rules)
})
