import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseInput } from '../command.ts'
import { command as convert } from '../commands/convert.ts'
import { joinObjects, splitIntoObjects } from './objects.ts'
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

test('readValuesFile finds a subchart by any section of its own, and leaves out its condition', () => {
  const policies = 'policies: {podSecurityStandard: restricted}'
  for (const text of [
    `shop: {${policies}}`,
    `{global: {a: b}, shop: {enabled: true, ${policies}}, redis: {auth: {enabled: false}}, web: {rbac: {create: true}}}`,
    `{vcluster: {enabled: true, ${policies}}, redis: {networking: {port: 1}}}`,
    `{kind: HelmRelease, spec: {values: {shop: {${policies}}}}}`,
  ])
    assert.deepEqual(read(text), [{ policies: { podSecurityStandard: 'restricted' } }], text)
  assert.deepEqual(read('{vcluster: {enabled: true}, redis: {a: b}}'), [{}])
  assert.throws(() => read(`vcluster: {enabled: false, ${policies}}`), /vcluster\.enabled is false/)
  assert.throws(() => read(`{a: {${policies}}, b: {${policies}}}`), /2 vcluster subcharts/)
  assert.deepEqual(read('web: {policies: {}, image: a}'), [{ web: { policies: {}, image: 'a' } }])
})

test('readValuesFile rejects a release whose values are incomplete or ambiguous', () => {
  const release = `{kind: HelmRelease, spec: {chart: {spec: {chart: vcluster}}, valuesFrom: [{name: a}], values: ${VALUES}}}`
  assert.throws(() => read(release), /further settings in spec\.valuesFrom/)
  assert.deepEqual(read(release, SKIPPING), read(VALUES))
  for (const fields of ['chart: {spec: {valuesFile: a.yaml}}', 'postRenderers: [{kustomize: {}}]'])
    assert.throws(() => read(`{kind: HelmRelease, spec: {${fields}, values: ${VALUES}}}`), /valuesFile,|postRenderers,/)
  const values = JSON.stringify(`${VALUES}\n---\npolicies: {}`)
  assert.throws(() => read(`{kind: Application, spec: {source: {helm: {values: ${values}}}}}`), /has 2 documents/)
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

test('convertAndReport does not skip keys if nothing else is left', async () => {
  await assert.rejects(convertAndReport({ replicas: 3 }, SKIPPING), /no key that converts/)
  const distro = { k8s: { version: 'v1.20.0' } }
  await assert.rejects(convertAndReport({ controlPlane: { distro } }, SKIPPING), /no key that converts/)
  const unnecessary = { backingStore: { etcd: { deploy: { enabled: true } } } }
  assert.deepEqual(await convertAndReport({ controlPlane: { distro, ...unnecessary } }, SKIPPING), {})
})

test('convertAndReport rejects authentication that the manager rejects', async () => {
  const run = (...extraArgs) =>
    convertAndReport({ controlPlane: { distro: { k8s: { apiServer: { extraArgs } } } } }, { words: [], options: {} })
  const oidc = ['--oidc-client-id=a', '--oidc-issuer-url=https://id.example']
  assert.ok((await run(...oidc)).authentication)
  await assert.rejects(run('--oidc-client-id=a', '--oidc-issuer-url=http://id.example'), /unsupported key/)
  await assert.rejects(run('--service-account-issuer=https://id.example/{team}'), /unsupported key/)
  await assert.rejects(run(...oidc, '--service-account-issuer=https://id.example'), /unsupported key/)
})

test('convert rejects a name or a namespace that the host rejects', async () => {
  for (const words of ['--name=Shop_1', `--name=${'a'.repeat(64)}`, '--namespace=a.b', '--name=a.b/shop'])
    await assert.rejects(convert.run(parseInput(convert, ['unread.yaml', words])), /is invalid/)
})

test('joinObjects undoes splitIntoObjects, and joins no other class', () => {
  const spec = { placement: 'single', nodeView: 'all', isolation: { podSecurity: 'restricted' }, rules: { a: [] } }
  const [virtualClass, cluster] = JSON.parse(JSON.stringify(splitIntoObjects(spec, 'a', 'b')))
  assert.deepEqual(joinObjects([virtualClass, cluster]), { ...cluster, spec })
  assert.equal(joinObjects([{ ...virtualClass, metadata: { name: 'other' } }, cluster]), undefined)
  assert.equal(joinObjects([{ ...virtualClass, spec: { defaults: { ttl: '1h' } } }, cluster]), undefined)
  assert.equal(joinObjects([virtualClass, cluster, cluster]), undefined)
})
