/**
 * Writes src/machinery/types/generated from the Go modules that tools/generate pins, without the fields and resources
 * that have no decision in test/parity/upstream.yaml. Needs Go; the output is committed, so only a change of the pinned
 * version or of those decisions requires a run.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { buildAll } from './generate/build.ts'
import { findModules } from './generate/modules.ts'
import { createApiFilter, readDecisions } from './upstream/decisions.ts'

const OUTPUT = new URL('../src/machinery/types/generated/', import.meta.url)

mkdirSync(OUTPUT, { recursive: true })
for (const [file, text] of buildAll(findModules(), createApiFilter(readDecisions()))) {
  const path = fileURLToPath(new URL(file, OUTPUT))
  writeFileSync(path, text)
  console.log(`${path}: ${text.length} characters`)
}
