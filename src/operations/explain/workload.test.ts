import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findWorkload } from './workload.ts'

test('findWorkload accepts the names of kubectl, including the one that "-o name" prints', () => {
  for (const word of ['Deployment', 'deploy', 'deployments.apps', 'deployment.apps'])
    assert.equal(findWorkload(word)?.kind, 'Deployment', word)
})
