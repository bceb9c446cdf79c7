import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readManifest } from './cluster-manifest.ts'

const read = (options, base?) => readManifest({ words: ['a'], options, rest: [] }, base).manifest

test('readManifest reads kubernetes.version as --kubernetes-version does, and {} as no feature gates', () => {
  const set = (text) => read({ set: [text] }).spec.kubernetes
  assert.deepEqual(set('kubernetes.version=1.36'), { version: 'v1.36' })
  assert.deepEqual(read({}, { spec: { kubernetes: { version: 1.36 } } }).spec.kubernetes, { version: 'v1.36' })
  assert.throws(() => set('kubernetes.version=latest'), /kubernetes\.version must be a release from .* not "latest"/)
  assert.deepEqual(set('kubernetes.featureGates={},kubernetes.version='), { version: '', featureGates: {} })
})

test('readManifest records --accept-version', () => {
  assert.deepEqual(read({ 'accept-version': '1.34' }).metadata.annotations, { 'tenantry.dev/accept-version': 'v1.34' })
})
