/** charts/tenantry matches the output of scripts/chart.ts. test/clients/chart.test.ts checks it with Helm. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { chartFiles } from '../../scripts/chart/files.ts'
import { readOwnVersion } from '../../src/operations/version.ts'

const chart = join(import.meta.dirname, '../../charts/tenantry')

test('the chart is current', () => {
  const generated = chartFiles(readOwnVersion())
  const there = Object.fromEntries(
    globSync('**/*.*', { cwd: chart }).map((file) => [file, readFileSync(join(chart, file), 'utf8')]),
  )
  assert.deepEqual(there, generated, 'run: node scripts/chart.ts')
})
