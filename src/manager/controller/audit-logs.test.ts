import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { removeExpiredAuditLogs } from './audit-logs.ts'

test('removeExpiredAuditLogs removes only the logs of deleted clusters, after 90 days', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-'))
  t.after(() => rmSync(dir, { recursive: true }))
  const now = Date.UTC(2030, 5)
  const write = (name: string, days: number) => {
    writeFileSync(join(dir, name), '')
    utimesSync(join(dir, name), now / 1000, now / 1000 - days * 86_400)
  }
  const stay = ['a.here-2030-01-01T00-00-00.000.log', 'a.here.log', 'a.late.log', 'notes.txt']
  write(stay[0]!, 150)
  write(stay[1]!, 100)
  write(stay[2]!, 80)
  write(stay[3]!, 900)
  for (const name of [
    'a.gone.log',
    'a.gone-2030-01-01T00-00-00.000.log',
    'a.gone-2030-01-01T00-00-00.000.log.log',
    'b.here.log',
  ])
    write(name, 100)
  await removeExpiredAuditLogs(dir, (namespace, name) => `${namespace}/${name}` === 'a/here', now)
  assert.deepEqual(readdirSync(dir).toSorted(), stay)
  await removeExpiredAuditLogs(join(dir, 'missing'), () => false, now)
})
