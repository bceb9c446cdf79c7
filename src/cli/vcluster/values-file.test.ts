import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { convertAndReport } from './report.ts'
import { readValuesFile } from './values-file.ts'

const VALUES = '{sync: {toHost: {ingresses: {enabled: true}}}}'
const SKIPPING = { words: [], options: { 'skip-unsupported': true } }

function read(text, input = { words: [], options: {} }) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'values-'))
  const file = join(directory.path, 'values.yaml')
  writeFileSync(file, text)
  return JSON.parse(JSON.stringify(readValuesFile(file, input)))
}

test('readValuesFile finds the values in a HelmRelease, an Application and a parent chart', () => {
  for (const text of [
    `kind: HelmRepository\n---\n{kind: HelmRelease, spec: {values: ${VALUES}}}`,
    `{kind: Application, spec: {source: {helm: {values: '${VALUES}'}}}}`,
    `{kind: Application, spec: {sources: [{chart: db}, {chart: vcluster, helm: {valuesObject: ${VALUES}}}]}}`,
    `{kind: HelmRelease, spec: {values: {vcluster: ${VALUES}}}}`,
    `{ingress: {host: a}, vcluster: ${VALUES}}`,
    `alias: ${VALUES}`,
  ])
    assert.deepEqual(read(text), [{ sync: { toHost: { ingresses: { enabled: true } } } }], text)
})

test('readValuesFile rejects a release whose values are incomplete or ambiguous', () => {
  const release = `{kind: HelmRelease, spec: {chart: {spec: {chart: vcluster}}, valuesFrom: [{name: a}], values: ${VALUES}}}`
  assert.throws(() => read(release), /further values in spec\.valuesFrom/)
  assert.deepEqual(read(release, SKIPPING), read(VALUES))
  assert.throws(() => read(`${release}\n---\n${release}`), /2 of its 2 Helm releases/)
})

test('readValuesFile rejects the format before 0.20, also with --skip-unsupported', () => {
  for (const text of [
    'sync: {ingresses: {enabled: true}}',
    'isolation: {enabled: true}',
    'vcluster: {image: k3s}',
    'vcluster: {syncer: {}}',
    '{kind: HelmRelease, spec: {values: {syncer: {}}}}',
  ])
    assert.throws(() => read(text, SKIPPING), { message: /before 0\.20/, hint: /vcluster convert config/ }, text)
  for (const text of ['isolation: {podSecurity: baseline}', '{controlPlane: {}, ingress: {}}'])
    assert.equal(read(text).length, 1)
})

test('convertAndReport does not skip unknown keys if nothing else converts', async () => {
  await assert.rejects(convertAndReport({ replicas: 3 }, SKIPPING), /no key that converts/)
  assert.deepEqual(await convertAndReport({ controlPlane: { distro: { k8s: { version: 'v1.20.0' } } } }, SKIPPING), {})
})
