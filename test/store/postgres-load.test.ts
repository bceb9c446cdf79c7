/** The database's work for loading a keyspace grows only with that keyspace. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { PostgresBackend } from '../../src/store/postgres.ts'
import * as statements from '../../src/store/postgres/statements.ts'
import { PostgresServer, query, skipWithoutPostgres } from '../support/postgres.ts'

interface Plan {
  'Relation Name'?: string
  'Actual Rows': number
  'Rows Removed by Filter'?: number
  Plans?: Plan[]
}

const countEntries = (plan: Plan): number =>
  plan['Relation Name'] === 'entries'
    ? plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)
    : (plan.Plans ?? []).reduce((sum, one) => sum + countEntries(one), 0)

test('no statement excludes rows from a window, for which PostgreSQL starts the sum again at each row', () => {
  for (const [name, text] of Object.entries(statements)) assert.doesNotMatch(String(text), /\bEXCLUDE\b/, name)
})

suite('READ_PAGE, with one large keyspace among small ones', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  let url: string
  before(async () => {
    server = await PostgresServer.start()
    url = await server.createDatabase()
    await (await PostgresBackend.open({ url })).close()
    await query(
      url,
      `INSERT INTO tenantry.ranges (id, seed, created_at, holder, revision)
       SELECT 'r' || i, '', 0, 'me', 1 FROM generate_series(1, 300) i`,
    )
    await query(
      url,
      `INSERT INTO tenantry.entries (range, hash, key, value, revision, created)
       SELECT number, sha256(i::text::bytea), i::text::bytea, repeat('x', 700)::bytea, 1, 1
       FROM tenantry.ranges, generate_series(1, CASE id WHEN 'r7' THEN 30000 ELSE 50 END) i`,
    )
  })
  after(() => server[Symbol.asyncDispose]())

  async function countRead(id: string): Promise<number> {
    const values = [`'${id}'`, "'me'", '1', "''::bytea"]
    const text = statements.READ_PAGE.replaceAll(/\$(\d)/g, (_, n: string) => values[Number(n) - 1]!)
    const [row] = await query(url, `EXPLAIN (ANALYZE, FORMAT JSON) ${text}`)
    return countEntries((row!['QUERY PLAN'] as [{ Plan: Plan }])[0].Plan)
  }

  for (const hasStatistics of [false, true])
    test(`reads only the rows of its page, ${hasStatistics ? 'with' : 'without'} statistics`, async () => {
      if (hasStatistics) await query(url, 'ANALYZE tenantry.entries, tenantry.ranges')
      assert.deepEqual([await countRead('r7'), await countRead('r6')], [statements.PAGE_ROWS, 50])
    })
})
