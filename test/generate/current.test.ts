/** Checks that the committed type table matches what `npm run generate` produces from the pinned Go modules. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { buildAll } from '../../scripts/generate/build.ts'
import { createApiFilter, readDecisions } from '../../scripts/upstream/decisions.ts'
import { findModulesOrSkip } from '../support/go-modules.ts'

const OUTPUT = new URL('../../src/machinery/types/generated/', import.meta.url)

test('the generated type table and kinds are current', (t) => {
  const modules = findModulesOrSkip(t)
  if (modules === undefined) return
  for (const [file, text] of buildAll(modules, createApiFilter(readDecisions()))) {
    assert.ok(readFileSync(new URL(file, OUTPUT), 'utf8') === text, `${file} is old: run npm run generate`)
  }
})

test('the generator omits a field, a subresource and a resource that have no decision', (t) => {
  const modules = findModulesOrSkip(t)
  if (modules === undefined) return
  const decisions = readDecisions()
  const { fields, resources } = decisions
  fields.served['core.v1.PodSpec'] = fields.served['core.v1.PodSpec'].replace(' hostPID', '')
  resources.served['v1'] = resources.served['v1'].replace(' pods/resize', '').replace(' limitranges', '')
  const files = buildAll(modules, createApiFilter(decisions))
  for (const [file, text] of files) assert.ok(text.includes('hostIPC') && !text.includes('hostPID'), file)
  const table = files.get('table.ts')
  assert.ok(table.includes('"name":"eviction"') && !table.includes('"name":"resize"'))
  assert.ok(table.includes('"resource":"pods"') && !table.includes('"resource":"limitranges"'))
})
