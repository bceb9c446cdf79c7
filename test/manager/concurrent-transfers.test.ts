/** A VirtualCluster has room for one transfer request, so concurrent commands replace each other's. */
import assert from 'node:assert/strict'
import { createWriteStream, readdirSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { saveBackup } from '../../src/operations/backup/save.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const OTHER_HASH = 'a'.repeat(64)

async function startCluster(cleanup: AsyncDisposableStack) {
  const host = cleanup.use(await ManagedHost.start())
  const running = cleanup.use(await host.manager('one'))
  const connection = parseKubeconfig(host.kubeconfig)
  const client = cleanup.adopt(new HttpsClient(connection), (one) => one.close())
  const { metadata } = await host.create('red')
  await host.phase('red', 'Running')
  const patch = (body) => host.client.patch(resources.virtualclusters, 'red', { type: 'merge', body }, at)
  return {
    host,
    patch,
    user: { client, connection, again: (words) => words, notify() {} },
    annotate: (key, value) => patch({ metadata: { annotations: { [`tenantry.dev/${key}`]: value } } }),
    readMark: async () => (await host.get('red')).metadata.annotations['tenantry.dev/restoring'],
    getPlane: () => eventually('red is served', () => running.manager.controlPlane(metadata.uid)),
  }
}

for (const [verb, phase] of [
  ['backup', 'Running'],
  ['restore', 'Running'],
  ['backup', 'Paused'],
])
  test(`restoreBackup waits for the data of a ${phase} cluster after a ${verb} has replaced its request`, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const { host, user, patch, annotate, readMark, getPlane } = await startCluster(cleanup)
    const file = host.path('red.backup')
    await saveBackup(user, await host.get('red'), cleanup.use(createWriteStream(file)), 60)
    await (await getPlane()).admin.create(resources.configmaps, { metadata: { name: 'later' } }, inDefault)
    await patch({ spec: { paused: phase === 'Paused' } })
    await host.phase('red', phase)

    // The client reads the Secret between the announcement of its endpoint and its upload.
    const get = user.client.get.bind(user.client)
    t.mock.method(user.client, 'get', async (resource, ...rest) => {
      if (resource === resources.secrets) await annotate('transfer', `${verb}:${OTHER_HASH}`)
      return get(resource, ...rest)
    })
    const [backup] = await selectBackups(file, file, [])
    await restoreBackup(user, backup, { timeoutSeconds: 60 })
    assert.deepEqual(readdirSync(host.path('one/incoming')), [])
    assert.equal(await readMark(), undefined)

    await patch({ spec: { paused: false } })
    await assert.rejects((await getPlane()).admin.get(resources.configmaps, 'later', inDefault), /not found/)
  })

test('the manager removes the mark of a restore whose upload a crash has lost', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { annotate, readMark } = await startCluster(cleanup)
  await annotate('restoring', 'lost')
  await eventually('the mark is gone', async () => (await readMark()) === undefined)
})

test('saveBackup ends after its timeout if the control plane sends no data', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, getPlane } = await startCluster(cleanup)
  t.mock.method(await getPlane(), 'backup', () => new PassThrough())
  await assert.rejects(saveBackup(user, await host.get('red'), new PassThrough(), 3), {
    code: 4,
    message: /timed out after 3 s/,
  })
})
