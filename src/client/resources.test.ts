import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeTable } from '../machinery/types/index.ts'
import type { Resource } from './contract.ts'
import { resources } from './resources.ts'

test('resources has every built-in resource, as the type table describes it', () => {
  const byName: Record<string, Resource> = resources
  for (const { resource: plural } of typeTable.resources) {
    const entry = byName[plural]
    assert.ok(entry, `resources.${plural} is missing`)
    const { group, version, resource, kind, namespaced } = typeTable.resource(entry.group, entry.version, plural)!
    assert.deepEqual(entry, { group, version, resource, kind, namespaced })
  }
})
