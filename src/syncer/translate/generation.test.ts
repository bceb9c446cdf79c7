import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { translateToHost } from '../resources/translation.ts'
import { tenantView } from '../fixture.ts'
import { kindsOf, type SyncedKind } from '../resources/registry.ts'

const customResources = { 'badges.example.com': { kind: 'Badge', version: 'v1' } }
const kind = 'badges.example.com' as SyncedKind
const view = tenantView({ rules: { customResources } })
const badge = (generation: number, colour: string): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Badge',
  metadata: { name: 'door', namespace: 'shop', uid: 'u', resourceVersion: '1', generation },
  spec: { colour },
})

/** The status that `object` gets while the host has the blue badge at generation 2. */
function statusOf(object: KubeObject, status: object): unknown {
  const blue = translateToHost(view, kind, badge(7, 'blue')).object!
  const host = { ...blue, metadata: { ...blue.metadata, generation: 2 }, status }
  return kindsOf(view.rules).of(kind).toTenant!(object, host, view).status
}

test("a custom resource reports the tenant's generation at any depth", () => {
  const withGenerations = (current: number, older: number) => ({
    observedGeneration: current,
    conditions: [{ observedGeneration: current }, { observedGeneration: older }],
    parents: [{ nested: { conditions: [{ observedGeneration: String(current) }] } }],
    untouched: [{ observedGeneration: -1 }, { observedGeneration: 'a-hash' }, { replicas: 2 }],
  })
  assert.deepEqual(statusOf(badge(7, 'blue'), withGenerations(2, 1)), withGenerations(7, 6))
})

test('a custom resource is not reported as observed while the host lacks its newest change', () => {
  assert.deepEqual(statusOf(badge(8, 'green'), { observedGeneration: 2 }), { observedGeneration: 7 })
})
