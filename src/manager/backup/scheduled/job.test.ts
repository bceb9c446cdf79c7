import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { compressBackup } from '../../../cluster/backup/file.ts'
import { formatHeader, formatItem } from '../../../cluster/backup/format.ts'
import { formatFileName } from '../storage/file-names.ts'
import { runBackup } from './job.ts'

const createStorage = (bucket) => ({ type: 's3', bucket, credentialsSecret: { name: 's3', namespace: 'admin' } })

/** The object has no storage of its own, as after an edit that follows the start of the backup. */
function run(storage, defaults) {
  const object = { metadata: { namespace: 'team', name: 'a' }, spec: {}, status: { class: defaults && { defaults } } }
  const host = { get: () => Promise.reject(new Error('the Secret is read')) }
  return runBackup({ host }, { object, stateId: 'a', backup: { storage }, signal: new AbortController().signal })
}

test("runBackup reads a Secret of another namespace only for exactly the storage of the cluster's class", async () => {
  const defaults = { backup: { storage: createStorage('shared') } }
  await assert.rejects(run(createStorage('own'), undefined), /only a class may name a Secret of another namespace/)
  await assert.rejects(run(createStorage('own'), defaults), /only a class may name a Secret of another namespace/)
  await assert.rejects(run(createStorage('shared'), defaults), /the Secret is read/)
})

/** A cluster whose backups go to a real directory, one per minute. Only the status connects two runs, as after a restart. */
function createSubject(t) {
  const dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-job-'))
  t.after(() => dir.remove())
  const items = new Map()
  const object = { metadata: { namespace: 'team', name: 'a' }, spec: {}, status: {} }
  const subject = {
    object,
    backup: { storage: { type: 'volume' }, retention: { count: 100 } },
    now: Date.parse('2026-03-10T03:00:00Z'),
    revision: 1,
    reads: 0,
    put(key, { metadata, ...rest }) {
      items.set(key, { metadata: { ...metadata, resourceVersion: String(++subject.revision) }, ...rest })
    },
    list: () => readdirSync(dirname(object.status.backup.location)),
    /** Returns whether a file was stored. */
    async run() {
      subject.now += 60_000
      const request = { object, stateId: 'a', backup: subject.backup, signal: t.signal }
      const { status, retentionProblem } = await runBackup(options, request)
      assert.deepEqual([Date.parse(status.lastSuccessTime), retentionProblem], [subject.now, undefined])
      const isStored = status.location !== object.status.backup?.location
      object.status.backup = status
      return isStored
    },
  }
  const describeBackup = () => ({ id: 'a', taken: String(subject.now), virtualCluster: { spec: object.spec } })
  async function spoolBackup(_object, _id, { transform }) {
    subject.reads++
    const lines = [...items].map(([key, value]) => formatItem(key, Buffer.from(JSON.stringify(value))))
    const file = compressBackup([Buffer.from(formatHeader(describeBackup())), ...lines])
    await writeFile(join(dir.path, 'spool'), transform(file))
    return join(dir.path, 'spool')
  }
  const store = { describe: async () => ({ seed: 'seed', createdAt: 0, revision: subject.revision }) }
  const options = { backupDir: dir.path, store, transfers: { describeBackup, spoolBackup }, now: () => subject.now }
  return subject
}

const LEASE = 'coordination.k8s.io/leases/default/leader'
const buildNode = (lastHeartbeatTime, status = 'True') => ({ status: { conditions: [{ status, lastHeartbeatTime }] } })

test('runBackup stores nothing for an unchanged cluster, and does not read it while the revision stays', async (t) => {
  const subject = createSubject(t)
  subject.backup.retention = { count: 1, maxAge: '1s' }
  subject.put('core/configmaps/default/a', { data: { a: '1' } })
  subject.put(LEASE, { spec: { holderIdentity: 'a', renewTime: '1' } })
  subject.put('core/nodes//a', buildNode('1'))
  assert.deepEqual([await subject.run(), await subject.run(), subject.reads], [true, false, 1])
  subject.put(LEASE, { spec: { holderIdentity: 'b', renewTime: '2' } })
  subject.put('core/nodes//a', buildNode('2'))
  subject.put('core/events/default/a', {})
  subject.put('coordination.k8s.io/leases/kube-system/apiserver-a', {})
  assert.deepEqual([await subject.run(), await subject.run(), subject.reads], [false, false, 2])
  const { location, revisionHash, contentHash } = subject.object.status.backup
  assert.deepEqual(subject.list(), [basename(location)])
  assert.deepEqual(
    [revisionHash, contentHash],
    ['f202652216239788fcba10432d11d2f6', 'd2d26a69fb735fce6e95e241c6dee06a'],
    'the stored form',
  )
})

test('runBackup stores a backup after each kind of change, and then none', async (t) => {
  const subject = createSubject(t)
  const { object, backup, put } = subject
  const encrypt = async () =>
    (backup.encryption = { recipients: [await identityToRecipient(await generateIdentity())] })
  const getLocation = () => object.status.backup.location
  const changes = {
    first: () => put('core/nodes//a', buildNode('1')),
    object: () => put('core/secrets/default/a', {}),
    lease: () => put(LEASE, {}),
    node: () => put('core/nodes//a', buildNode('1', 'False')),
    spec: () => (object.spec = { weight: 2 }),
    encryption: encrypt,
    key: encrypt,
    destination: () => (object.metadata.name = 'b'),
    'deleted file': () => rmSync(getLocation()),
    'unreported file': () =>
      writeFileSync(join(dirname(getLocation()), formatFileName(subject.now + 1, 'a', false)), ''),
    'status of an earlier release': () =>
      delete object.status.backup.revisionHash && delete object.status.backup.contentHash,
  }
  for (const [name, change] of Object.entries(changes)) {
    await change()
    assert.deepEqual([await subject.run(), await subject.run()], [true, false], name)
  }
})

test('runBackup applies maxAge while the cluster is unchanged', async (t) => {
  const subject = createSubject(t)
  subject.backup.retention = { maxAge: '2m' }
  await subject.run()
  subject.put('core/secrets/default/a', {})
  const counts = []
  for (let i = 0; i < 4; i++) counts.push(await subject.run().then(() => subject.list().length))
  assert.deepEqual(counts, [2, 2, 1, 1])
})
