/** Scheduled backups to a volume, through a manager process and the command. s3-backups.test.ts has a bucket. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { basename, join } from 'node:path'
import { after, before, describe, it, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createVirtualCluster } from '../../src/index.ts'
import { formatFileName } from '../../src/manager/backup/storage/file-names.ts'
import { IDLE_MS } from '../../src/manager/memory/unloader.ts'
import { asAccount } from '../support/account.ts'
import { waitForBackup } from '../support/backups.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const { configmaps, secrets, virtualclusters } = resources
const inDefault = { namespace: 'default' }
const YEARLY = { schedule: '@yearly', storage: { type: 'volume' } }

describe('spec.backup', () => {
  const cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  let host: ManagedHost
  let manager
  let metricsPort: number
  let recipient: string
  const run = (words: string) => cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
  const startManager = async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    metricsPort = server.address().port
    await server[Symbol.asyncDispose]()
    const flags = `--data-dir ${host.path('data')} --backup-dir ${host.path('volume')} --metrics-port ${metricsPort}`
    manager = (await cli.start(`manager --kubeconfig ${host.path('kubeconfig')} ${flags}`)).child
  }
  const open = (kubeconfig: string) => cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
  const connect = async (name: string) =>
    open(atob((await host.client.get(secrets, `${name}-kubeconfig`, at)).data.kubeconfig))
  const patch = (name: string, body: object, more = {}, client = host.client) =>
    client.patch(virtualclusters, name, { type: 'merge', body }, { ...at, ...more })
  const getDirectory = (name: string) => join(host.path('volume'), 'tenantry', name)

  before(async () => {
    host = cleanup.use(await ManagedHost.start())
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    const identity = await generateIdentity()
    writeFileSync(host.path('key'), `# created by age-keygen\n${identity}\n`)
    writeFileSync(host.path('other-key'), await generateIdentity())
    recipient = await identityToRecipient(identity)
    await startManager()
    cleanup.defer(async () => void (await end(manager, 'SIGTERM')))
  })
  after(() => cleanup.disposeAsync())

  it('stores an encrypted backup, and reports it in the status and the metrics', async () => {
    await host.create('a')
    await host.phase('a', 'Running')
    await (await connect('a')).create(configmaps, { metadata: { name: 'precious' } }, inDefault)
    await patch('a', {
      spec: { backup: { ...YEARLY, retention: { count: 2 }, encryption: { recipients: [recipient] } } },
    })
    const { location, sizeBytes, lastSuccessTime } = (await waitForBackup(host.client, 'a')).backup
    assert.deepEqual(readdirSync(getDirectory('a')), [basename(location)])
    assert.deepEqual([statSync(location).size, statSync(location).mode & 0o777], [sizeBytes, 0o600])
    assert.match(readFileSync(location, 'latin1'), /^age-encryption\.org\/v1\n/)
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
    const [, seconds] = /^tenantry_backup_last_success_timestamp_seconds\{virtual_cluster="tenantry\/a"\} (.*)/m.exec(
      metrics,
    )
    assert.equal(Number(seconds) * 1000, Date.parse(lastSuccessTime))
  })

  it('takes a missed backup after a restart, leaves a paused cluster stopped, and deletes only its own old files', async () => {
    await patch('a', { spec: { paused: true } })
    const { metadata, status } = await host.phase('a', 'Paused')
    await end(manager, 'SIGTERM')
    const foreign = ['notes.txt', formatFileName(0, 'predecessor', false)]
    for (const name of [...foreign, formatFileName(1000, metadata.uid, true)])
      writeFileSync(join(getDirectory('a'), name), 'x')
    await patch('a', { status: { backup: { lastSuccessTime: '2001-01-01T00:00:00Z' } } }, { subresource: 'status' })
    await startManager()
    const { backup, phase } = await waitForBackup(host.client, 'a', { after: status.backup.location })
    assert.equal(phase, 'Paused')
    const kept = [...foreign, basename(status.backup.location), basename(backup.location)]
    assert.deepEqual(readdirSync(getDirectory('a')).sort(), kept.sort())
  })

  it('skips unchanged clusters of each kind after a restart, and restores a point in time', async () => {
    const specs = { packed: {}, dedicated: { engine: 'dedicated' }, paused: {} }
    const names = Object.keys(specs)
    const locations = {}
    /** Makes a backup due in a new manager, and returns the clusters that get a file. */
    async function backUpAgain() {
      await end(manager, 'SIGTERM')
      const lastSuccessTime = '2001-01-01T00:00:00Z'
      for (const name of names)
        await patch(name, { status: { backup: { lastSuccessTime } } }, { subresource: 'status' })
      await startManager()
      const stored = []
      for (const name of names) {
        await eventually(name, async () => (await host.get(name)).status.backup.lastSuccessTime !== lastSuccessTime)
        const { location } = (await waitForBackup(host.client, name)).backup
        if (location !== locations[name]) stored.push(name)
        locations[name] = location
      }
      return stored
    }
    for (const name of names) await host.create(name, { spec: specs[name] })
    for (const name of names) {
      await host.phase(name, 'Running')
      const tenant = await connect(name)
      await eventually('the first objects', () => tenant.get(resources.serviceaccounts, 'default', inDefault))
      await patch(name, { spec: { backup: YEARLY, paused: name === 'paused' } })
      await waitForBackup(host.client, name)
    }
    await host.phase('paused', 'Paused')
    await backUpAgain()
    assert.deepEqual(await backUpAgain(), [])
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
    const seconds = Date.parse((await host.get('packed')).status.backup.lastSuccessTime) / 1000
    const readMetric = (name) => Number(new RegExp(`_backup_${name}.*/packed"} (.*)`).exec(metrics)[1])
    assert.deepEqual([readMetric('last_success'), readMetric('failing')], [seconds, 0])

    const beforeChange = new Date().toISOString()
    await (await connect('packed')).create(configmaps, { metadata: { name: 'mistake' } }, inDefault)
    assert.deepEqual(await backUpAgain(), ['packed'])
    const restore = `restore ${getDirectory('packed')}`
    for (const words of [restore, `restore ${locations.packed}`])
      assert.match((await run(`${words} --at 1h`)).stderr, /there is no backup from .*\n.*The oldest one is from/)
    const { code, stderr } = await run(`${restore} --at ${beforeChange} --as earlier`)
    assert.equal(code, 0, stderr)
    assert.doesNotMatch(stderr, /warning: this backup/)
    await assert.rejects((await connect('earlier')).get(configmaps, 'mistake', inDefault), /not found/)

    const remove = async (all) => {
      for (const name of all) await host.client.delete(virtualclusters, name, at)
      await eventually('the deletion', async () => (await host.client.list(virtualclusters)).items.length === 1)
    }
    await remove([...names, 'earlier'])
    await host.create('packed')
    await host.phase('packed', 'Running')
    assert.match((await run(`${restore} --at 1s`)).stderr, /of an earlier virtual cluster named tenantry\/packed/)
    await remove(['packed'])
  })

  it('never saves a lost state, and restores the newest backup when the object and the data are gone', async () => {
    await end(manager, 'SIGTERM')
    rmSync(host.path('data'), { recursive: true })
    await patch('a', { status: { backup: { lastSuccessTime: '2001-01-01T00:00:00Z' } } }, { subresource: 'status' })
    const files = readdirSync(getDirectory('a'))
    // The Lease names the lost data directory.
    const { items } = await host.client.list(resources.leases, inDefault)
    for (const { metadata } of items) await host.client.delete(resources.leases, metadata.name, inDefault)
    await startManager()
    assert.match((await waitForBackup(host.client, 'a', { reason: 'Failed' })).message, /no current state to save/)
    assert.deepEqual(readdirSync(getDirectory('a')), files)
    await host.client.delete(virtualclusters, 'a', at)
    await eventually('the deletion', async () => (await host.client.list(virtualclusters)).items.length === 0)

    const restore = `restore ${getDirectory('a')}`
    rmSync(join(getDirectory('a'), formatFileName(0, 'predecessor', false)))
    const [withoutKey, wrongKey, listed, printed] = await Promise.all(
      [restore, `${restore} --identity ${host.path('other-key')}`, `${restore} --list`, `${restore} --print`].map(run),
    )
    assert.match(withoutKey.stderr, /the backup is encrypted[^]*--identity/)
    assert.match(wrongKey.stderr, /cannot decrypt the backup/)
    assert.equal(listed.stdout.match(/\.backup/g).length, 2)
    assert.equal(printed.stdout, readFileSync(/newest backup, (.*)/.exec(printed.stderr)[1], 'utf8'))
    const { code, stderr } = await run(`${restore} --identity ${host.path('key')}`)
    assert.equal(code, 0, stderr)
    await patch('a', { spec: { paused: false } })
    await host.phase('a', 'Running')
    await (await connect('a')).get(configmaps, 'precious', inDefault)
    await waitForBackup(host.client, 'a')
  })

  it('reports a missing Secret, a Secret of another namespace, and an address that the egress rules deny', async () => {
    let connections = 0
    await using server = createServer((socket) => void (connections++, socket.destroy())).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const endpoint = `https://127.0.0.1:${server.address().port}`
    const setSecret = (credentialsSecret) =>
      patch('a', { spec: { backup: { storage: { type: 's3', bucket: 'bucket', endpoint, credentialsSecret } } } })
    const stringData = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
    for (const where of [at, inDefault])
      await host.client.create(secrets, { metadata: { name: 's3' }, stringData }, where)
    for (const [secret, reason, message] of [
      [{ name: 'missing' }, 'Failed', /there is no Secret tenantry\/missing/],
      [{ name: 's3', ...inDefault }, 'Invalid', /only a class may name a Secret of another namespace/],
      [{ name: 's3', namespace: null }, 'Failed', /may not connect to this address/],
    ]) {
      await setSecret(secret)
      const { backup } = await waitForBackup(host.client, 'a', { reason, message })
      assert.ok(existsSync(backup.location))
    }
    assert.equal(connections, 0)
  })

  it('follows a class for a dedicated cluster, whose user cannot redirect the backups', async () => {
    const spec = { defaults: { backup: YEARLY } }
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'saved' }, spec })
    const metadata = { name: 'user' }
    const rules = [
      { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['create', 'patch'] },
      { apiGroups: [''], resources: ['secrets'], verbs: ['get'] },
    ]
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'user' }
    await host.client.create(resources.serviceaccounts, { metadata }, at)
    await host.client.create(resources.roles, { metadata, rules }, at)
    const subjects = [{ kind: 'ServiceAccount', name: 'user', ...at }]
    await host.client.create(resources.rolebindings, { metadata, roleRef, subjects }, at)
    const user = open(await asAccount(host.client, host.kubeconfig, at.namespace, 'user'))
    const object = { metadata: { name: 'b' }, spec: { className: 'saved', engine: 'dedicated', backup: YEARLY } }
    await eventually('the class is in the policy', () => user.create(virtualclusters, object, at))
    await patch('b', { spec: { backup: null } }, {}, user)
    const { backup } = await waitForBackup(host.client, 'b')
    assert.deepEqual(readdirSync(getDirectory('b')), [basename(backup.location)])
    for (const change of [
      { schedule: '' },
      { retention: { count: 1000 } },
      { encryption: { recipients: [recipient] } },
      { storage: { type: 's3', bucket: 'mine', endpoint: 'https://127.0.0.1:1', credentialsSecret: { name: 's3' } } },
    ])
      await assert.rejects(patch('b', { spec: { backup: change } }, { dryRun: true }, user), /backup: .*escalate/)
  })
})

test('a scheduled backup neither wakes a sleeping cluster nor loads one that has left memory', async () => {
  await using host = await ManagedHost.start()
  // The client checks certificates against the real time, so the jumps must not pass it.
  const clock = new JumpingClock(Date.now() - 365 * 86_400_000)
  await using running = await host.manager('state', { clock, leaseSeconds: 2_000_000 })
  for (const [name, spec, phase] of [
    ['unloaded', {}, 'Running'],
    ['sleeping', { sleep: { afterIdle: '5m' } }, 'Sleeping'],
  ] as const) {
    const { uid } = (await host.create(name, { spec: { ...spec, backup: { ...YEARLY, schedule: '@hourly' } } }))
      .metadata
    await host.phase(name, 'Running')
    await running.manager.controlPlane(uid).admin.create(configmaps, { metadata: { name: 'precious' } }, inDefault)
    // The store can scan a keyspace only while it is not in memory.
    const isAway = async () =>
      (await host.get(name)).status.phase === phase &&
      (await running.runtime.store.scan(`virtual/${uid}`)) !== undefined
    await eventually(`${name} has left memory`, async () => (await isAway()) || (clock.jump(IDLE_MS), false))
    const since = clock.now()
    clock.jump(3_600_000)
    const backup = await eventually('the next backup', async () => {
      const { backup } = await waitForBackup(host.client, name)
      return Date.parse(backup.lastSuccessTime) > since + 3_500_000 && backup
    })
    assert.match(gunzipSync(readFileSync(backup.location)).toString(), /configmaps\/default\/precious/)
    assert.ok(await isAway(), name)
    clock.jump(3_600_000)
    const next = await eventually('a skipped backup', async () => {
      const { backup: now } = await waitForBackup(host.client, name)
      return Date.parse(now.lastSuccessTime) > since + 7_100_000 && now
    })
    assert.equal(next.location, backup.location, name)
  }
})

test('createVirtualCluster accepts spec.backup, and the embedded host keeps the files in its data directory', async () => {
  await using cluster = await createVirtualCluster({ name: 'library', backup: YEARLY })
  const { backup } = await waitForBackup(cluster.host.client, 'library')
  assert.match(backup.location, /\/backups\/tenantry\/library\//)
  assert.equal(statSync(backup.location).size, backup.sizeBytes)
})
