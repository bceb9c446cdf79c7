import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import { memoryStore } from '../../store/memory.ts'
import { createBackup } from './create.ts'
import { readBackup } from './file.ts'
import { adaptForRestore } from './objects.ts'

test('a backup is readable despite custom resources under reserved prefixes, and they are not restored', async () => {
  const range = await memoryStore().open('a', { base: bootstrapEntries() })
  for (const [prefix, name, apiVersion, kind] of [
    ['tenantry.internal/identity', 'internal', 'tenantry.internal/v1', 'Identity'],
    ['networking.k8s.io/ingressclasses', 'other-kind', 'networking.k8s.io/v1', 'Ingress'],
    ['networking.k8s.io/ingressclasses', 'other-version', 'networking.k8s.io/v9', 'IngressClass'],
    ['networking.k8s.io/ingressclasses', 'built-in', 'networking.k8s.io/v1', 'IngressClass'],
    ['networking.k8s.io/others', 'custom', 'networking.k8s.io/v9', 'Other'],
  ]) {
    const encode = createEncoder({ kind, apiVersion, metadata: { name } })
    await range.write([{ type: 'put', key: `${prefix}//${name}`, encode }])
  }
  const about = { id: '0', taken: '2026-01-01T00:00:00Z', virtualCluster: { namespace: 'a', name: 'a', spec: {} } }
  const parts = await Array.fromAsync(readBackup(createBackup(range, about)))
  const restored = parts.flatMap(
    ({ item }) => (item && adaptForRestore(item, () => undefined, {})?.metadata.name) ?? [],
  )
  assert.deepEqual(restored, ['built-in', 'custom'])
})
