/** Replicas share the record of their settings. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { freePort } from '../support/processes.ts'
import { ReplicaSet } from '../support/replicas.ts'

test(
  'a rollout of weaker settings has one event, and each new replica has the metric',
  { skip: skipWithoutPostgres() },
  async () => {
    await using database = await PostgresServer.start()
    await using replicas = await ReplicaSet.create(database, '--isolation dedicated')
    await replicas.start(1)
    for (const n of [2, 3]) {
      const port = await freePort()
      replicas.flags = `--metrics-port ${port}`
      await replicas.start(n)
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
      assert.match(metrics, /^tenantry_settings_weakened_timestamp_seconds [1-9]/m)
    }
    const { items } = await replicas.host.client.list(resources.events, { fieldSelector: 'reason=SettingsWeakened' })
    assert.deepEqual(
      items.map(({ count }) => count),
      [1],
    )
    assert.match(items[0]!['message'], /isolation\.networkPolicy/)
  },
)
