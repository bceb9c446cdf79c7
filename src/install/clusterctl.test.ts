import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadAll } from 'js-yaml'
import type { KubeObject } from '../machinery/object.ts'
import { buildClusterctlFiles } from './clusterctl.ts'
import { resolveOptions } from './values.ts'

const place = { namespace: 'tenantry', version: '2.13.4' }
const files = buildClusterctlFiles(resolveOptions({}), place)
const objects = (path: string): KubeObject[] => loadAll(files[path]!) as KubeObject[]

test('clusterctlFiles contains no object whose deletion during an upgrade would lose data', () => {
  const all = objects('control-plane-tenantry/v2.13.4/control-plane-components.yaml')
  assert.ok(!all.some(({ kind }) => kind === 'PersistentVolumeClaim'))
  const { volumeClaimTemplates: claims, template } = all.find(({ kind }) => kind === 'StatefulSet')!['spec']
  assert.deepEqual(claims[0].spec.resources, { requests: { storage: '10Gi' } })
  const mounts = template.spec.containers[0].volumeMounts.map(({ name }: { name: string }) => name)
  const volumes = [
    ...claims.map((one: KubeObject) => one.metadata.name),
    ...template.spec.volumes.map(({ name }: { name: string }) => name),
  ]
  assert.deepEqual(mounts, volumes)
})

test('clusterctlFiles adds no claim template with an existing claim or without persistence', () => {
  for (const persistence of [{ existingClaim: 'mine' }, { enabled: false }]) {
    const generated = buildClusterctlFiles(resolveOptions({ persistence }), place)
    const text = generated['control-plane-tenantry/v2.13.4/control-plane-components.yaml']!
    assert.doesNotMatch(text, /volumeClaimTemplates/)
  }
})

test('clusterctlFiles gives each provider its own namespace and declares its contract', () => {
  for (const [name, kind] of [
    ['control-plane', 'StatefulSet'],
    ['infrastructure', 'CustomResourceDefinition'],
  ] as const) {
    const all = objects(`${name}-tenantry/v2.13.4/${name}-components.yaml`)
    assert.equal(all.filter((one) => one.kind === 'Namespace').length, 1)
    assert.ok(all.some((one) => one.kind === kind))
    const [metadata] = objects(`${name}-tenantry/v2.13.4/metadata.yaml`)
    assert.deepEqual(metadata!['releaseSeries'], [{ major: 2, minor: 13, contract: 'v1beta2' }])
  }
})

test('clusterctlFiles names the registry of each image, as clusterctl requires', () => {
  for (const [repository, expected] of [
    ['tenantry', 'docker.io/library/tenantry:2.13.4'],
    ['team/tenantry', 'docker.io/team/tenantry:2.13.4'],
    ['registry.example:5000/tenantry', 'registry.example:5000/tenantry:2.13.4'],
  ]) {
    const generated = buildClusterctlFiles(resolveOptions({ image: { repository } }), place)
    const all = loadAll(generated['control-plane-tenantry/v2.13.4/control-plane-components.yaml'])
    const images = all.flatMap(({ spec }) => spec?.template?.spec.containers.map(({ image }) => image) ?? [])
    assert.deepEqual(images, [expected, expected])
  }
})
