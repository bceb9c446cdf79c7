/** `spec.storeLimit` and the manager's memory budget, with small limits. memory-limit.test.ts has a real cgroup. */
import assert from 'node:assert/strict'
import { createReadStream, writeFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { readBackup } from '../../src/cluster/backup/file.ts'
import { eventually } from '../support/eventually.ts'
import { buildSecret, connectTenant, fill, findCondition, MIB, waitForPressure } from '../support/filling.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

const inDefault = { namespace: 'default' }
const merge = (body: object) => ({ type: 'merge', body }) as const
const setSpec = (host: ManagedHost, name: string, spec: object) =>
  host.client.patch(resources.virtualclusters, name, merge({ spec }), at)

describe('spec.storeLimit', { concurrency: true }, () => {
  for (const engine of ['packed', 'dedicated']) {
    test(
      `bounds a ${engine} virtual cluster, which stays usable and opens above a lowered limit`,
      { skip: engine === 'dedicated' && SKIP_VARIANT },
      async () => {
        await using host = await ManagedHost.start()
        await using stack = new AsyncDisposableStack()
        const first = await host.manager('data', { storeLimitBytes: 8 * MIB })
        stack.use(first)
        await host.create('red', { spec: { engine } })
        const red = stack.adopt(await connectTenant(host, 'red'), (client) => client.close())
        assert.equal((await host.get('red')).status!.store!.limit, '8Mi')
        await deploy(red)
        await red.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'bulk' } })
        const bulk = { namespace: 'bulk' }
        await red.create(resources.secrets, buildSecret('held', 4, { finalizers: ['example.com/hold'] }), bulk)
        for (let i = 0; i < 7; i++) await red.create(resources.secrets, buildSecret(`large-${i}`, MIB), bulk)
        assert.match((await waitForPressure(host, 'red', 'NearLimit')).status!.store!.used, /^7\d{3}Ki$/)

        const { message } = await fill(red, { ...bulk, bytes: 64 << 10, most: 15, writers: 8 })
        assert.match(message, /exceeded store limit: .* stores (7\.9|8)Mi of its limit of 8Mi.*raise spec\.storeLimit/)
        await waitForPressure(host, 'red', 'LimitReached')

        await setSpec(host, 'red', { storeLimit: '16Mi' })
        await waitForPressure(host, 'red', undefined)
        await eventually('the raised limit applies', () =>
          red.create(resources.secrets, buildSecret('more', MIB), bulk),
        )

        await first[Symbol.asyncDispose]()
        await setSpec(host, 'red', { storeLimit: '2Mi' })
        stack.use(await host.manager('data'))
        await waitForPressure(host, 'red', 'LimitReached')
        assert.equal((await red.get(resources.secrets, 'more', bulk))['data'].blob.length, MIB)
        await assert.rejects(red.create(resources.secrets, buildSecret('tiny', 4), bulk), { code: 403 })

        // A graceful deletion, and the statuses that follow it, need space although the cluster is far above its limit.
        await red.patch(resources.deployments, 'web', merge({ spec: { replicas: 1 } }), inDefault)
        await running(red, 1)
        await red.delete(resources.namespaces, 'bulk')
        await eventually(
          'the Secret with a finalizer is left',
          async () => (await red.list(resources.secrets, bulk)).items.length === 1,
        )
        await red.patch(resources.secrets, 'held', merge({ metadata: { finalizers: null } }), bulk)
        await waitForPressure(host, 'red', undefined)
        await red.create(resources.secrets, buildSecret('again', MIB), inDefault)
      },
    )
  }
})

test('a virtual cluster that does not fit into memory waits while others serve, can be backed up, and starts when memory is available', async () => {
  await using host = await ManagedHost.start()
  const sizes = { red: 6, blue: 6, own: 1, small: 0 }
  {
    await using first = await host.manager('data')
    for (const [name, count] of Object.entries(sizes)) {
      const { metadata } = await host.create(name, { spec: { engine: name === 'own' ? 'dedicated' : 'packed' } })
      await host.phase(name, 'Running')
      const { admin } = first.manager.controlPlane(metadata.uid!)!
      for (let i = 0; i < count; i++) await admin.create(resources.secrets, buildSecret(`s${i}`, MIB), inDefault)
    }
  }
  // This limit leaves 10.4Mi for data, and nothing for another process.
  await using second = await host.manager('data', { memoryLimitBytes: 64 * MIB })
  const countSecrets = async (name: string) => {
    const plane = second.manager.controlPlane((await host.get(name)).metadata.uid!)
    return (await plane?.admin.list(resources.secrets, inDefault))?.items.length
  }
  const [waiting, serving] = await eventually('one of the two large ones waits', async () => {
    const phases = await Promise.all(['red', 'blue'].map(async (name) => (await host.get(name)).status!.phase))
    return (
      phases.includes('Waiting') && (phases[0] === 'Waiting' ? (['red', 'blue'] as const) : (['blue', 'red'] as const))
    )
  })
  const { reason, message } = findCondition(await host.get(waiting), 'Ready')!
  assert.equal(reason, 'InsufficientMemory')
  assert.match(message, /needs 6\.\dMi of memory.*Raise the manager's memory limit, which is 64Mi/)
  assert.equal(findCondition(await host.phase('own', 'Waiting'), 'Ready')!.reason, 'InsufficientMemory')
  for (const name of [serving, 'small'] as const)
    await eventually(`${name} serves`, async () => (await countSecrets(name)) === sizes[name])

  using cli = new Tenantry()
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  for (const name of [waiting, 'own'] as const) {
    const { code, stderr } = await cli.run(
      `backup ${name} -o ${host.path(name)} --kubeconfig ${host.path('kubeconfig')}`,
    )
    assert.equal(code, 0, stderr)
    const records = await Readable.from(readBackup(createReadStream(host.path(name)))).toArray()
    const secrets = records.filter((one) => 'item' in one && one.item.key.startsWith('core/secrets/default/'))
    assert.equal(secrets.length, sizes[name])
    assert.equal((await host.get(name)).status!.phase, 'Waiting')
  }

  await setSpec(host, serving, { paused: true })
  await host.phase(waiting, 'Running')
  assert.equal(await countSecrets(waiting), 6)
})

test('restore rejects a backup that exceeds the store limit, and leaves the state alone', async () => {
  await using host = await ManagedHost.start()
  await using _manager = await host.manager('data')
  using cli = new Tenantry()
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const run = (words: string) => cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
  await host.create('red')
  await using stack = new AsyncDisposableStack()
  const red = stack.adopt(await connectTenant(host, 'red'), (client) => client.close())
  for (let i = 0; i < 6; i++) await red.create(resources.secrets, buildSecret(`s${i}`, MIB), inDefault)
  assert.equal((await run(`backup red -o ${host.path('backup')}`)).code, 0)
  await red.deleteCollection(resources.secrets, inDefault)
  await setSpec(host, 'red', { storeLimit: '1Mi' })
  const { code, stderr } = await run(`restore ${host.path('backup')}`)
  assert.match(
    stderr,
    /the backup holds 6\.\dMi, and the store limit of the virtual cluster is 1Mi\. Raise spec\.storeLimit/,
  )
  assert.notEqual(code, 0)
  assert.deepEqual((await red.list(resources.secrets, inDefault)).items, [])
})
