import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dns } from './dns.ts'

function readEnv(server: string): unknown {
  const facts = { server, version: 'v1.37.1', services: '10.96.0.0/16', pods: '10.244.0.0/16', dns: undefined }
  return dns.objects(facts).at(-1)!.object['spec'].template.spec.containers[0].env
}

test('the DNS add-on dials an external endpoint by name, so that TLS passthrough can route it', () => {
  assert.deepEqual(readEnv('https://team-a.example:443'), [
    { name: 'KUBERNETES_SERVICE_HOST', value: 'team-a.example' },
    { name: 'KUBERNETES_SERVICE_PORT', value: '443' },
  ])
  assert.equal(readEnv('https://[2001:db8::1]:30443'), undefined)
  assert.equal(readEnv('https://team-a.tenantry.svc:443'), undefined)
})
