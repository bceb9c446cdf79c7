/** Writes the Helm chart in charts/tenantry from src/install; test/install/chart.test.ts compares them. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readOwnVersion } from '../src/operations/version.ts'
import { chartFiles } from './chart/files.ts'

const chart = join(import.meta.dirname, '../charts/tenantry')
rmSync(chart, { recursive: true, force: true })
for (const [path, text] of Object.entries(chartFiles(readOwnVersion()))) {
  mkdirSync(dirname(join(chart, path)), { recursive: true })
  writeFileSync(join(chart, path), text)
}
