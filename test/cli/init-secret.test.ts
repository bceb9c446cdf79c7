/** The Secret for the confidential content of `spec.init`, through the code that the commands and the library share. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { createOnHost } from '../../src/operations/new-cluster.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { upgradeOnHost } from '../../src/operations/upgrade.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import * as library from '../../src/index.ts'
import { asAccount } from '../support/account.ts'
import { packageChart } from '../support/charts.ts'
import { eventually } from '../support/eventually.ts'
import { Tenantry } from '../support/tenantry.ts'

const { resources, createVirtualCluster } = library
const { secrets, virtualclusters } = resources
const [at, inDefault] = [{ namespace: 'tenantry' }, { namespace: 'default' }]
const cleanup = new AsyncDisposableStack()
after(() => cleanup.disposeAsync())
const directory = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-init-secret-'))).path
const host = cleanup.use(await library.createCluster())
await library.validateVirtualCluster({ host, name: 'creates-the-namespace' })

const manifest = (name, password = 'hunter2') => ({
  inline: `apiVersion: v1\nkind: Secret\nmetadata: {name: ${name}}\nstringData: {password: ${password}}\n`,
})
const init = { manifests: [manifest('db')] }
const buildCluster = (name, spec = { init }) => ({
  apiVersion: 'tenantry.dev/v1alpha1',
  kind: 'VirtualCluster',
  metadata: { name, ...at },
  spec,
})
const listSecrets = async (name) =>
  (await host.client.list(secrets, at)).items.filter(({ metadata }) => metadata.name.startsWith(`${name}-init-`))
const readPassword = async ({ client }, name = 'db') => atob((await client.get(secrets, name, inDefault)).data.password)
const readReady = async (name) =>
  (await host.client.get(virtualclusters, name, at)).status.conditions.find(({ type }) => type === 'Ready')

/** @param beforeSecret runs between the creation of the VirtualCluster and that of its Secret */
function connect(kubeconfig, beforeSecret = async () => {}) {
  const client = cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
  const create = client.create.bind(client)
  client.create = async (resource, object, query) => {
    if (resource === secrets && !query.dryRun) await beforeSecret()
    return create(resource, object, query)
  }
  const lines = []
  return { client, lines, notify: (line) => lines.push(line), again: (words) => words }
}

test('the Secret is deleted with its cluster, and neither a fork nor a restored cluster needs it', async () => {
  const cluster = await createVirtualCluster({ host, name: 'a', init })
  assert.doesNotMatch(JSON.stringify(cluster.object), /hunter2/)
  await assert.rejects(createVirtualCluster({ host, name: 'a', init }), /already exists/)
  const from = join(directory, 'a.backup')
  await library.backupVirtualCluster(cluster, from)
  const fork = await library.forkVirtualCluster(cluster, { name: 'fork' })
  await library.restoreVirtualCluster({ host, from, as: 'copy' })
  const copy = await createVirtualCluster({ host, name: 'copy', init, upgrade: true })
  assert.equal((await listSecrets('a')).length, 1)
  await cluster[Symbol.asyncDispose]()
  await eventually('the Secret is deleted', async () => (await listSecrets('a')).length === 0)
  const restored = await library.restoreVirtualCluster({ host, from })
  for (const one of [fork, copy, restored]) assert.equal(await readPassword(one), 'hunter2')
  await eventually('the condition names the missing Secret', async () => {
    const { conditions } = (await host.client.get(virtualclusters, 'a', at)).status
    return conditions.some(({ message }) =>
      /changes to spec.init.manifests\[0\] have no effect.*"a-init-/.test(message),
    )
  })
})

test('an upgrade replaces the Secret only for other content, and applies only the changed manifest', async () => {
  const upgrade = (...manifests) => createVirtualCluster({ host, name: 'b', init: { manifests }, upgrade: true })
  await host.client.create(virtualclusters, buildCluster('b'), at)
  await eventually('the inline manifest is applied', async () => (await readReady('b')).status === 'True')
  const first = await upgrade(manifest('db'), manifest('mail'))
  assert.doesNotMatch(JSON.stringify(first.object), /hunter2/)
  assert.deepEqual((await upgrade(manifest('db'), manifest('mail'))).object.spec, first.object.spec)
  await eventually('the added manifest is applied', () => readPassword(first, 'mail'))
  await first.client.patch(secrets, 'db', { type: 'merge', body: { stringData: { password: 'own' } } }, inDefault)
  await upgrade(manifest('db'), manifest('mail', 'changed'))
  await eventually('the change is applied', async () => (await readPassword(first, 'mail')) === 'changed')
  assert.equal(await readPassword(first), 'own')
  assert.equal((await listSecrets('b')).length, 1)
  await upgrade()
  await library.validateVirtualCluster({ host, name: 'b', init, upgrade: true })
  assert.deepEqual(await listSecrets('b'), [])
})

test('a dry run and a rejected cluster leave no Secret', async () => {
  assert.doesNotMatch(JSON.stringify(await library.validateVirtualCluster({ host, name: 'c', init })), /hunter2/)
  await assert.rejects(createVirtualCluster({ host, name: 'c', init, weight: -1 }), /spec\.weight/)
  assert.deepEqual(await listSecrets('c'), [])
})

test('a new cluster waits for a Secret that arrives late', async () => {
  const user = connect(host.kubeconfig, async () => {
    await eventually('the manager misses the Secret', async () => /not found/.test((await readReady('d')).message))
    assert.equal((await readReady('d')).reason, 'Initializing')
  })
  await createOnHost(user, buildCluster('d'), 60)
  await eventually('the cluster is Ready', async () => (await readReady('d')).status === 'True')
})

test('createOnHost deletes a cluster whose Secret it cannot create', async () => {
  const user = connect(host.kubeconfig, () => Promise.reject(new Error('exceeded quota')))
  await assert.rejects(createOnHost(user, buildCluster('e'), 60), /cannot create the Secret.*exceeded quota/)
  await eventually('it is gone', async () => (await library.listVirtualClusters(host, { name: 'e' })).length === 0)
})

test('createOnHost warns a user who may not create or get Secrets, and keeps the content inline', async () => {
  for (const verbs of [['get'], ['create'], ['create', 'get']]) {
    const name = verbs.join('-')
    const rules = [
      { apiGroups: [''], resources: ['secrets'], verbs },
      { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['create'] },
    ]
    const binding = { roleRef: { kind: 'Role', name }, subjects: [{ kind: 'ServiceAccount', name, ...at }] }
    await host.client.create(resources.serviceaccounts, { metadata: { name } }, at)
    await host.client.create(resources.roles, { metadata: { name }, rules }, at)
    await host.client.create(resources.rolebindings, { metadata: { name }, ...binding }, at)
    const user = connect(await asAccount(host.client, host.kubeconfig, at.namespace, name))
    const { spec } = await createOnHost(user, buildCluster(name, { init, paused: true }), 60)
    const isAllowed = verbs.length === 2
    assert.equal('secretKeyRef' in spec.init.manifests[0], isAllowed, name)
    assert.equal((await listSecrets(name)).length, Number(isAllowed))
    assert.match(user.lines.join(), isAllowed ? /is stored in Secret/ : /^warning: .*get or list VirtualClusters/)
  }
})

test('upgradeOnHost does not move content out of its Secret for a user without access to Secrets', async () => {
  const name = 'editor'
  const rules = [{ apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['get', 'patch'] }]
  const binding = { roleRef: { kind: 'Role', name }, subjects: [{ kind: 'ServiceAccount', name, ...at }] }
  await host.client.create(resources.serviceaccounts, { metadata: { name } }, at)
  await host.client.create(resources.roles, { metadata: { name }, rules }, at)
  await host.client.create(resources.rolebindings, { metadata: { name }, ...binding }, at)
  await createVirtualCluster({ host, name, init, paused: true })
  const user = connect(await asAccount(host.client, host.kubeconfig, at.namespace, name))
  const upgrade = (spec) => upgradeOnHost(user, buildCluster(name, spec), { dryRun: false })
  await assert.rejects(upgrade({ init }), /keeps the confidential content of spec.init in Secret "editor-init-/)
  assert.doesNotMatch(JSON.stringify(await upgrade({ nodeView: 'needed' })), /hunter2/)
  await upgrade({ init: { manifests: [] } })
  assert.match(user.lines.join(), /unused Secret "editor-init-\w+" stays/)
})

test('an upgrade keeps a stored Secret for the same content, and deletes it with the content', async () => {
  // What `tenantry create` has stored. Never adapt it to a change.
  const name = 'stored-init-0a1b2c3d4e'
  const data = { 'manifest-0': btoa(init.manifests[0].inline), 'values-0': 'cGluOiAxMjM0' }
  const chart = { name: 'db', archive: packageChart().toString('base64') }
  const stored = {
    manifests: [{ secretKeyRef: { name, key: 'manifest-0' } }],
    charts: [{ ...chart, valuesFrom: { secretKeyRef: { name, key: 'values-0' } } }],
  }
  const { apiVersion, kind, metadata } = await host.client.create(
    virtualclusters,
    buildCluster('stored', { init: stored, paused: true }),
    at,
  )
  const ownerReferences = [{ apiVersion, kind, name: 'stored', uid: metadata.uid }]
  await host.client.create(secrets, { metadata: { name, ownerReferences }, immutable: true, data }, at)
  const upgrade = (content) => createVirtualCluster({ host, name: 'stored', init: content, upgrade: true })
  assert.deepEqual((await upgrade({ ...init, charts: [{ ...chart, values: 'pin: 1234' }] })).object.spec.init, stored)
  await upgrade({ manifests: [], charts: [] })
  assert.deepEqual(await listSecrets('stored'), [])
})

test('an upgrade fails if its initial content fails, in the library and in the command', async () => {
  await createVirtualCluster({ host, name: 'f' })
  const format = (kind) => `{apiVersion: v1, kind: ${kind}, metadata: {name: a}}`
  const bad = { manifests: [{ inline: format('Widget') }] }
  await assert.rejects(createVirtualCluster({ host, name: 'f', init: bad, upgrade: true }), /has no kind Widget/)
  using cli = new Tenantry()
  const [file, kubeconfig] = [join(directory, 'bad.yaml'), join(directory, 'kubeconfig')]
  writeFileSync(file, format('Gadget'))
  writeFileSync(kubeconfig, host.kubeconfig)
  const { code, stderr } = await cli.run(`create f --upgrade --init ${file} --kubeconfig ${kubeconfig}`)
  assert.match(stderr, /failed: .*has no kind Gadget/)
  assert.equal(code, 1)
})

test('restoreBackup names newer initial content, a deleted Secret, and credentials that are valid again', async () => {
  const file = join(directory, 'g.backup')
  await library.backupVirtualCluster(await createVirtualCluster({ host, name: 'g', init }), file)
  const [backup] = await selectBackups(file, file, [])
  const restore = async () => {
    const user = { ...connect(host.kubeconfig), connection: parseKubeconfig(host.kubeconfig) }
    await restoreBackup(user, backup, { timeoutSeconds: 120 })
    return user.lines.join()
  }
  const cluster = await createVirtualCluster({
    host,
    name: 'g',
    init: { manifests: [manifest('mail')] },
    upgrade: true,
  })
  assert.match(await restore(), /^(?!.*revoked).*changed since the backup are applied/)
  await cluster[Symbol.asyncDispose]()
  assert.match(await restore(), /Secret "g-init-\w+".*--upgrade.*revoked since.*rotate-credentials/)
})

test('convert and a client dry run warn of the content that they print', async () => {
  using cli = new Tenantry()
  const file = join(directory, 'vcluster.yaml')
  const helm = [{ chart: { name: 'a', repo: 'https://charts.example' }, values: 'password: hunter2' }]
  const vcluster = { manifests: manifest('db').inline, helm }
  writeFileSync(file, JSON.stringify({ experimental: { deploy: { vcluster } } }))
  for (const words of [`convert ${file}`, `create a --dry-run -f ${file}`]) {
    const { code, stderr } = await cli.run(words)
    assert.equal(code, 0, stderr)
    assert.match(stderr, /warning: .*manifests\[0\]\.inline, spec\.init\.charts\[0\]\.values\. Every user who may/)
  }
})
