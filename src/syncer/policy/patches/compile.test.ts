import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkTenantRules } from '../tenant-rules.ts'
import { checkPatches } from './compile.ts'
import { EVERY, parsePath } from './path.ts'

const IMAGE = { kind: 'Pod', path: 'spec.containers[*].image' }
const WIDGETS = { 'widgets.example.com': { kind: 'Widget', version: 'v1' } }

test('parsePath reads fields, wildcards, indexes and quoted keys', () => {
  assert.deepEqual(parsePath('spec.containers[*].args[1]'), ['spec', 'containers', EVERY, 'args', 1])
  for (const path of ['metadata.annotations["a.io/b"]', "metadata.annotations['a.io/b']"])
    assert.deepEqual(parsePath(path), ['metadata', 'annotations', 'a.io/b'])
  assert.deepEqual(parsePath('.data.*'), ['data', EVERY])
})

test('checkPatches accepts common expressions for built-in kinds and custom resources', () => {
  const patches = [
    { ...IMAGE, expression: "'mirror.example/' + value", reverseExpression: "value.replace('mirror.example/', '')" },
    { ...IMAGE, expression: "value.split('/').map(part, part.lowerAscii()).join('/')" },
    { ...IMAGE, expression: "value.matches('^[a-z]+$') ? value + ':stable' : value" },
    { kind: 'Pod', path: 'spec.tolerations', expression: "(valueExists ? value : []) + [{'key': 'team'}]" },
    { kind: 'Pod', path: 'spec.hostname', expression: 'null' },
    { kind: 'Pod', path: 'spec.hostname', expression: "value == 'a' ? optional.none() : optional.of(value)" },
    { kind: 'Widget', path: 'spec.parts', expression: 'value.map(p, p.names.filter(n, n != cluster.name))' },
    { kind: 'Widget', apiGroup: 'example.com', path: 'status.url', reverseExpression: 'value + object.namespace' },
  ]
  assert.doesNotThrow(() => checkPatches(patches, WIDGETS))
})

for (const [what, patch, message] of [
  ['a missing expression', IMAGE, /^patches\[0\] needs an expression/],
  ['an unknown field', { ...IMAGE, reference: 'x' }, /^patches\[0\] has an unknown field reference/],
  [
    'a kind that is not synced',
    { kind: 'Deployment', path: 'spec.paused', expression: 'true' },
    /\.kind is Deployment, which is not synced/,
  ],
  [
    'a wrong group',
    { ...IMAGE, apiGroup: 'apps', expression: 'value' },
    /Pod of the group "apps", which is not synced/,
  ],
  ['a malformed path', { ...IMAGE, path: 'spec.containers[', expression: 'value' }, /\.path .* cannot be read at "\["/],
  ['a misspelt field', { ...IMAGE, path: 'spec.container[*].image', expression: 'value' }, /spec has no container$/],
  [
    'a list without an index',
    { ...IMAGE, path: 'spec.containers.image', expression: 'value' },
    /needs \[\*\] or an index/,
  ],
  ['the name', { kind: 'Widget', path: 'metadata.name', expression: 'value' }, /identity of the object/],
  ['the whole metadata', { kind: 'Pod', path: 'metadata', expression: 'value' }, /identity of the object/],
  ['the whole object', { kind: 'Widget', path: '[*]', expression: 'value' }, /must start with a field/],
  [
    'a key of the syncer',
    { kind: 'Pod', path: 'metadata.labels["tenantry.dev/cluster-uid"]', expression: "'x'" },
    /reserved for the syncer/,
  ],
  [
    'a field that the host assigns',
    { kind: 'Service', path: 'spec.ports[0].nodePort', expression: 'value + 1' },
    /cannot be patched/,
  ],
  [
    'an expression for the status',
    { kind: 'Pod', path: 'status.hostIP', expression: 'value' },
    /use reverseExpression/,
  ],
  [
    'a reverseExpression without an effect',
    { ...IMAGE, reverseExpression: 'value' },
    /applies to the status or to one named annotation/,
  ],
  ['JavaScript', { ...IMAGE, expression: '`mirror/${value}`' }, /\.expression is not valid CEL/],
  [
    'an unknown variable',
    { ...IMAGE, expression: 'value', reverseExpression: 'cluster.uid' },
    /\.reverseExpression is not valid CEL/,
  ],
  [
    'a result of another type',
    { ...IMAGE, expression: 'size(value)' },
    /returns int, but the field has the type string/,
  ],
  [
    'three nested loops',
    { kind: 'Widget', path: 'spec.a', expression: 'value.map(a, value.map(b, value.map(c, a)))' },
    /estimated cost above/,
  ],
] as const)
  test(`checkPatches rejects ${what}`, () => {
    assert.throws(() => checkPatches([patch], WIDGETS), { name: 'TypeError', message })
  })

test('checkTenantRules checks patches and mirrors, and names the field', () => {
  assert.throws(() => checkTenantRules({ patches: [{ ...IMAGE, expression: '1 +' }] }), {
    message: /^spec\.rules\.patches\[0\]\.expression is not valid CEL/,
  })
  assert.throws(() => checkTenantRules({ patches: {} }), { message: /^spec\.rules\.patches must be a list/ })
  assert.throws(() => checkTenantRules({ imageMirrors: [] }), { message: /^spec\.rules\.imageMirrors must map/ })
})
