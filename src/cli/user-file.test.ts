import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { readAuthentication } from '../apiserver/authn/oidc/config.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import { readManifest } from './cluster-manifest.ts'
import type { Input } from './command.ts'
import type { CliError } from '../operations/errors.ts'
import { readOptionChange, readValuesFile } from './installation.ts'
import { readPolicyFlags } from './flags/rules.ts'
import { clearUnlessKubeconfig } from './user-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'tenantry-files-'))
after(() => rmSync(folder, { recursive: true }))
let count = 0
function save(content: string | Uint8Array): string {
  const file = join(folder, `${++count}.yaml`)
  writeFileSync(file, content)
  return file
}
const inputOf = (options: Input['options'], ...words: string[]): Input => ({ options, words, rest: [] })
const manifestOf = (contents: string[], options = {}, ...words: string[]) =>
  JSON.parse(JSON.stringify(readManifest(inputOf({ values: contents.map(save), ...options }, ...words)).manifest))
function captureStderr(t: TestContext): string[] {
  const lines: string[] = []
  t.mock.method(process.stderr, 'write', (line: string) => lines.push(line) > 0)
  return lines
}
const WHOLE =
  'apiVersion: tenantry.dev/v1alpha1\nkind: VirtualCluster\nmetadata: {name: shop, namespace: team}\nspec: {weight: 7}\n'

const READERS: Record<string, [valid: string, read: (file: string) => unknown]> = {
  'create -f': ['paused: yes', (file) => readManifest(inputOf({ values: [file] }, 'a')).manifest],
  'install -f': ['rights: {install: no}', readValuesFile],
  '--rules': ['exclusiveHosts: yes', (file) => readPolicyFlags(inputOf({ rules: file }))],
  '--isolation': ['quota: {requests.cpu: 2.5}', (file) => readPolicyFlags(inputOf({ isolation: file }))],
}

for (const [name, [valid, read]] of Object.entries(READERS)) {
  test(`${name} reads UTF-16, warns of an empty file, and rejects Latin-1 and repeated keys`, async (t) => {
    const lines = captureStderr(t)
    const expected = await read(save(valid))
    assert.deepEqual(await read(save(Buffer.from(`\ufeff---\r\n---\r\n${valid}\r\n---\r\n`, 'utf16le'))), expected)
    assert.deepEqual([...lines], [])
    const empty = save('# to do\n')
    assert.notDeepEqual(await read(empty), expected)
    assert.ok(lines.includes(`warning: ${empty} is empty and sets nothing\n`))
    await assert.rejects(async () => read(save(Buffer.from(`${valid} # ü`, 'latin1'))), /\.yaml: it is not in UTF-8/)
    await assert.rejects(async () => read(save(`${valid}\n${valid}`)), /line 2: key .* already set/)
  })
}

test('readManifest takes name and namespace from the file unless the command line has them', (t) => {
  const lines = captureStderr(t)
  const { manifest, input } = readManifest(inputOf({ values: [save(WHOLE)] }))
  assert.deepEqual(manifest.metadata, { name: 'shop', namespace: 'team' })
  assert.deepEqual([input.words, input.options['namespace']], [['shop'], 'team'])
  assert.deepEqual(manifestOf([WHOLE], { namespace: 'ci' }, 'pr-1').metadata, { name: 'pr-1', namespace: 'ci' })
  assert.match(lines.join(''), /using the namespace "ci" from the command line instead of "team"/)
  assert.throws(() => manifestOf(['weight: 7']), /needs a name/)
})

test('readManifest reads a spec in every form, and merges files of different forms', () => {
  const list = `kind: List\nitems:\n- ${WHOLE.replaceAll('\n', '\n  ')}status: {phase: Running}`
  for (const content of [WHOLE, list, 'weight: 7', 'spec:\n  weight: 7'])
    assert.deepEqual(manifestOf([content, 'paused: true'], {}, 'shop').spec, { weight: 7, paused: true })
})

test('readManifest accepts decimals and dotted names as quantities', () => {
  const file = 'isolation: {quota: {pods: 5, requests.cpu: 2.5, limits.cpu: 1}, limits: [{type: Pod, max: {cpu: 0.5}}]}'
  assert.deepEqual(manifestOf([file], { set: ['isolation.quota.limits.cpu=4'] }, 'a').spec.isolation, {
    quota: { pods: 5, 'requests.cpu': '2.5', 'limits.cpu': 4 },
    limits: [{ type: 'Pod', max: { cpu: '0.5' } }],
  })
})

test('readManifest rejects files of which it would drop a part', () => {
  assert.throws(
    () => manifestOf([`kind: Namespace\n---\n${WHOLE}`]),
    (error: CliError) => /\(Namespace, VirtualCluster\)/.test(error.message) && /kubectl apply -f/.test(error.hint!),
  )
  assert.throws(() => manifestOf([`${WHOLE}paused: true`]), /has paused at the top level/)
  assert.throws(() => manifestOf(['kind: Pod']), /"Pod", not a VirtualCluster/)
})

test('an option of the wrong type gets advice that fits a file', async () => {
  assert.throws(
    () => readOptionChange(inputOf({ values: [save('image: {tag: 1234567}')] })),
    /image\.tag .* put it in quotes/,
  )
  await assert.rejects(
    readPolicyFlags(inputOf({ rules: save('storageClasses:\n# - fast\n') })),
    /storageClasses is empty; it must be a list/,
  )
})

test('readAuthentication treats a field without a value as absent', () => {
  const read = (mappings: string) =>
    readAuthentication(`apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\nanonymous:
jwt: [{issuer: {url: "https://issuer.example", audiences: [a]}, claimMappings: ${mappings}}]`)
  assert.throws(() => read('{username: {claim: , prefix: "a:"}}'), /username: Required value/)
  assert.throws(() => read('{username: {claim: sub, prefix: }}'), /prefix is required/)
  assert.throws(() => read('{username: {claim: sub, prefix: ""}, extra: [null]}'), /extra\[0\]\.key: Required/)
  assert.equal(read('{username: {claim: sub, prefix: ""}, groups: }').config.jwt?.[0]?.claimMappings.groups, undefined)
  assert.throws(() => readAuthentication('# to do'), /is empty/)
})

test('parseKubeconfig reads YAML 1.1, as kubectl does', () => {
  const connection = parseKubeconfig(`current-context: a\ncontexts: [{name: a, context: {cluster: a}}]
clusters: [{name: a, cluster: {<<: {server: "https://a.example"}, insecure-skip-tls-verify: yes}}]`)
  assert.deepEqual(connection, { server: 'https://a.example', insecureSkipTlsVerify: true })
})

test('clearUnlessKubeconfig keeps a kubeconfig, and saves other content before it empties the file', (t) => {
  captureStderr(t)
  const [kept, other] = [save('clusters: []\n'), save('placeholder\n')]
  for (const file of [kept, other, join(folder, 'absent')]) clearUnlessKubeconfig(file)
  const copies = readdirSync(folder).filter((name) => name.endsWith('.bak'))
  assert.deepEqual(
    [kept, other, ...copies.map((name) => join(folder, name))].map((file) => readFileSync(file, 'utf8')),
    ['clusters: []\n', '', 'placeholder\n'],
  )
})
