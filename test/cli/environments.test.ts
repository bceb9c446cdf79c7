/** The commands that scripts use for short-lived virtual clusters, on the host of `tenantry up`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { formatKubeconfig, loadKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const cli = new Tenantry()
const at = { namespace: 'tenantry' }
let up
let host: HttpsClient

before(async () => {
  up = (await cli.start(`up --nodes 1 --data-dir ${join(cli.home, 'data')}`)).child
  host = new HttpsClient(await loadKubeconfig({ path: join(cli.home, 'data/host.kubeconfig') }))
})
after(async () => {
  await host?.close()
  await end(up, 'SIGTERM')
  cli[Symbol.dispose]()
})

async function run(words: string, expected = 0) {
  const result = await cli.run(words)
  assert.equal(result.code, expected, result.stderr)
  return result
}
const get = (name: string) => host.get(resources.virtualclusters, name, at)
const listNames = async () => (await host.list(resources.virtualclusters)).items.map(({ metadata }) => metadata.name)
const getExpiry = (name: string) => eventually('the expiry is set', async () => (await get(name)).status?.expiry)
const listReasons = async (name: string) =>
  (await host.list(resources.events, at)).items.filter((e) => e.involvedObject.name === name).map((e) => e.reason)

test('create --ttl shows in list, extend postpones it, and the manager warns and deletes', async () => {
  assert.match((await run('create a --ttl 72h')).stderr, /"a" will be deleted .*tenantry extend a 24h/)
  const { time } = await getExpiry('a')
  assert.ok(Date.parse(time) - Date.parse((await get('a')).metadata.creationTimestamp) >= 72 * 3_600_000)
  assert.match((await run('list')).stdout, /TTL\n.* (2d23h|3d)\n/)

  await run('fork a copy --ttl 2h --labels kind=fork')
  assert.deepEqual([(await getExpiry('copy')).ttl, (await get('copy')).metadata.labels], ['2h', { kind: 'fork' }])

  assert.match((await run('create copy --upgrade --set deletionProtection=true')).stderr, /does not expire while/)
  await run('create copy --upgrade --set deletionProtection=false')

  await run('extend a 2d')
  const later = Date.parse(time) + 48 * 3_600_000
  await eventually('the expiry is later', async () => Date.parse((await getExpiry('a')).time) === later)

  const backup = join(cli.home, 'a.backup')
  await run(`backup a -o ${backup}`)
  const body = { metadata: { annotations: { 'tenantry.dev/keep-until': null } }, spec: { ttl: '1s', paused: true } }
  await host.patch(resources.virtualclusters, 'a', { type: 'merge', body }, at)
  await eventually('a is deleted', async () => !(await listNames()).includes('a'))
  await eventually('the deletion is recorded', async () => (await listReasons('a')).includes('Expired'))
  assert.ok((await listReasons('a')).includes('Expiring'))

  await run(`restore ${backup}`)
  const restored = await getExpiry('a')
  assert.ok(Date.parse(restored.time) - Date.parse((await get('a')).metadata.creationTimestamp) >= 72 * 3_600_000)
})

test('the ttl of a class reaches new virtual clusters only', async () => {
  await host.create(resources.virtualclusterclasses, { metadata: { name: 'preview' }, spec: {} })
  const create = (name: string, spec: object) =>
    host.create(resources.virtualclusters, { metadata: { name }, spec }, at)
  const waitForClass = (name: string, generation: number) =>
    eventually(`${name} has the class`, async () => {
      const { status } = await get(name)
      return status?.phase === 'Running' && status.class?.generation === generation
    })
  await Promise.all([create('member', { className: 'preview' }), create('joins', {})])
  await waitForClass('member', 1)
  await eventually('joins runs', async () => (await get('joins')).status?.phase === 'Running')

  const body = { spec: { defaults: { ttl: '8h' } } }
  await host.patch(resources.virtualclusterclasses, 'preview', { type: 'merge', body })
  await host.patch(resources.virtualclusters, 'joins', { type: 'merge', body: { spec: { className: 'preview' } } }, at)
  await Promise.all([waitForClass('member', 2), waitForClass('joins', 2)])
  await Promise.all([create('new', { className: 'preview' }), create('kept', { className: 'preview', ttl: 'never' })])
  assert.equal((await getExpiry('new')).ttl, '8h')
  await waitForClass('kept', 2)
  for (const name of ['member', 'joins', 'kept']) {
    const { spec, status } = await get(name)
    assert.deepEqual([spec.ttl, status.expiry], [name === 'kept' ? 'never' : undefined, undefined], name)
  }

  await host.patch(resources.virtualclusters, 'new', { type: 'merge', body: { spec: { ttl: null } } }, at)
  await eventually('the expiry is removed', async () => (await get('new')).status.expiry === undefined)
})

test('create --upgrade creates, changes nothing when repeated, and applies what the file has changed', async () => {
  const file = join(cli.home, 'values.yaml')
  writeFileSync(file, 'weight: 3\nstoreLimit: 64Mi\n')
  const words = `create pr-1 --upgrade -f ${file} --ttl 1h --labels preview=true,pr=1`
  assert.match((await run(words)).stderr, /"pr-1" created/)
  const expiry = await getExpiry('pr-1')
  const { metadata } = await get('pr-1')
  assert.match((await run(words)).stderr, /"pr-1" unchanged/)

  writeFileSync(file, 'weight: 4\n')
  assert.match((await run(`${words} --dry-run=server`)).stdout, /weight: 4/)
  assert.equal((await get('pr-1')).metadata.generation, metadata.generation)

  const { stdout, stderr } = await run(`${words} -o json`)
  assert.match(stderr, /removing .*spec\.storeLimit\n.*"pr-1" upgraded/)
  const { uid, spec, status, labels } = JSON.parse(stdout)
  assert.deepEqual([uid, spec.weight, spec.storeLimit], [metadata.uid, 4, undefined])
  assert.deepEqual([status.store.limit, status.expiry, labels], ['256Mi', expiry, { preview: 'true', pr: '1' }])
  assert.match((await run('create pr-1 --upgrade --placement single', 1)).stderr, /placement.*cannot be changed/)
})

test('extend --from-now keeps a sleeping and a paused preview, with the permissions of a pipeline', async () => {
  const previews = { namespace: 'previews' }
  const metadata = { name: 'pipeline' }
  const verbs = ['get', 'list', 'watch', 'create', 'patch', 'delete']
  const rules = [
    { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs },
    { apiGroups: [''], resources: ['secrets'], verbs: ['get'] },
  ]
  await host.create(resources.namespaces, { metadata: { name: 'previews' } })
  await host.create(resources.serviceaccounts, { metadata }, previews)
  await host.create(resources.roles, { metadata, rules }, previews)
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', ...metadata }
  const subjects = [{ kind: 'ServiceAccount', ...metadata, ...previews }]
  await host.create(resources.rolebindings, { metadata, roleRef, subjects }, previews)
  await host.create(resources.virtualclusterclasses, {
    metadata: { name: 'short' },
    spec: { defaults: { ttl: '0.5d' } },
  })
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
  const issued = await host.create(resources.serviceaccounts, request, {
    ...previews,
    ...metadata,
    subresource: 'token',
  })
  const { server, ca } = await loadKubeconfig({ path: join(cli.home, 'data/host.kubeconfig') })
  const file = join(cli.home, 'pipeline')
  writeFileSync(file, formatKubeconfig('pipeline', { server, ca, token: issued.status.token }))
  const report = async (words: string) => {
    const { status } = JSON.parse((await run(`${words} -n previews --kubeconfig ${file} -o json`)).stdout)
    return [status.phase, Math.round((Date.parse(status.expiry.time) - Date.now()) / 3_600_000)]
  }
  const getPreview = (name: string) => host.get(resources.virtualclusters, name, previews)

  assert.equal((await report('create idle --class short --sleep-after 1500ms'))[1], 12)
  assert.deepEqual(await report('fork idle stopped --paused --ttl 1d'), ['Paused', 24])
  await eventually('idle sleeps', async () => (await getPreview('idle')).status.phase === 'Sleeping')
  const { lifecycle } = (await getPreview('idle')).status
  for (const time of ['72h', '3d', '1h']) {
    assert.deepEqual(await report(`extend idle ${time} --from-now`), ['Sleeping', 72])
    assert.deepEqual(await report(`extend stopped ${time} --from-now`), ['Paused', 72])
  }
  assert.deepEqual((await getPreview('idle')).status.lifecycle, lifecycle)
  await assert.rejects(
    host.patch(resources.virtualclusters, 'idle', { type: 'merge', body: { spec: { ttl: '0s' } } }, previews),
    { code: 422 },
  )
  await run('delete idle stopped -n previews')
})

test('create does not wait for a paused cluster to run, and prints its result also with --no-wait', async () => {
  const [paused, created, forked] = await Promise.all([
    run('create resting --set paused=true --timeout 600'),
    run('create quick --no-wait -o json'),
    run('fork pr-1 quick-fork --no-wait -o json'),
  ])
  assert.match(paused.stderr, /"resting" is paused/)
  assert.deepEqual(
    [created, forked].map(({ stdout }) => JSON.parse(stdout).name),
    ['quick', 'quick-fork'],
  )
})

test('list -l and delete -l select by label, and an empty selector deletes nothing', async () => {
  const create = (name: string, labels: object) =>
    host.create(resources.virtualclusters, { metadata: { name, labels } }, at)
  await Promise.all([create('x', { run: '7' }), create('y', { run: '7' }), create('z', { run: '8' })])
  const names = await listNames()
  const [listed, dry, empty] = await Promise.all([
    run('list -l run=7 -o json'),
    run('delete -l run=7 --dry-run'),
    run('delete --selector=', 2),
  ])
  assert.deepEqual(
    JSON.parse(listed.stdout).map(({ name, labels }) => `${name} ${labels.run}`),
    ['x 7', 'y 7'],
  )
  assert.match(dry.stderr, /"y" would be deleted/)
  assert.match(empty.stderr, /--selector is empty/)
  assert.deepEqual(await listNames(), names)

  await run('delete -l run=7')
  assert.deepEqual(
    await listNames(),
    names.filter((name) => name !== 'x' && name !== 'y'),
  )
  await run('delete x --ignore-not-found')
})
