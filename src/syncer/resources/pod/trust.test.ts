import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { projectTrust } from './trust.ts'

test('projectTrust keeps the path and the owner of the projected file', () => {
  const sources = [
    { clusterTrustBundle: { name: 'a', path: 'owned.pem', user: 1000 } },
    { clusterTrustBundle: { name: 'a', path: 'plain.pem' } },
  ]
  const spec: PodSpec = { containers: [], volumes: [{ name: 'trust', projected: { sources } }] }
  projectTrust(tenantPod(), spec, tenantView())
  assert.deepEqual(
    spec.volumes?.[0]?.projected?.sources?.map((source) => source.configMap?.items),
    [[{ key: 'ca.crt', path: 'owned.pem', user: 1000 }], [{ key: 'ca.crt', path: 'plain.pem' }]],
  )
})
