import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hostsOf } from '../resources/publishing/host-names.ts'
import { decodeRecord, encodeRecord } from './ingress-hosts-record.ts'

/** As hosts store it. Every later release must read this. */
const STORED = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: {
    name: 'tenantry-host-names-t-u',
    namespace: 'team',
    labels: {
      'tenantry.dev/managed-by': 'tenantry',
      'tenantry.dev/cluster-uid': 't',
      'tenantry.dev/reserves-host-names': 'true',
    },
  },
  data: {
    object:
      '{"kind":"Ingress","metadata":{"namespace":"shop","name":"web","uid":"u"},"spec":{"ingressClassName":"web","rules":[{"host":"shop.test"}]}}',
    hostUid: 'h',
  },
}

test('decodeRecord reads the stored format, and encodeRecord writes it', () => {
  const record = decodeRecord(STORED)!
  assert.deepEqual([record.tenant, record.hostUid, hostsOf(record.object)], ['t', 'h', ['shop.test']])
  assert.deepEqual(encodeRecord(record, 'team'), STORED)
})

test('decodeRecord ignores other ConfigMaps and damaged records', () => {
  assert.equal(decodeRecord({ ...STORED, metadata: { name: STORED.metadata.name } }), undefined)
  for (const object of ['', 'null', '{"metadata":{}}'])
    assert.equal(decodeRecord({ ...STORED, data: { object } }), undefined)
})
