import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeTable } from '../types/index.ts'
import { partsV2 } from './index.ts'

interface DescribedSchema {
  readonly description?: string
  readonly properties?: Readonly<Record<string, { readonly description?: string }>>
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[]
}

test('kubectl explain describes every served kind and field', () => {
  const { schemas } = partsV2(
    typeTable,
    typeTable.resources.map((info) => ({ info })),
  )
  const silent: string[] = []
  for (const [type, schema] of Object.entries(schemas as Record<string, DescribedSchema>)) {
    const kinds = schema['x-kubernetes-group-version-kind'] ?? []
    if (schema.description === undefined && kinds.some(({ kind }) => !kind.endsWith('List'))) silent.push(type)
    for (const [field, { description }] of Object.entries(schema.properties ?? {}))
      if (description === undefined) silent.push(`${type} ${field}`)
  }
  assert.deepEqual(silent, [])
})
