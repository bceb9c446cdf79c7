/** Scheduled backups on PostgreSQL with several replicas. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { waitForBackup } from '../support/backups.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'

test(
  'one replica takes each backup, and the next holder only after a change',
  { skip: skipWithoutPostgres() },
  async () => {
    using volume = mkdtempDisposableSync(join(tmpdir(), 'tenantry-backups-'))
    await using server = await PostgresServer.start()
    await using set = await ReplicaSet.create(server, `--lease-duration 60 --backup-dir ${volume.path}`)
    const { host } = set
    const [holder, second] = await Promise.all([set.start(2), set.start(3)])
    await set.balanced(2)
    const backup = { schedule: '@yearly', storage: { type: 'volume' } }
    const first = new Map()
    for (const engine of ['packed', 'dedicated']) {
      const name = await set.findName('127.0.0.2', engine)
      await host.create(name, { spec: { engine, backup } })
      first.set(name, (await waitForBackup(host.client, name)).backup.location)
    }
    const paused = await set.findName('127.0.0.2', 'paused')
    const edit = (body, more = {}) =>
      host.client.patch(resources.virtualclusters, paused, { type: 'merge', body }, { ...at, ...more })
    await host.create(paused)
    await host.phase(paused, 'Running')
    await edit({ spec: { paused: true } })
    await host.phase(paused, 'Paused')
    await edit({ spec: { backup } })
    const only = (await waitForBackup(host.client, paused)).backup.location
    await end(holder.child, 'SIGTERM')
    for (const [name, after] of first) {
      // A backup becomes overdue, which the change of the schedule makes the new holder notice.
      const body = { status: { backup: { lastSuccessTime: '2001-01-01T00:00:00Z' } } }
      await host.client.patch(
        resources.virtualclusters,
        name,
        { type: 'merge', body },
        { ...at, subresource: 'status' },
      )
      const spec = { backup: { schedule: '@annually' } }
      await host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec } }, at)
      const { location } = (await waitForBackup(host.client, name, { after })).backup
      assert.deepEqual(readdirSync(dirname(location)).sort(), [basename(after), basename(location)])
    }
    // Without a replica, nothing corrects the time, so the next holder finds a backup due.
    await end(second.child, 'SIGTERM')
    const lastSuccessTime = '2001-01-01T00:00:00Z'
    await edit({ status: { backup: { lastSuccessTime } } }, { subresource: 'status' })
    await set.start(4)
    await eventually(
      'the check',
      async () => (await host.get(paused)).status.backup.lastSuccessTime !== lastSuccessTime,
    )
    assert.deepEqual(readdirSync(dirname(only)), [basename(only)])
  },
)
