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

const container = { name: 'c', image: 'web:1', resources: { requests: { cpu: '2m' } } }
const POD_CHANGES = {
  'a resize': { containers: [{ ...container, resources: { requests: { cpu: '1m' } } }] },
  'a new image': { containers: [{ ...container, image: 'web:2' }] },
  'an ephemeral container': { ephemeralContainers: [{ name: 'debug', image: 'sh' }] },
}

const patches = [{ kind: 'Pod', path: 'spec.containers[*].image', expression: "'mirror/' + value" }]
const POD_VIEWS = { 'a pod': view, 'a patched pod': tenantView({ rules: { patches } }) }

for (const [subject, view] of Object.entries(POD_VIEWS))
  for (const [what, change] of Object.entries(POD_CHANGES))
    test(`${subject} reports ${what} as observed only once the host pod has it`, () => {
      const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 1 }
      const before = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [container] } }
      const after = { ...before, metadata: { ...metadata, generation: 2 }, spec: { ...before.spec, ...change } }
      const old = translateToHost(view, 'Pod', before).object!
      const readObserved = (host: KubeObject, status: object): number => {
        const running = { phase: 'Running', observedGeneration: 5 }
        const observed = { ...host, metadata: { ...host.metadata, generation: 5 }, status: running }
        return kindsOf(view.rules).of('Pod').toTenant!({ ...after, status }, observed, view).status.observedGeneration
      }
      for (const status of [{}, { observedGeneration: 1 }]) {
        assert.equal(readObserved(old, status), 1)
        assert.equal(readObserved(translateToHost(view, 'Pod', after, old).object!, status), 2)
      }
    })
