import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createUnknownFieldsError, findUnknownFields } from './unknown-fields.ts'

test('findUnknownFields descends into lists and accepts the keys of maps and free-form objects', () => {
  const isolation = { quota: { pods: '1' }, tolerations: [{ any: 1 }], limits: [{ type: 'Pod', mxa: {} }] }
  assert.deepEqual(findUnknownFields({ weight: 1, constructor: 1, isolation }), [
    'spec.constructor',
    'spec.isolation.limits[0].mxa',
  ])
})

test('createUnknownFieldsError suggests the field that was meant', () => {
  for (const [path, suggestion] of [
    ['spec.wieght', ' (did you mean weight?)'],
    ['spec.isolation.profil', ' (did you mean isolation.profile?)'],
    ['spec.isolation.limits[0].mxa', ' (did you mean isolation.limits[0].max?)'],
    ['spec.podSecurity', ' (did you mean isolation.podSecurity?)'],
    ['spec.isolation.nodeSelector.example.com/pool', ' (did you mean isolation.nodeSelector.example\\.com/pool?)'],
    ['spec.spec', ' (leave out the leading "spec")'],
    ['spec.weight', " (the host's VirtualCluster CRD is older than this command)"],
    ['spec.telemetry', ''],
  ] as const)
    assert.equal(
      createUnknownFieldsError('a', [path]).message,
      `cannot create virtual cluster "a": unknown field "${path}"${suggestion}`,
    )
})
