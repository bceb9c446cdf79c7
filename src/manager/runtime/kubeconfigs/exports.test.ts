import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '../../../client/clock.ts'
import { createCluster, resources } from '../../../index.ts'
import { KubeconfigExports } from './exports.ts'

/** The form that hosts have stored. Never adapt it to a change. */
const STORED = {
  labels: { stage: 'preview', theirs: 'x', 'tenantry.dev/exported-kubeconfig': 'true' },
  annotations: {
    note: 'old',
    'tenantry.dev/kubeconfig-of': 'team-a/dev',
    'tenantry.dev/kubeconfig-keys': 'stage,note',
  },
}

test('KubeconfigExports adopts, updates and deletes a stored Secret', async () => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  using cleanup = new DisposableStack()
  const { signal } = cleanup.adopt(new AbortController(), (stopped) => stopped.abort())
  const at = { namespace: 'default' }
  const data = { value: btoa('config') }
  const stored = await host.client.create(resources.secrets, { metadata: { name: 'dev', ...STORED }, data }, at)
  const read = () => host.client.get(resources.secrets, 'dev', at)
  const exports = new KubeconfigExports({ host: host.client, clock: systemClock, signal, enqueue() {} })
  const owner = { namespace: 'team-a', name: 'dev' }
  const secret = { ...at, name: 'dev', labels: { stage: 'preview' }, annotations: { note: 'old' }, data }

  assert.equal(await exports.write({ ...owner, namespace: 'team-b' }, secret), false)
  assert.equal(await exports.write(owner, secret), true)
  assert.equal((await read()).metadata.resourceVersion, stored.metadata.resourceVersion)

  await exports.write(owner, { ...secret, labels: {}, annotations: {} })
  const { uid, labels, annotations } = (await read()).metadata
  assert.deepEqual(
    [uid, labels.stage, labels.theirs, annotations.note],
    [stored.metadata.uid, undefined, 'x', undefined],
  )

  await exports.deleteAll(owner)
  await assert.rejects(read(), /not found/)
})

test('KubeconfigExports lists the host once for concurrent deletions, and again for a later one', async (t) => {
  await using host = await createCluster({ nodes: 0, controllers: 'none' })
  const at = { namespace: 'default' }
  for (const name of ['a', 'b', 'c', 'kept']) {
    const metadata = { name, labels: STORED.labels, annotations: { 'tenantry.dev/kubeconfig-of': `team/${name}` } }
    await host.client.create(resources.secrets, { metadata }, at)
  }
  const list = t.mock.method(host.client, 'list')
  const exports = new KubeconfigExports({ host: host.client, clock: systemClock, signal: t.signal, enqueue() {} })
  await Promise.all(['a', 'b'].map((name) => exports.deleteAll({ namespace: 'team', name })))
  await exports.deleteAll({ namespace: 'team', name: 'c' })
  assert.equal(list.mock.callCount(), 2)
  const { items } = await host.client.list(resources.secrets, at)
  assert.deepEqual(
    items.map(({ metadata }) => metadata.name),
    ['kept'],
  )
})
