/** Tokens with a role and the rotation of admin credentials, on the host of `tenantry up`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { loadKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createUser } from '../../src/in-process/users.ts'
import { eventually } from '../support/eventually.ts'
import { deploy, running } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const cli = new Tenantry()
const at = { namespace: 'tenantry' }
const inDefault = { namespace: 'default' }
const clients: HttpsClient[] = []
const engines = ['packed', 'dedicated']
let up
let host: HttpsClient

function open(connection) {
  clients.push(new HttpsClient(connection))
  return clients.at(-1)!
}
async function startHost() {
  up = (await cli.start(`up --nodes 1 --data-dir ${join(cli.home, 'data')}`)).child
  host = open(await loadKubeconfig({ path: join(cli.home, 'data/host.kubeconfig') }))
}
async function run(words: string, expected = 0) {
  const result = await cli.run(words)
  assert.equal(result.code, expected, result.stderr)
  return result
}
async function readAdmin(name: string) {
  const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, at)
  return parseKubeconfig(atob(data.kubeconfig))
}
/** Returns the HTTP status of a request, once the server responds. */
const getStatus = (client: HttpsClient, resource = resources.pods) =>
  eventually('the server responds', () =>
    client.list(resource, inDefault).then(
      () => 200,
      ({ code }) => typeof code === 'number' && code < 500 && code,
    ),
  )

before(async () => {
  await startHost()
  await Promise.all(engines.map((engine) => run(`create ${engine} --engine ${engine} --timeout 600`)))
})
after(async () => {
  await Promise.all(clients.map((client) => client.close()))
  await end(up, 'SIGTERM')
  cli[Symbol.dispose]()
})

test('connect --cluster-role and --service-account give a token with that role only, in that cluster only', async () => {
  const printed = await Promise.all([
    run('connect packed --cluster-role view --token-expiration 1h --print'),
    run('connect packed --service-account default/ci --cluster-role edit --token-expiration 7200 --print'),
  ])
  const [viewer, editor] = printed.map(({ stdout }) => parseKubeconfig(stdout))
  const claims = [viewer, editor].map(({ token }) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url')))
  assert.deepEqual(
    claims.map(({ sub, iat, exp }) => [sub, exp - iat]),
    [
      ['system:serviceaccount:kube-system:tenantry-view', 3600],
      ['system:serviceaccount:default:ci', 7200],
    ],
  )
  for (const { stdout } of printed) assert.doesNotMatch(stdout, /client-(certificate|key)/)
  assert.equal(await getStatus(open(viewer)), 200)
  assert.equal(await getStatus(open(viewer), resources.secrets), 403)
  await assert.rejects(open(viewer).create(resources.configmaps, { metadata: { name: 'a' } }, inDefault), { code: 403 })
  await open(editor).create(resources.configmaps, { metadata: { name: 'a' } }, inDefault)
  const { server, ca } = await readAdmin('dedicated')
  assert.equal(await getStatus(open({ server, ca, token: editor.token })), 401)
})

test('connect prints no kubeconfig for an unknown role, an empty role, or an expiration without a role', async () => {
  const results = await Promise.all([
    run('connect packed --cluster-role veiw --print', 1),
    run('connect packed --cluster-role= --print', 2),
    run('connect packed --token-expiration 1h --print', 2),
  ])
  assert.equal(results.map(({ stdout }) => stdout).join(''), '')
  assert.match(results[0].stderr, /there is no ClusterRole "veiw"/)
})

test('rotate-credentials ends the access of earlier admin kubeconfigs for good, and of nothing else', async () => {
  const listHostPods = async () => (await host.list(resources.pods)).items.map(({ metadata }) => metadata.uid)
  const prepared = await Promise.all(
    engines.map(async (name) => {
      const old = await readAdmin(name)
      const admin = open(old)
      await deploy(admin)
      const node = open(await createUser(old, { name: 'system:node:n1', groups: ['system:nodes'] }, assert.fail))
      const { status } = await admin.create(
        resources.serviceaccounts,
        { metadata: {}, spec: {} },
        { ...inDefault, name: 'default', subresource: 'token' },
      )
      const account = open({ server: old.server, ca: old.ca, token: status.token })
      const events = admin.watch(resources.namespaces)[Symbol.asyncIterator]()
      await events.next()
      const watchEnd = Array.fromAsync({ [Symbol.asyncIterator]: () => events }).catch(() => undefined)
      return { name, old, admin, node, account, watchEnd }
    }),
  )
  const pods = await listHostPods()

  assert.match((await run(`rotate-credentials ${engines.join(' ')} --timeout 600`)).stderr, /"dedicated" are revoked/)
  for (const { name, admin, node, account, watchEnd } of prepared) {
    assert.equal(await getStatus(admin), 401)
    await watchEnd
    await running(open(await readAdmin(name)), 2)
    for (const client of [node, account]) await client.raw('GET', '/apis')
    const { status } = await host.get(resources.virtualclusters, name, at)
    assert.ok(!status.conditions.some(({ type }) => type === 'Renewed'))
  }
  assert.deepEqual(await listHostPods(), pods)

  // A GitOps tool may remove the field again.
  const current = await Promise.all(engines.map(readAdmin))
  const body = { spec: { credentialsVersion: null } }
  await host.patch(resources.virtualclusters, 'packed', { type: 'merge', body }, at)
  await end(up, 'SIGKILL')
  await startHost()
  for (const [i, { old }] of prepared.entries())
    assert.deepEqual([await getStatus(open(old)), await getStatus(open(current[i]))], [401, 200])
})

test('a sleeping cluster is rotated too, and a revoked kubeconfig does not wake it', async () => {
  const get = () => host.get(resources.virtualclusters, 'packed', at)
  const waitForSleep = () => eventually('the cluster sleeps', async () => (await get()).status.phase === 'Sleeping')
  const body = { spec: { sleep: { afterIdle: '1s' } } }
  await host.patch(resources.virtualclusters, 'packed', { type: 'merge', body }, at)
  await waitForSleep()
  const old = await readAdmin('packed')
  await run('rotate-credentials packed')
  await waitForSleep()
  const { metadata } = await get()
  assert.equal(await getStatus(open(old)), 401)
  assert.equal((await get()).metadata.resourceVersion, metadata.resourceVersion)
  assert.equal(await getStatus(open(await readAdmin('packed'))), 200)
})
