import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { addInitSources } from './sources.ts'

const CHART = 'apiVersion: v2\nname: shop\nversion: 1.2.0\n'
const LONG_PATH = `templates/${'é'.repeat(30)}/${'b'.repeat(60)}.yaml`
const formatMap = (name) => `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}`

function save(t, files) {
  const root = mkdtempSync(join(tmpdir(), 'tenantry-sources-'))
  t.after(() => rmSync(root, { recursive: true }))
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  return root
}
const pack = (t, files, ...flags) => execFileSync('tar', ['-cz', ...flags, '-C', save(t, files), 'shop'])

async function read(...sources) {
  const lines = []
  const { init } = await addInitSources({}, sources, { option: '--init', notify: (line) => lines.push(line) })
  const objects = (init.manifests ?? []).flatMap(({ inline }) => JSON.parse(inline).items)
  return { ...init, objects, names: objects.map(({ metadata }) => metadata.name), messages: lines.join('\n') }
}

test('addInitSources gives a chart the settings of the first entry without one', async (t) => {
  const root = save(t, { 'Chart.yaml': CHART })
  const spec = { init: { charts: [{ namespace: 'shop', values: { replicas: 2 } }] } }
  const { init } = await addInitSources(spec, [root, root], { option: '--init', notify: () => undefined })
  assert.deepEqual(
    init.charts.map(({ archive, ...rest }) => [typeof archive, rest]),
    [
      ['string', { name: 'shop', namespace: 'shop', values: { replicas: 2 } }],
      ['string', { name: 'shop' }],
    ],
  )
})

test('addInitSources rejects an empty standard input', () => {
  const program = `import { addInitSources } from '${import.meta.resolve('./sources.ts')}'
    await addInitSources({}, ['-'], { option: '--init' })`
  assert.throws(
    () => execFileSync(process.execPath, ['--input-type=module', '-e', program], { input: '', stdio: 'pipe' }),
    /--init: cannot read standard input: it is empty/,
  )
})

test('addInitSources reads a folder and a glob in the order of the names, and names what it skips', async (t) => {
  const root = save(t, {
    'b.yml': formatMap('b'),
    'a.yaml': `${formatMap('a1')}\n---\n${formatMap('a2')}`,
    'c.json': '{"apiVersion":"v1","kind":"ConfigMapList","items":[{"metadata":{"name":"c"}}]}',
    'c2.json': ['c2', '"}\\']
      .map((name) => JSON.stringify({ apiVersion: 'v1', kind: 'A', metadata: { name } }))
      .join('\n'),
    '._a.yaml': '\0',
    'README.md': '# Shop',
    'more/d.yaml': formatMap('d'),
  })
  const { names, messages } = await read(root, join(root, 'm*/*.yaml'))
  assert.deepEqual(names, ['a1', 'a2', 'b', 'c', 'c2', '"}\\', 'd'])
  assert.match(messages, /^warning: .*skipped README\.md, more$/)
})

test('addInitSources keeps the stored text of a file, and joins more files than the spec has entries', async (t) => {
  const file = join(save(t, { a: '{apiVersion: v1, kind: A, metadata: {name: a, creationTimestamp: null}}' }), 'a')
  const inline =
    '{"kind":"List","items":[{"apiVersion":"v1","kind":"A","metadata":{"name":"a","creationTimestamp":null}}]}'
  assert.deepEqual((await read(file)).manifests, [{ inline }])
  const { manifests, names } = await read(...Array(17).fill(file))
  assert.deepEqual([manifests.length, names.length], [1, 17])
})

test('addInitSources removes from the output of kubectl get what belongs to its cluster', async (t) => {
  const build = (apiVersion, kind, name, fields = {}, owner = '') => ({
    apiVersion,
    kind,
    metadata: {
      name,
      namespace: 'default',
      uid: `uid-${name}`,
      resourceVersion: '7',
      managedFields: [{ manager: 'kubectl' }],
      ownerReferences: owner === '' ? [] : [{ uid: `uid-${owner}`, controller: true }],
    },
    ...fields,
  })
  const items = [
    build('v1', 'Service', 'kubernetes'),
    build('v1', 'Service', 'web', { spec: { clusterIP: '10.0.0.9', ports: [{ port: 80 }] }, status: {} }),
    build('example.com/v1', 'Widget', 'app', { status: { state: 1 } }, 'absent'),
    build('apps/v1', 'ReplicaSet', 'app-1', {}, 'app'),
  ]
  const root = save(t, { 'all.json': JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
  const { objects, messages } = await read(root)
  const namespace = 'default'
  assert.deepEqual(objects, [
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web', namespace }, spec: { ports: [{ port: 80 }] } },
    { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'app', namespace }, status: { state: 1 } },
  ])
  assert.match(messages, /kind Service: .* left out\n.*kind ReplicaSet: .* left out/)
})

test("addInitSources packs a chart's folder with its subcharts and without ignored files, always alike", async (t) => {
  const kept = {
    'Chart.yaml': `${CHART}dependencies: [{name: db}, {name: cache}]`,
    '.helmignore': '\ufeff# Notes\r\n*.bak\r\nci/\r\n/top.txt\r\ndocs/[a-c]?.md\r\n',
    'charts/db/Chart.yaml': CHART.replace('shop', 'db'),
    'charts/cache-1.2.0.tgz': pack(t, { 'shop/Chart.yaml': CHART.replace('shop', 'cache') }),
    'docs/d1.md': '',
    'files/ci': '',
    'files/top.txt': '',
    [LONG_PATH]: formatMap('a'),
  }
  const ignored = ['.a.bak', 'charts/db/a.bak', 'ci/values.yaml', 'top.txt', 'docs/b1.md', 'templates/.a.swp']
  const root = save(t, { ...kept, ...Object.fromEntries(ignored.map((path) => [path, ''])) })
  const { charts } = await read(root)
  assert.equal(charts[0].name, 'shop')
  const unpacked = save(t, {})
  const input = Buffer.from(charts[0].archive, 'base64')
  const listing = execFileSync('tar', ['-xzv', '--quoting-style=literal', '-C', unpacked], { input }).toString()
  assert.deepEqual(
    listing.trim().split('\n'),
    Object.keys(kept)
      .map((path) => `chart/${path}`)
      .sort(),
  )
  assert.equal(readFileSync(join(unpacked, 'chart', LONG_PATH), 'utf8'), formatMap('a'))
  utimesSync(join(root, 'Chart.yaml'), 1, 1)
  assert.deepEqual((await read(root)).charts, charts)
})

test('addInitSources recognizes a packaged chart by its content, and names the release after a .tgz file', async (t) => {
  const folder = `shop/charts/${'d'.repeat(90)}`
  const files = { 'shop/Chart.yaml': `${CHART}dependencies: [{name: shop}]`, [`${folder}/Chart.yaml`]: CHART }
  for (const [file, format, name] of [
    ['web-1.2.0.tgz', 'gnu', 'web'],
    ['Shop (1).tgz', 'pax', 'shop'],
    ['web-1.2.0.tar.gz', 'ustar', 'shop'],
  ]) {
    const archive = pack(t, files, `--format=${format}`)
    const { charts } = await read(join(save(t, { [file]: archive }), file))
    assert.deepEqual(charts, [{ name, archive: archive.toString('base64') }])
  }
})

test('addInitSources downloads manifests and charts, and hides the credentials of a URL', async (t) => {
  const archive = pack(t, { 'shop/Chart.yaml': CHART })
  const bodies = { '/a': formatMap('a'), '/chart': archive, '/page': '<!DOCTYPE html>' }
  const server = createServer(({ url, headers }, response) =>
    response
      .writeHead(url in bodies && headers.authorization === `Basic ${btoa('me:p@ss')}` ? 200 : 404)
      .end(bodies[url]),
  )
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const base = `http://me:p%40ss@127.0.0.1:${server.address().port}`
  const { names, charts } = await read(`${base}/a`, `${base}/chart`)
  assert.deepEqual([names, charts], [['a'], [{ name: 'shop', archive: archive.toString('base64') }]])
  await assert.rejects(read(`${base}/b?token=1`), /cannot read http:\/\/127[.\d:]+\/b: .* status 404/)
  await assert.rejects(read(`${base}/page`), /it is a web page/)
})

test('addInitSources refers to a chart in a registry if Helm is not installed', async (t) => {
  const { PATH } = process.env
  process.env.PATH = save(t, {})
  t.after(() => (process.env.PATH = PATH))
  const chart = 'oci://127.0.0.1:5000/charts/shop'
  assert.deepEqual((await read(`${chart}:1.2.0_a`)).charts, [{ name: 'shop', chart, version: '1.2.0+a' }])
  await assert.rejects(read(chart), /install Helm, or name an exact version/)
})

test('addInitSources rejects anything else by the name of the file', async (t) => {
  const large = JSON.stringify({ apiVersion: 'v1', kind: 'A', metadata: { name: 'a' }, text: 'x'.repeat(6 << 20) })
  for (const [files, source, problem] of [
    [{ 'kustomization.yaml': 'resources: [a]' }, 'kustomization.yaml', /kustomization\.yaml: .*kubectl kustomize/],
    [{ 'a.yaml': formatMap('a'), Kustomization: '' }, '', /Kustomization: it is a kustomization/],
    [{ 'k.yaml': 'apiVersion: kustomize.config.k8s.io/v1beta1' }, '', /k\.yaml: it is a kustomization/],
    [{ 'job.yaml': formatMap('a').replace('name', 'generateName') }, '', /job\.yaml: object 1 has metadata\.gen/],
    [{ 'values.yaml': 'replicas: 2' }, '', /values\.yaml: object 1 needs apiVersion/],
    [{ 'a.yaml': 'a: [' }, '', /a\.yaml: /],
    [{ 'a.zip': 'PK\x03\x04' }, 'a.zip', /a\.zip: it is an archive, but not/],
    [{ 'a.gz': gzipSync(formatMap('a')) }, 'a.gz', /a\.gz: it is not a tar archive/],
    [{ 'a.tgz': pack(t, { 'shop/a.yaml': '' }) }, 'a.tgz', /a\.tgz: the archive has no Chart\.yaml/],
    [{ 'a/Chart.yaml': CHART }, 'a/Chart.yaml', /pass the chart's folder/],
    [{ 'a/Chart.yaml': 'name: a' }, 'a', /a: Chart\.yaml needs a name and a version/],
    [{ 'a/Chart.yaml': `${CHART}type: library` }, 'a', /a: it is a library chart/],
    [{ 'a/Chart.yaml': `${CHART}dependencies: [{name: db}]` }, 'a', /a: .*lacks the dependencies db/],
    [{ 'a/Chart.yaml': CHART, 'a/.helmignore': '**/b' }, 'a', /a: \.helmignore has the rule/],
    [{ 'a/Chart.yaml': CHART, 'b/Chart.yaml': CHART }, '*', /b: an earlier chart has the release name shop/],
    [{ 'a/b/c.yaml': '' }, 'a', /a: the folder has neither/],
    [{}, 'absent', /absent: it does not exist/],
    [{ 'large.json': large }, 'large.json', /large\.json: the manifests exceed the limit of 6 MiB/],
  ])
    await assert.rejects(read(join(save(t, files), source)), { code: 2, message: problem })
})
