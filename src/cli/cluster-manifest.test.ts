import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readManifest } from './cluster-manifest.ts'
import { readOptionChange, selectOptions } from './installation.ts'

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

test('readManifest gives the values of --set the types of the schema', () => {
  const set = (text) => JSON.parse(JSON.stringify(read({ set: [text] }).spec))
  assert.deepEqual(set('credentialsVersion=2,sleep.afterIdle=0,className=true,weight=2,paused=true,ttl=null'), {
    credentialsVersion: '2',
    sleep: { afterIdle: '0' },
    className: 'true',
    weight: 2,
    paused: true,
    ttl: null,
  })
  assert.deepEqual(set('init.charts[0].version=2,init.charts[0].wait=true,init.manifests={}').init, {
    charts: [{ version: '2', wait: true }],
    manifests: [],
  })
  assert.deepEqual(set('expose.ingress.annotations.secure=true').expose.ingress.annotations, { secure: 'true' })
  assert.deepEqual(set('rules.namespaceLabels.a=true,rules.storageClasses={1,2},rules.patches[0].expression=1').rules, {
    namespaceLabels: { a: 'true' },
    storageClasses: ['1', '2'],
    patches: [{ expression: '1' }],
  })
  assert.deepEqual(set('rules.preemption=true,isolation.quota.pods=10'), {
    rules: { preemption: true },
    isolation: { quota: { pods: 10 } },
  })
})

test('readOptionChange gives the values of --set the types of the options', () => {
  const change = readOptionChange({
    words: [],
    options: { set: ['image.tag=20240101,replicas=1,nodeSelector.ssd=true'] },
    rest: [],
  })
  const { options } = selectOptions(undefined, change)
  assert.deepEqual(
    [options.get('image.tag'), options.get('replicas'), options.get('nodeSelector').ssd],
    ['20240101', 1, 'true'],
  )
})
