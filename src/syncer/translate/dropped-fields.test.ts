import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findDroppedFields } from './dropped-fields.ts'

test('findDroppedFields reports exactly the fields that the host dropped', () => {
  const requested = {
    hostUsers: false,
    resources: { limits: { cpu: '1' } },
    nodeSelector: {},
    tolerations: [{ key: 'a', value: 'x' }],
    containers: [{ name: 'main', image: 'i', lifecycle: { stopSignal: 'SIGUSR1' }, env: [] }],
  }
  const got = {
    tolerations: [{ key: 'of-the-host' }, { key: 'a', value: 'x' }],
    containers: [{ name: 'sidecar' }, { name: 'main', image: 'mirror/i', lifecycle: {} }],
  }
  assert.deepEqual(findDroppedFields(requested, got, 'spec'), [
    'spec.hostUsers',
    'spec.resources',
    'spec.containers[main].lifecycle.stopSignal',
  ])
  assert.deepEqual(findDroppedFields(requested, structuredClone(requested), 'spec'), [])
})
