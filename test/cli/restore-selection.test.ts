import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, beforeEach, suite, test } from 'node:test'
import { ignoreNotFound, ignoreReasons } from '../../src/client/errors.ts'
import { resources } from '../../src/client/resources.ts'
import { ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

suite('restore of a file that has one name in two namespaces', () => {
  const cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  const namespaces = ['pay', 'tenantry']
  const inDefault = { namespace: 'default' }
  let host, running
  const run = (words) => cli.run(`${words} --kubeconfig ${host.path('host')}`)
  const restore = (words) => run(`restore ${host.path('all.backup')} ${words}`.trim())

  async function connect(namespace) {
    const { metadata } = await host.client.get(resources.virtualclusters, 'app', { namespace })
    return running.manager.controlPlane(metadata.uid).admin
  }

  async function listRolledBack() {
    const found = []
    for (const namespace of namespaces) {
      const admin = await connect(namespace)
      if (!(await ignoreNotFound(admin.get(resources.configmaps, 'later', inDefault)))) found.push(namespace)
    }
    return found
  }

  before(async () => {
    host = cleanup.use(await ManagedHost.start())
    running = cleanup.use(await host.manager('one'))
    writeFileSync(host.path('host'), host.kubeconfig)
    await host.client.create(resources.namespaces, { metadata: { name: 'pay' } })
    for (const words of ['create pay/app', 'create tenantry/app', `backup --all -o ${host.path('all.backup')}`]) {
      const { code, stderr } = await run(words)
      assert.equal(code, 0, stderr)
    }
  })
  beforeEach(async () => {
    // A restore of the whole file would skip the clusters that an earlier test has restored.
    const body = { metadata: { annotations: { 'tenantry.dev/restored-backup': null } } }
    for (const namespace of namespaces)
      await host.client.patch(resources.virtualclusters, 'app', { type: 'merge', body }, { namespace })
    for (const admin of await Promise.all(namespaces.map(connect)))
      await admin
        .create(resources.configmaps, { metadata: { name: 'later' } }, inDefault)
        .catch(ignoreReasons('AlreadyExists'))
  })
  after(() => cleanup.disposeAsync())

  for (const [words, expected] of [
    ['app', /several virtual clusters named "app"\n.*pay\/app, tenantry\/app/],
    ['app -n other', /several virtual clusters named "app"/],
    ['app --as pay/copy', /several virtual clusters named "app"/],
    ['-n pay', /would restore pay\/app, tenantry\/app to the same virtual cluster/],
    ['--as copy', /Name one after the file: pay\/app, tenantry\/app/],
    ['other/app', /It contains pay\/app, tenantry\/app/],
  ])
    test(`rejects "${words}" before it changes anything`, async () => {
      const { code, stderr } = await restore(words)
      assert.deepEqual(await listRolledBack(), [])
      assert.match(stderr, expected)
      assert.notEqual(code, 0)
    })

  for (const [words, expected] of [
    ['pay/app', ['pay']],
    ['app -n tenantry', ['tenantry']],
    ['', namespaces],
  ] as const)
    test(`with "${words}" rolls back and names the cluster in ${expected.join(' and ')}`, async () => {
      const { code, stderr } = await restore(words)
      assert.equal(code, 0, stderr)
      assert.deepEqual(await listRolledBack(), expected)
      assert.deepEqual(stderr.match(/(?<=in namespace ")\w+(?=" was restored)/g), expected)
    })

  test('applies only the newest backup of a cluster in a concatenated file', async () => {
    assert.equal((await run(`backup pay/app -o ${host.path('new.backup')}`)).code, 0)
    const files = ['new.backup', 'all.backup'].map((name) => readFileSync(host.path(name)))
    writeFileSync(host.path('both.backup'), Buffer.concat(files))
    assert.equal((await run(`restore ${host.path('both.backup')}`)).code, 0)
    assert.deepEqual(await listRolledBack(), ['tenantry'])
  })
})
