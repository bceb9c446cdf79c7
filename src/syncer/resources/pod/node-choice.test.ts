import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
import { translateTenantNodeLabels } from './node-choice.ts'

const { labelledNodes } = tenantView({ labelled: { disk: 'ssd', size: '5' } })
const hostname = (operator: string, ...values: string[]) => ({ key: 'kubernetes.io/hostname', operator, values })
const required = (...nodeSelectorTerms: object[]) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
})

function translated(spec: object) {
  const out = structuredClone(spec) as Parameters<typeof translateTenantNodeLabels>[0]
  const warnings = translateTenantNodeLabels(out, labelledNodes)
  return { out, warnings }
}

test('a node selector on tenant labels becomes node affinity, and host labels stay', () => {
  assert.deepEqual(translated({ nodeSelector: { disk: 'ssd', pool: 'a' } }).out, {
    nodeSelector: { pool: 'a' },
    ...required({ matchExpressions: [hostname('In', 'node-1')] }),
  })
  assert.deepEqual(translated({ nodeSelector: { disk: 'hdd' } }).out, {
    nodeSelector: {},
    ...required({ matchExpressions: [hostname('In', 'NONE')] }),
  })
})

test('affinity terms on tenant labels select nodes by hostname, and an empty term stays empty', () => {
  const expression = (key: string, operator: string, ...values: string[]) => ({ key, operator, values })
  const expressions = [
    [expression('disk', 'In', 'ssd'), hostname('In', 'node-1')],
    [expression('disk', 'Exists'), hostname('In', 'node-1')],
    [expression('size', 'Gt', '4'), hostname('In', 'node-1')],
    [expression('disk', 'NotIn', 'ssd'), hostname('NotIn', 'node-1')],
    [expression('disk', 'DoesNotExist'), hostname('NotIn', 'node-1')],
    [expression('disk', 'NotIn', 'hdd'), hostname('NotIn', 'NONE')],
    [expression('zone', 'In', 'a'), expression('zone', 'In', 'a')],
  ]
  const { out } = translated(required({ matchExpressions: expressions.map(([from]) => from) }, {}))
  assert.deepEqual(out, required({ matchExpressions: expressions.map(([, to]) => to) }, {}))
  assert.deepEqual(translated({ nodeSelector: { disk: 'ssd' }, ...required({}) }).out, {
    nodeSelector: {},
    ...required({}),
  })
})

test('a topology key that is a tenant label causes a warning', () => {
  const { warnings } = translated({ topologySpreadConstraints: [{ topologyKey: 'disk' }, { topologyKey: 'zone' }] })
  assert.match(warnings.join(), /^the topology key disk is a node label that exists only in the virtual cluster/)
})
