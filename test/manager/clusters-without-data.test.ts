/** A cluster without data fails no backup if it has never had any, and does not start empty if it has had some or awaits some. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, existsSync, readdirSync, writeFileSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { saveAll, saveBackup } from '../../src/operations/backup/save.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const REQUEST = { 'tenantry.dev/transfer': `restore:${'a'.repeat(64)}` }
const CREATED_BY_RESTORE = { 'tenantry.dev/restored-spec': 'b'.repeat(64) }

async function setUp(cleanup: AsyncDisposableStack) {
  const host = cleanup.use(await ManagedHost.start())
  let running = await host.manager('one')
  const stop = () => running[Symbol.asyncDispose]()
  cleanup.defer(stop)
  const connection = parseKubeconfig(host.kubeconfig)
  const client = cleanup.adopt(new HttpsClient(connection), (one) => one.close())
  const lines = []
  const user = { client, connection, again: String, notify: (line) => lines.push(line) }
  await host.create('red')
  await host.phase('red', 'Running')
  const patch = (name, body, more = {}) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, { ...at, ...more })
  return {
    host,
    user,
    lines,
    patch,
    stop,
    start: async (directory, options) => void (running = await host.manager(directory, options)),
    waitForReason: (name, reason) =>
      eventually(`${name} has the reason ${reason}`, async () => {
        const { conditions } = (await host.get(name)).status
        return conditions?.find(({ type }) => type === 'Ready')?.reason === reason
      }),
    async restorePaused(name) {
      const file = host.path(`${name}.backup`)
      await saveBackup(user, await host.get('red'), cleanup.use(createWriteStream(file)), 60)
      const [backup] = await selectBackups(file, file, [])
      const changeSpec = (spec) => ({ ...spec, paused: true })
      await restoreBackup(user, backup, { as: name, changeSpec, timeoutSeconds: 60 })
    },
    async save(objects) {
      const { saved, failed } = await saveAll(user, objects, new PassThrough().resume(), 60)
      const readName = (text) => /"(.+?)"/.exec(text)[1]
      return { saved: saved.map(([line]) => readName(line)), failed: failed.map(({ message }) => readName(message)) }
    },
  }
}

test('saveAll skips the clusters that have never had data, and fails for those that lack theirs', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, lines, stop, start, waitForReason, restorePaused, save } = await setUp(cleanup)
  await restorePaused('restored')
  await host.create('paused', { spec: { paused: true } })
  const unreconciled = await host.create('typo', { spec: { className: 'previw' } })
  await waitForReason('paused', 'Paused')
  await waitForReason('typo', 'Invalid')
  const list = async () => (await host.client.list(resources.virtualclusters)).items
  assert.deepEqual(await save([...(await list()), unreconciled]), { saved: ['red', 'restored'], failed: [] })
  assert.equal(lines.filter((line) => line.endsWith('is skipped, because it has never had data')).length, 3)

  // The status that a manager of c46d4b52 has for an upload of e01c31d0.
  const restored = await host.get('restored')
  const metadata = { ...restored.metadata, annotations: { 'tenantry.dev/state': restored.metadata.uid } }
  const untraced = { ...restored, metadata, status: { ...restored.status, dataVersion: undefined } }
  assert.deepEqual(await save([untraced]), { saved: ['restored'], failed: [] })

  await stop()
  await start('empty')
  await host.create('awaiting', { metadata: { annotations: CREATED_BY_RESTORE } })
  await waitForReason('awaiting', 'Restoring')
  for (const name of ['red', 'restored']) await waitForReason(name, 'StateLost')
  assert.deepEqual(await save(await list()), { saved: [], failed: ['awaiting', 'red', 'restored'] })
})

test('a cluster that was restored as paused reports the loss of its data, and does not start empty', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, patch, stop, start, waitForReason, restorePaused } = await setUp(cleanup)
  for (const name of ['blue', 'earlier']) await restorePaused(name)
  await stop()
  // A manager of e01c31d0 recorded no upload in the status, and its client left no annotation.
  await patch('earlier', { status: { dataVersion: null } }, { subresource: 'status' })
  await patch('earlier', { metadata: { annotations: { 'tenantry.dev/restored-spec': null } } })
  await start('one')
  await eventually('the status shows the data', async () => (await host.get('earlier')).status.state)
  await stop()
  await start('empty')
  for (const name of ['blue', 'earlier']) {
    await waitForReason(name, 'StateLost')
    const { metadata } = await patch(name, { spec: { paused: false } })
    await eventually('the resume', async () => (await host.get(name)).status.observedGeneration === metadata.generation)
    await waitForReason(name, 'StateLost')
  }
})

test('a cluster that a restore has created waits for its backup after a client has removed the request', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, patch, stop, start, waitForReason } = await setUp(cleanup)
  const annotate = (name, key, value) => patch(name, { metadata: { annotations: { [`tenantry.dev/${key}`]: value } } })
  await stop()
  for (const [name, request] of Object.entries({ removed: null, replaced: `backup:${'c'.repeat(64)}` })) {
    await host.create(name, { metadata: { annotations: { ...REQUEST, ...CREATED_BY_RESTORE } } })
    await annotate(name, 'transfer', request)
  }
  // A client of e01c31d0 creates the object with only the request, which its failed restores and its backups remove.
  await host.create('earlier', { metadata: { annotations: REQUEST } })
  await annotate('earlier', 'transfer', `restore:${'d'.repeat(64)}`)
  for (const request of [null, `backup:${'c'.repeat(64)}`])
    await assert.rejects(annotate('earlier', 'transfer', request), /unfinished restore, and would start empty/)
  // Without the policy, a running manager remembers the request.
  await start('one', { escalationPolicy: false })
  await host.create('raced', { metadata: { annotations: REQUEST } })
  await eventually('the request is removed', () => annotate('raced', 'transfer', null))
  for (const name of ['removed', 'replaced', 'earlier', 'raced']) await waitForReason(name, 'Restoring')

  await annotate('removed', 'lost-state', 'discard')
  const { annotations } = (await host.phase('removed', 'Running')).metadata
  await host.create('exported', { metadata: { annotations } })
  await host.phase('exported', 'Running')
})

test('backup reports a cluster as saved only when the file exists, and completes although its reader exits', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host } = await setUp(cleanup)
  writeFileSync(host.path('config'), host.kubeconfig)
  const program = fileURLToPath(import.meta.resolve('../../bin/tenantry.js'))
  await Promise.all(
    ['host:', 'saved'].map(async (word, index) => {
      const file = host.path(`${index}.backup`)
      const child = spawn(process.execPath, [program, 'backup', 'red', '--kubeconfig', host.path('config'), '-o', file])
      const exit = once(child, 'exit')
      for await (const text of child.stderr) if (String(text).includes(word)) break
      if (word === 'saved') assert.ok(existsSync(file))
      assert.deepEqual(await exit, [0, null])
    }),
  )
  const files = readdirSync(host.path('.')).filter((name) => name.includes('.backup'))
  assert.deepEqual(files.sort(), ['0.backup', '1.backup'])
})
