/** `--init` and `initFrom` with a manager, and with the real Helm. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import * as library from '../../src/index.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { packageChart } from '../support/charts.ts'
import { eventually } from '../support/eventually.ts'
import { putHelmOnPath } from '../support/helm.ts'
import { Tenantry } from '../support/tenantry.ts'

const { resources, createVirtualCluster } = library
const [at, inDefault] = [{ namespace: 'tenantry' }, { namespace: 'default' }]
const cleanup = new AsyncDisposableStack()
after(() => cleanup.disposeAsync())
const skip = putHelmOnPath(cleanup)
const directory = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-init-sources-'))).path
const host = cleanup.use(await library.createCluster())
await host.manager()
const cli = cleanup.use(new Tenantry())

function save(path, content) {
  const file = join(directory, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
  return file
}
const onHost = `--kubeconfig ${save('kubeconfig', host.kubeconfig)} --timeout 300`
const formatMap = (name, text = 'a') =>
  `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}, data: {text: ${text}}}`
const listMaps = async ({ client }) =>
  (await client.list(resources.configmaps, inDefault)).items.filter(
    ({ metadata }) => metadata.name !== 'kube-root-ca.crt',
  )
const listSecrets = async (name) =>
  (await host.client.list(resources.secrets, at)).items
    .map(({ metadata }) => metadata.name)
    .filter((one) => one.startsWith(`${name}-init-`))

test('a bundle near the limit holds across an upgrade, a fork, a deletion and a restore', async () => {
  const write = (letters) =>
    save('bundle.yaml', [...letters].map((one, i) => formatMap(`part-${i}`, one.repeat(1_040_000))).join('\n---\n'))
  const read = async (cluster) => (await listMaps(cluster)).map(({ data }) => data.text[0]).join('')
  const submit = (letters) => createVirtualCluster({ host, name: 'large', initFrom: write(letters), upgrade: true })
  const first = await submit('aaaaaa')
  assert.equal(await read(first), 'aaaaaa')
  const before = await listSecrets('large')
  assert.equal(before.length, 6)
  const edit = { type: 'merge', body: { data: { text: 't' } } }
  await first.client.patch(resources.configmaps, 'part-0', edit, inDefault)

  const cluster = await submit('aaaaab')
  assert.equal(await read(cluster), 'taaaab')
  const now = await listSecrets('large')
  assert.deepEqual([now.length, now.filter((name) => before.includes(name)).length], [6, 5])
  const from = join(directory, 'large.backup')
  await library.backupVirtualCluster(cluster, from)
  await using fork = await library.forkVirtualCluster(cluster, { name: 'fork' })
  await using copy = await library.restoreVirtualCluster({ host, from, as: 'copy' })
  await cluster[Symbol.asyncDispose]()
  await eventually('the Secrets are deleted', async () => (await listSecrets('large')).length === 0)
  await using restored = await library.restoreVirtualCluster({ host, from })
  for (const one of [fork, copy, restored]) assert.equal(await read(one), 'taaaab')
  assert.equal(await read(await submit('aaaacb')), 'taaacb')
})

test('create --init applies the output of kubectl get, and creates nothing for a kustomization', async () => {
  const spec = {
    selector: { matchLabels: { a: 'b' } },
    template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'a', image: 'a' }] } },
  }
  const metadata = { name: 'web' }
  await host.client.create(resources.deployments, { metadata, spec }, inDefault)
  await host.client.create(
    resources.services,
    { metadata, spec: { type: 'NodePort', ports: [{ port: 80 }] } },
    inDefault,
  )
  await eventually('the pod exists', async () => (await host.client.list(resources.pods, inDefault)).items.length > 0)
  for (const path of ['api/v1/pods', 'api/v1/services', 'apis/apps/v1/deployments', 'apis/apps/v1/replicasets']) {
    const name = path.split('/').at(-1)
    save(`exported/${name}.json`, await host.client.raw('GET', `/${dirname(path)}/namespaces/default/${name}`))
  }
  const { code, stderr } = await cli.run(`create exported --init ${join(directory, 'exported')} ${onHost}`)
  assert.equal(code, 0, stderr)
  const { client } = await createVirtualCluster({ host, name: 'exported', upgrade: true })
  await client.get(resources.services, 'web', inDefault)
  await eventually(
    'the Deployment is ready',
    async () => (await client.get(resources.deployments, 'web', inDefault)).status.readyReplicas === 1,
  )

  const rejected = await cli.run(`create never --init ${dirname(save('overlay/kustomization.yaml', ''))} ${onHost}`)
  assert.match(rejected.stderr, /overlay\/kustomization\.yaml: it is a kustomization/)
  assert.deepEqual([rejected.code, await library.listVirtualClusters(host, { name: 'never' })], [2, []])
})

test("Helm installs a chart's folder with its subcharts, and an unchanged folder only once", { skip }, async () => {
  save('shop/Chart.yaml', 'apiVersion: v2\nname: shop\nversion: 1.2.0\ndependencies: [{name: hello, version: 1.0.0}]')
  save('shop/charts/hello-1.0.0.tgz', packageChart())
  save('shop/charts/db/Chart.yaml', 'apiVersion: v2\nname: db\nversion: 1.0.0')
  save(`shop/charts/db/templates/${'a'.repeat(100)}.yaml`, formatMap('db'))
  save('shop/.helmignore', 'draft.yaml')
  save('shop/templates/draft.yaml', formatMap('draft'))
  const submit = () => createVirtualCluster({ host, name: 'folder', initFrom: join(directory, 'shop'), upgrade: true })
  await submit()
  assert.deepEqual(
    (await listMaps(await submit())).map(({ metadata, data }) => [metadata.name, data.revision]),
    [
      ['db', undefined],
      ['shop', '1'],
    ],
  )
})

test('create --init pulls the newest version of a chart from a registry', { skip }, async (t) => {
  const now = Date.now()
  const ca = createCa({ commonName: 'registry', now })
  const { certificate: cert, key } = issueCertificate(ca, {
    commonName: 'registry',
    usage: 'server',
    ips: ['127.0.0.1'],
    now,
  })
  const bodies = new Map([['tags/list', [JSON.stringify({ tags: ['0.9.0', '1.0.0'] }), 'application/json']]])
  const add = (kind, mediaType, content) => {
    const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`
    bodies.set(`${kind}/${digest}`, [content, mediaType, digest])
    return { mediaType, digest, size: Buffer.byteLength(content) }
  }
  const mediaType = 'application/vnd.oci.image.manifest.v1+json'
  const config = add('blobs', 'application/vnd.cncf.helm.config.v1+json', '{"name":"hello","version":"1.0.0"}')
  const layers = [add('blobs', 'application/vnd.cncf.helm.chart.content.v1.tar+gzip', packageChart())]
  const { digest } = add('manifests', mediaType, JSON.stringify({ schemaVersion: 2, mediaType, config, layers }))
  bodies.set('manifests/1.0.0', bodies.get(`manifests/${digest}`))
  const server = createServer({ cert, key }, ({ url }, response) => {
    const [body = '', type = '', hash = ''] = bodies.get(url.replace(/^\/v2\/hello\/|\?.*/g, '')) ?? []
    const headers = { 'content-type': type, 'content-length': Buffer.byteLength(body), 'docker-content-digest': hash }
    response.writeHead(body === '' ? 404 : 200, headers).end(body)
  })
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const env = { SSL_CERT_FILE: save('ca.crt', ca.certificate), PATH: process.env.PATH }
  const create = (tag) =>
    cli.run(`create pulled --init oci://127.0.0.1:${server.address().port}/hello${tag} ${onHost}`, env)
  assert.match((await create(':2.0.0')).stderr, /hello:2\.0\.0: "helm pull" failed: .*not found/)
  const { code, stderr } = await create('')
  assert.equal(code, 0, stderr)
  const [map] = await listMaps(await createVirtualCluster({ host, name: 'pulled', upgrade: true }))
  assert.deepEqual([map.metadata.name, map.data.greeting], ['hello', 'hello'])
})
