/** A VirtualCluster has room for one transfer request, so concurrent commands replace each other's. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { createWriteStream, mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { Server } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { ConnectionError } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { BackupServer } from '../../src/manager/backup/server.ts'
import { HeldShards } from '../../src/manager/replicas/held-shards.ts'
import { openOutput } from '../../src/operations/backup/output-file.ts'
import { checkRestore } from '../../src/operations/backup/plan.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { saveAll, saveBackup } from '../../src/operations/backup/save.ts'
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
  const user = { client, connection, again: (words) => words, notify() {} }
  const file = host.path('red.backup')
  await saveBackup(user, await host.get('red'), cleanup.use(createWriteStream(file)), 60)
  const [backup] = await selectBackups(file, file, [])
  const restore = (settings = {}) => restoreBackup(user, backup, { timeoutSeconds: 60, ...settings })
  /** Runs once, when a client has its endpoint and reads the kubeconfig Secret. */
  function beforeTransfer(work) {
    const get = client.get.bind(client)
    client.get = async (resource, ...rest) => {
      if (resource !== resources.secrets) return get(resource, ...rest)
      client.get = get
      await work()
      return get(resource, ...rest)
    }
  }
  return {
    host,
    patch,
    user,
    backup,
    restore,
    beforeTransfer,
    /** Resolves when the restore has its endpoint. It never uploads. */
    interruptRestore: (settings) =>
      new Promise((resolve, reject) => {
        beforeTransfer(() => new Promise(resolve))
        restore(settings).catch(reject)
      }),
    stopManager: () => running[Symbol.asyncDispose](),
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
  test(`restoreBackup waits for the data of a ${phase} cluster after a ${verb} has replaced its request`, async () => {
    await using cleanup = new AsyncDisposableStack()
    const { host, restore, beforeTransfer, patch, annotate, readMark, getPlane } = await startCluster(cleanup)
    await (await getPlane()).admin.create(resources.configmaps, { metadata: { name: 'later' } }, inDefault)
    await patch({ spec: { paused: phase === 'Paused' } })
    await host.phase('red', phase)

    beforeTransfer(() => annotate('transfer', `${verb}:${OTHER_HASH}`))
    await restore()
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

for (const paused of [false, true])
  test(`restoreBackup neither replaces nor deletes a ${paused ? 'paused' : 'running'} copy that another restore has filled`, async () => {
    await using cleanup = new AsyncDisposableStack()
    const { host, restore, beforeTransfer } = await startCluster(cleanup)
    const copy = () => restore({ as: 'blue', changeSpec: (spec) => ({ ...spec, paused }) })
    beforeTransfer(copy)
    await assert.rejects(copy(), /already (exists in|has data)/)
    assert.equal((await host.get('blue')).metadata.deletionTimestamp, undefined)
  })

test('restoreBackup replaces no cluster with a copy because of the request of an interrupted restore', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, restore } = await startCluster(cleanup)
  await host.create('blue')
  await host.phase('blue', 'Running')
  const body = { metadata: { annotations: { 'tenantry.dev/transfer': `restore:${OTHER_HASH}` } } }
  await host.client.patch(resources.virtualclusters, 'blue', { type: 'merge', body }, at)
  await assert.rejects(restore({ as: 'blue' }), /already exists/)
})

test('restoreBackup tells an interrupting user whether the restore continues', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { user, restore, beforeTransfer } = await startCluster(cleanup)
  const notices = []
  user.notifyOnInterrupt = (describe) => {
    beforeTransfer(() => notices.push(describe()))
    return () => notices.push(describe())
  }
  await restore()
  assert.match(notices.join('\n'), /has not changed the data.*\n.*continues/)
})

test('saveBackup explains a download that the manager ends early', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, getPlane } = await startCluster(cleanup)
  const file = new PassThrough()
  file.write(readFileSync(host.path('red.backup')).subarray(0, 100))
  t.mock.method(await getPlane(), 'backup', () => file)
  const out = new PassThrough().once('data', () => file.destroy(new Error('stopped')))
  await assert.rejects(saveBackup(user, await host.get('red'), out, 60), /before the backup was complete/)
})

test('saveBackup calls the saved spec invalid only if no values in force replace the edit', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, patch } = await startCluster(cleanup)
  await patch({ spec: { sleep: { schedule: '99 * * * *' } } })
  const report = async (one) => (await saveBackup(user, one, new PassThrough().resume(), 60)).at(-1)
  assert.match(await report(await host.phase('red', 'Failed')), /values in force .*spec\.sleep/)

  const object = await host.get('red')
  const status = { ...object.status, unappliedFields: undefined }
  assert.match(await report({ ...object, status }), /warning: .* has its invalid spec/)
})

test('openOutput without overwrite keeps a file that a concurrent backup has written', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-output-'))
  const file = join(dir.path, 'backup')
  await using first = await openOutput(file, { overwrite: false })
  await using second = await openOutput(file, { overwrite: false })
  first.stream.write('first')
  await first.commit()
  await assert.rejects(second.commit(), /already exists/)
  assert.equal(readFileSync(file, 'utf8'), 'first')
})

test('restoreBackup completes an unfinished copy only if it requests the same spec', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, restore, interruptRestore } = await startCluster(cleanup)
  const metadata = { name: 'standard', annotations: { 'tenantry.dev/is-default-class': 'true' } }
  await host.client.create(resources.virtualclusterclasses, { metadata, spec: { defaults: { ttl: '24h' } } })
  const trusted = { as: 'blue', changeSpec: (spec) => ({ ...spec, isolation: { profile: 'trusted' } }) }
  await interruptRestore(trusted)
  await assert.rejects(restore({ as: 'blue' }), /unfinished copy with another spec \(spec\.isolation\)$/)
  assert.equal((await restore(trusted)).status.phase, 'Running')
})

test('restoreBackup waits for the deletion of the cluster of a failed attempt', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, restore, beforeTransfer } = await startCluster(cleanup)
  const setFinalizers = (finalizers) =>
    host.client.patch(resources.virtualclusters, 'blue', { type: 'merge', body: { metadata: { finalizers } } }, at)
  beforeTransfer(async () => {
    await setFinalizers(['example.com/slow'])
    throw new Error('the manager has crashed')
  })
  await assert.rejects(restore({ as: 'blue' }), /crashed/)
  user.notify = (line) => line.startsWith('waiting for the deletion') && setFinalizers(null).catch(() => {})
  assert.equal((await restore({ as: 'blue' })).status.phase, 'Running')
})

test('restoreBackup completes an unfinished copy whose spec has another order of fields', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { restore, interruptRestore } = await startCluster(cleanup)
  await interruptRestore({ as: 'blue', changeSpec: () => ({ engine: 'packed', paused: false }) })
  const copy = await restore({ as: 'blue', changeSpec: () => ({ paused: false, engine: 'packed' }) })
  assert.equal(copy.status.phase, 'Running')
})

test('restoreBackup completes an unfinished copy whose spec an earlier release has hashed', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, restore, interruptRestore } = await startCluster(cleanup)
  const copy = { as: 'blue', changeSpec: () => ({ paused: false, engine: 'packed' }) }
  await interruptRestore(copy)
  const annotations = { 'tenantry.dev/restored-spec': hash('sha256', '{"paused":false,"engine":"packed"}') }
  await host.client.patch(resources.virtualclusters, 'blue', { type: 'merge', body: { metadata: { annotations } } }, at)
  assert.equal((await restore(copy)).status.phase, 'Running')
})

test('restoreBackup warns that the original name keeps the spec of an unfinished restore', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, restore, interruptRestore } = await startCluster(cleanup)
  await host.client.delete(resources.virtualclusters, 'red', at)
  await eventually('red is gone', async () => (await host.client.list(resources.virtualclusters)).items.length === 0)
  await interruptRestore({ changeSpec: (spec) => ({ ...spec, isolation: { profile: 'trusted' } }) })
  await assert.rejects(restore({ changeSpec: (spec) => spec }), /unfinished restore with another spec/)
  await assert.rejects(restore(), /less isolated .* isolation.podSecurity \(baseline -> privileged\)/)
  const notify = t.mock.method(user, 'notify')
  await restore({ allowWeakerIsolation: true })
  assert.match(notify.mock.calls[0].arguments[0], /warning: .* keeps the spec of an unfinished restore/)
})

test('restoreBackup repeats a finished restore with a changed spec only while the cluster has those values', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, restore, patch } = await startCluster(cleanup)
  await host.client.delete(resources.virtualclusters, 'red', at)
  await eventually('red is gone', async () => (await host.client.list(resources.virtualclusters)).items.length === 0)
  const restoreWithWeight = (weight) => restore({ changeSpec: (spec) => ({ ...spec, weight }) })
  await restoreWithWeight(2)
  await patch({ spec: { paused: true } })
  assert.equal((await restoreWithWeight(2)).spec.weight, 2)
  await assert.rejects(restoreWithWeight(3), {
    message: /--set does not change .* \(spec\.weight\)$/,
    hint: new RegExp(`"create red --upgrade --namespace ${at.namespace} --set`),
  })
  await patch({ spec: { weight: 4 } })
  await assert.rejects(restoreWithWeight(2), /--set does not change/)
})

test('saveAll waits for only one cluster if no manager is running', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, stopManager } = await startCluster(cleanup)
  await stopManager()
  const { failed } = await saveAll(user, [await host.get('red'), await host.create('blue')], new PassThrough(), 1)
  assert.match(failed[0].message, /"red".*timed out.*; no manager has renewed its Lease since/)
  assert.match(failed[1].message, /"blue".*: no manager is running$/)
})

test('restoreBackup does not refer to a copy that it has deleted after a timeout', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { restore, stopManager } = await startCluster(cleanup)
  await stopManager()
  await assert.rejects(restore({ as: 'blue', timeoutSeconds: 1 }), {
    code: 4,
    hint: /^The empty virtual cluster was deleted/,
  })
})

test('saveAll continues after a timeout while a manager is running', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, getPlane } = await startCluster(cleanup)
  t.mock.method(await getPlane(), 'backup', () => new PassThrough())
  const red = await host.get('red')
  const { failed } = await saveAll(user, [red, red], new PassThrough(), 1)
  assert.match(failed[1].message, /timed out/)
})

test('saveBackup does not blame the manager for a host that refuses connections', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, beforeTransfer } = await startCluster(cleanup)
  beforeTransfer(() => Promise.reject(new ConnectionError('the host', { code: 'ECONNREFUSED' })))
  await assert.rejects(saveBackup(user, await host.get('red'), new PassThrough(), 60), ConnectionError)
})

test('restoreBackup reports that a copy is paused', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { user, restore } = await startCluster(cleanup)
  const notify = t.mock.method(user, 'notify')
  await restore({ as: 'blue', changeSpec: (spec) => ({ ...spec, paused: true }) })
  assert.match(
    notify.mock.calls.map((call) => call.arguments[0]).join('\n'),
    /"blue" in namespace "tenantry" is paused and is a copy of "red"/,
  )
})

test('saveBackup explains a manager that has stopped after announcing its endpoint', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, beforeTransfer, stopManager } = await startCluster(cleanup)
  beforeTransfer(stopManager)
  await assert.rejects(saveBackup(user, await host.get('red'), new PassThrough(), 60), /before the backup was complete/)
})

/** Each makes the endpoint stale that a client has just got, as a move to another worker or replica does. */
const MOVES = {
  'the cluster is leaving': (t) => {
    const handle = t.mock.method(HeldShards.prototype, 'isRunning')
    const emit = Server.prototype.emit
    const spy = t.mock.method(Server.prototype, 'emit', function (event, ...rest) {
      if (event !== 'request' || !rest[0].headers['x-kubeconfig-hash']) return emit.call(this, event, ...rest)
      spy.mock.restore()
      handle.mock.mockImplementationOnce(() => false)
      return emit.call(this, event, ...rest)
    })
  },
  'the process has exited': (_t, server) => server.close(),
  'a port forward closes the connection': async (t, server, port) => {
    await server.close()
    const forward = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
    t.after(() => forward.close())
  },
}

for (const [name, move] of Object.entries(MOVES))
  test(`saveBackup and restoreBackup ask for the endpoint again if ${name}`, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const { host, user, restore, beforeTransfer } = await startCluster(cleanup)
    const expect = t.mock.method(BackupServer.prototype, 'expect')
    const save = async () => saveBackup(user, await host.get('red'), new PassThrough().resume(), 60)
    for (const transfer of [save, restore]) {
      beforeTransfer(async () => {
        const { this: server, result } = expect.mock.calls.at(-1)
        expect.mock.resetCalls()
        await move(t, server, (await result).port)
      })
      await transfer()
      assert.ok(expect.mock.callCount() > 0)
    }
  })

test('saveBackup does not repeat a download that has started, which could earn a second strike', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { host, user, getPlane } = await startCluster(cleanup)
  const expect = t.mock.method(BackupServer.prototype, 'expect')
  const backup = t.mock.method(await getPlane(), 'backup', () => {
    expect.mock.calls[0].this.disconnect('tenantry/red')
    return new PassThrough()
  })
  await assert.rejects(saveBackup(user, await host.get('red'), new PassThrough(), 60), /before the backup was complete/)
  assert.equal(backup.mock.callCount(), 1)
})

test('checkRestore and restoreBackup suggest the key for an unknown field of a changed spec', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { user, backup } = await startCluster(cleanup)
  const changeSpec = (saved) => ({ ...saved, spec: { worker: 'shared' } })
  const settings = { as: 'blue', changeSpec, timeoutSeconds: 60 }
  for (const run of [checkRestore, restoreBackup])
    await assert.rejects(run(user, backup, settings), /"spec\.spec" \(leave out the leading "spec"\)/)
})

for (const verb of ['backup', 'restore'])
  test(`a failed ${verb} does not start an unfinished copy that no manager has reconciled`, async () => {
    await using cleanup = new AsyncDisposableStack()
    const { host, user, restore, stopManager } = await startCluster(cleanup)
    await stopManager()
    const metadata = { name: 'blue', annotations: { 'tenantry.dev/transfer': `restore:${OTHER_HASH}` } }
    const object = await host.client.create(resources.virtualclusters, { metadata, spec: {} }, at)
    if (verb === 'backup') await assert.rejects(saveBackup(user, object, new PassThrough(), 1), /unfinished restore/)
    else await assert.rejects(restore({ as: 'blue', timeoutSeconds: 1 }), /timed out/)

    cleanup.use(await host.manager('one'))
    await eventually('blue is reconciled', async () => /Waiting|Running/.test((await host.get('blue')).status?.phase))
    assert.equal((await host.get('blue')).status.phase, 'Waiting')
    assert.equal((await restore({ as: 'blue' })).status.phase, 'Running')
  })

test('restoreBackup advises repeating the broken upload of a copy only if the copy keeps waiting', async (t) => {
  await using cleanup = new AsyncDisposableStack()
  const { user, restore, interruptRestore, beforeTransfer, stopManager } = await startCluster(cleanup)
  await interruptRestore({ as: 'blue' })
  beforeTransfer(stopManager)
  const notify = t.mock.method(user, 'notify')
  await assert.rejects(restore({ as: 'blue' }), /connection to the manager failed/)
  assert.match(notify.mock.calls.at(-1).arguments[0], /run it again if the phase stays Waiting/)
})
