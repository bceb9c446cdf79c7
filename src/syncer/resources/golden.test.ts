/**
 * Golden cases in testdata/*.txt: a tenant object and its host translation. TENANTRY_UPDATE=1 rewrites the expected
 * output.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { dump, load } from 'js-yaml'
import type { KubeObject } from '../../machinery/object.ts'
import type { Descriptor } from '../types.ts'
import { tenantView, type ViewOptions } from '../fixture.ts'
import { applyMetadata } from '../translate/last-applied.ts'
import { descriptors, type SyncedKind } from './registry.ts'

const folder = join(import.meta.dirname, 'testdata')
const update = process.env['TENANTRY_UPDATE'] === '1'

/** `# title`, an optional line of options, the tenant object, and the host object. */
const CASE = /^(# .*\n(?:options: .*\n)?)-- tenant --\n([\s\S]*?)-- host --\n([\s\S]*)$/

for (const file of readdirSync(folder)) {
  const path = join(folder, file)
  const text = readFileSync(path, 'utf8')
  const cases = text.split(/^(?=# )/m)
  const fresh: string[] = []
  for (const one of cases) {
    const [, head, input, golden] = CASE.exec(one) ?? assert.fail(`${file}: not a case: ${one.slice(0, 60)}`)
    const translation = translate(head!, input!)
    fresh.push(`${head!}-- tenant --\n${input!}-- host --\n${translation}\n`)
    test(`${file}: ${head!.slice(2, head!.indexOf('\n'))}`, () => {
      if (!update) assert.equal(translation, golden!.trimEnd() + '\n')
    })
  }
  if (update) writeFileSync(path, fresh.join('').trimEnd() + '\n')
}

function translate(head: string, input: string): string {
  const line = /^options: (.*)$/m.exec(head)?.[1]
  const view = tenantView((line === undefined ? {} : load(line)) as ViewOptions)
  const object = load(input) as KubeObject
  const before = JSON.stringify(object)
  const descriptor: Descriptor = descriptors[object.kind as SyncedKind]
  const translation = descriptor.toHost(object, view)
  assert.equal(JSON.stringify(object), before, 'a translation changes nothing in the tenant’s object')
  if ('rejected' in translation) return `rejected: ${translation.rejected}\n`
  if ('absent' in translation) return `absent: ${translation.absent}\n`
  const { object: host, droppedKeys: missed } = applyMetadata(
    descriptor,
    translation.object,
    object,
    view,
    translation.annotations,
  )
  for (const note of ['applied', 'parts']) host.metadata.annotations![`tenantry.dev/${note}`] = '(hash)'
  const warnings = [...(translation.warnings ?? []), ...missed.map((key) => `annotation ${key}`)].map(
    (one) => `warning: ${one}\n`,
  )
  return warnings.join('') + dump(JSON.parse(JSON.stringify(host)), { lineWidth: 160, noRefs: true, sortKeys: true })
}
