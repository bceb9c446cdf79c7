import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { exceedsSize, measureJson } from './decoded-size.ts'
import { decodeUserFile } from './user-file.ts'
import { decodeYaml } from './yaml/read.ts'

const TOO_LARGE = { code: 413, message: /decoded size of .* exceeds the limit of 8 MiB/ }
const withAliases = (text: string, count: number) => `a: &a ${text}\nb: [${'*a,'.repeat(count)}]\n`

test('measureJson and exceedsSize give a value the same size', () => {
  const property = fc.property(fc.jsonValue({ stringUnit: fc.constantFrom(...'a"\\\n\0é{,'.split('')) }), (value) => {
    const bytes = measureJson(Buffer.from(JSON.stringify(value, null, 1)))
    return !exceedsSize(value, bytes) && exceedsSize(value, bytes - 1)
  })
  fc.assert(property, { seed: Number(process.env['TENANTRY_SEED'] ?? 1) })
})

test('decodeUserFile counts aliases in bytes, across documents', () => {
  const document = withAliases('x'.repeat(100_000), 50)
  assert.equal(decodeUserFile(document).length, 1)
  assert.throws(() => decodeUserFile(`${document}---\n${document}`), TOO_LARGE)
})

test('decodeUserFile reads a long file that does not expand', () => {
  assert.equal(decodeUserFile(JSON.stringify({ text: 'x'.repeat(9 << 20) })).length, 1)
})

test('decodeYaml counts escapes, tag prefixes and the depth that aliases add', () => {
  assert.throws(() => decodeYaml(withAliases(`"${'\\0'.repeat(20_000)}"`, 80)), TOO_LARGE)
  assert.throws(() => decodeYaml(`%TAG !e! ${'x'.repeat(50_000)}\n---\n[${'!e!a b,'.repeat(200)}]`), TOO_LARGE)
  const nest = (text: string) => `${'['.repeat(400)}${text}${']'.repeat(400)}`
  assert.throws(() => decodeYaml(`a: &a ${nest('')}\nb: ${nest('*a')}`), /exceeded max depth/)
})
