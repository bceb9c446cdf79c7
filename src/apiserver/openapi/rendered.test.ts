import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeTable } from '../../machinery/types/index.ts'
import { MAX_RESPONSE_BYTES } from '../response-size.ts'
import { DocumentV2, renderV3 } from './rendered.ts'

const MIB = 1 << 20

const buildResource = (n, bytes) => ({
  info: { ...typeTable.resources[0], group: 'example.com', resource: `notes${n}`, kind: `Note${n}` },
  custom: { fingerprint: String(n), schema: { type: 'object', description: 'a'.repeat(bytes) } },
})
const renderAll = (resources) =>
  [renderV3(resources), new DocumentV2(resources)].flatMap((document) => [document.body(), document.protobuf()])

test('an OpenAPI document of many large CRDs is streamed past the bound on computed responses', () => {
  for (const pieces of renderAll(Array.from({ length: 17 }, (_, n) => buildResource(n, MIB)))) {
    const lengths = Array.from(pieces, ({ length }) => length)
    assert.ok(lengths.reduce((a, b) => a + b) > MAX_RESPONSE_BYTES)
    assert.ok(Math.max(...lengths) < 2 * MIB)
  }
})

test('an OpenAPI document fails with the name of a CRD whose schema exceeds the bound', () => {
  for (const pieces of renderAll([buildResource(1, MAX_RESPONSE_BYTES)]))
    assert.throws(() => [...pieces], /limit of 16 MiB; .* notes1\.example\.com/)
})
