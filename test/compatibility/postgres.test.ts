/** A manager opens a PostgreSQL database that an earlier release wrote. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'
import { closedPort } from '../support/processes.ts'
import { ReplicaSet } from '../support/replicas.ts'

const ENCRYPTION_KEY = Buffer.alloc(32, 1).toString('base64')

test('a replica serves the virtual clusters in a database of schema 2', { skip: skipWithoutPostgres() }, async () => {
  await using server = await PostgresServer.start()
  await using set = await ReplicaSet.create(server)
  // The new replica calls the killed one, whose recorded port may belong to any process now.
  using closed = await closedPort()
  const dump = readFileSync(join(import.meta.dirname, 'postgres-schema-2.sql'), 'utf8')
  await query(set.url, dump.replace(/"host":"127\.0\.0\.2","port":\d+/, `"host":"127.0.0.1","port":${closed.port}`))
  await set.start(3, undefined, { TENANTRY_ENCRYPTION_KEYS: ENCRYPTION_KEY })
  for (const engine of ['packed', 'dedicated']) {
    await set.host.create(engine, { spec: { engine } })
    await set.host.phase(engine, 'Running')
    const tenant = await set.connect(engine, '127.0.0.3')
    const { data } = await tenant.get(resources.secrets, 'note', { namespace: 'default' })
    assert.equal(Buffer.from(data.engine, 'base64').toString(), engine)
  }
})
