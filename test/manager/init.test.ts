/** `spec.init` through the command and a manager process, with the local Helm. test/node/init.test.ts has the Job. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { after, before, describe, it, test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { JobReservations } from '../../src/cluster/jobs/reservations.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, createVirtualCluster } from '../../src/index.ts'
import { createLocalInstaller } from '../../src/manager/init/helm-local.ts'
import { packageChart } from '../support/charts.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { goProgram } from '../support/programs.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const { configmaps, secrets, virtualclusters, virtualclusterclasses } = resources
const inDefault = { namespace: 'default' }
const helm = goProgram('helm4')
const skip = skipWithout(helm, 'helm')
const configMap = (name: string, value = '1', namespace = 'default') =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data: { value } })
const CRD = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
`
const WIDGET = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: first}\n'
/** Helm waits for the deletion of this hook, which lasts until its finalizer is removed. */
const HELD_HOOK = `apiVersion: v1
kind: ConfigMap
metadata:
  name: hook
  finalizers: [example.com/held]
  annotations: {helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded}
`
const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: false }

describe('spec.init', () => {
  const cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  let host: ManagedHost
  let manager: ChildProcess
  const run = (words: string) => cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
  const succeed = async (words: string) => {
    const { code, stderr } = await run(words)
    assert.equal(code, 0, stderr)
  }
  const startManager = async () => {
    const words = `manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('data')} --allow-calls 127.0.0.1/32 --memory-limit 1Gi`
    manager = (await cli.start(words, { PATH: host.path('bin') })).child
  }
  const connect = async (name: string) => {
    const text = atob((await host.client.get(secrets, `${name}-kubeconfig`, at)).data.kubeconfig)
    return cleanup.adopt(new HttpsClient(parseKubeconfig(text)), (client) => client.close())
  }
  const waitFor = (name: string, type: string, reason: string, message = /./) =>
    eventually(`${name}: ${type} is ${reason}`, async () => {
      const { metadata, status } = await host.get(name)
      const condition = status.conditions.find((one) => one.type === type)
      assert.deepEqual(
        [condition.reason, condition.observedGeneration],
        [reason, metadata.generation],
        condition.message,
      )
      assert.match(condition.message, message)
      return condition
    })
  const edit = (name: string, spec: object) =>
    host.client.patch(virtualclusters, name, { type: 'merge', body: { spec } }, at)
  const listNames = async (name: string) =>
    (await (await connect(name)).list(configmaps, inDefault)).items
      .map(({ metadata }) => metadata.name)
      .filter((one) => one !== 'kube-root-ca.crt')

  before(async () => {
    host = cleanup.use(await ManagedHost.start())
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    mkdirSync(host.path('bin'))
    if (helm !== undefined) symlinkSync(helm, host.path('bin/helm'))
    await startManager()
    cleanup.defer(async () => void (await end(manager, 'SIGTERM')))
  })
  after(() => cleanup.disposeAsync())

  it('applies manifests from a file, a ConfigMap and a Secret before the cluster is Ready', async () => {
    await host.client.create(configmaps, { metadata: { name: 'base' }, data: { a: configMap('from-map') } }, at)
    await host.client.create(secrets, { metadata: { name: 'base' }, stringData: { a: configMap('from-secret') } }, at)
    const namespace = 'apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}'
    writeFileSync(host.path('app.yaml'), [WIDGET, configMap('app', '1', 'shop'), CRD, namespace].join('\n---\n'))
    const reference = { name: 'base', key: 'a' }
    const init = { manifests: [{ configMapKeyRef: reference }, { secretKeyRef: reference }] }
    writeFileSync(host.path('spec.json'), JSON.stringify({ init }))
    await succeed(`create one -f ${host.path('spec.json')} --init ${host.path('app.yaml')}`)
    const tenant = await connect('one')
    assert.deepEqual(await listNames('one'), ['from-map', 'from-secret'])
    await tenant.get(widgets, 'first')
    await tenant.get(configmaps, 'app', { namespace: 'shop' })
  })

  it('applies only the entry that changed, and nothing again after a restart, a fork or a restore', async () => {
    await (await connect('one')).delete(configmaps, 'from-secret', inDefault)
    const { digest } = (await host.get('one')).status.init
    await host.client.patch(configmaps, 'base', { type: 'merge', body: { data: { a: configMap('changed') } } }, at)
    await eventually('a new digest', async () => (await host.get('one')).status.init.digest !== digest)
    await end(manager, 'SIGTERM')
    await startManager()
    await edit('one', { weight: 2 })
    await waitFor('one', 'Initialized', 'Applied')
    await host.create('fork', { spec: { from: { name: 'one' }, init: (await host.get('one')).spec.init } })
    await waitFor('fork', 'Ready', 'Serving')
    await succeed(`backup one --output ${host.path('one.backup')}`)
    await host.client.delete(configmaps, 'base', at)
    await succeed(`restore ${host.path('one.backup')} --as copy`)
    await waitFor('copy', 'Ready', 'Serving')
    for (const name of ['one', 'fork', 'copy']) assert.deepEqual(await listNames(name), ['changed', 'from-map'], name)
  })

  it('lets a fork wait until its source has applied the content', { skip }, async () => {
    const files = { 'templates/a.yaml': HELD_HOOK, 'templates/b.yaml': configMap('after-hook') }
    await host.create('slow', {
      spec: { init: { charts: [{ name: 'a', archive: packageChart(files).toString('base64') }] } },
    })
    await waitFor('slow', 'Initialized', 'Initializing')
    await host.create('of-slow', { spec: { from: { name: 'slow' } } })
    await waitFor('of-slow', 'Ready', 'WaitingForSource', /is still applying spec\.init/)
    const tenant = await connect('slow')
    const body = { metadata: { finalizers: null } }
    await eventually(
      'Helm deletes the hook',
      async () => (await tenant.get(configmaps, 'hook', inDefault)).metadata.deletionTimestamp,
    )
    await tenant.patch(configmaps, 'hook', { type: 'merge', body }, inDefault)
    await waitFor('of-slow', 'Ready', 'Serving')
    assert.deepEqual(await listNames('of-slow'), ['a', 'after-hook'])
  })

  it('names a rejected object, and is not Ready until it is corrected', async () => {
    writeFileSync(host.path('bad.yaml'), configMap('Bad_Name'))
    const { code, stderr } = await run(`create bad --engine dedicated --init ${host.path('bad.yaml')}`)
    assert.equal(code, 1)
    assert.match(stderr, /spec\.init\.manifests\[0\]: ConfigMap default\/Bad_Name: .*Invalid value/)
    await host.create('bad', {
      spec: { engine: 'dedicated', init: { manifests: [{ inline: configMap('Bad_Name') }] } },
    })
    await waitFor(
      'bad',
      'Ready',
      'InitFailed',
      /spec\.init\.manifests\[0\]: ConfigMap default\/Bad_Name: .*Invalid value/,
    )
    assert.match(
      (await run('fork bad of-bad')).stderr,
      /^warning: the fork lacks a part of the source's spec\.init: .*Bad_Name/m,
    )
    await edit('bad', { init: { manifests: [{ inline: WIDGET }] } })
    await waitFor('bad', 'Ready', 'InitFailed', /Widget first: the virtual cluster has no kind Widget/)
    await edit('bad', { init: { manifests: [{ secretKeyRef: { name: 'late', key: 'a' } }] } })
    await waitFor('bad', 'Ready', 'InitFailed', /Secret "late" not found/)
    const labelled = configMap('late').replace('"name"', '"labels":{"a":"top secret"},"name"')
    await host.client.create(secrets, { metadata: { name: 'late' }, stringData: { a: labelled } }, at)
    const { message } = await waitFor('bad', 'Ready', 'InitFailed', /ConfigMap default\/late: .*metadata\.labels/)
    assert.doesNotMatch(message, /top secret/)
    await edit('bad', { init: { manifests: [{ inline: configMap('good') }] } })
    await waitFor('bad', 'Ready', 'Serving')
    await edit('bad', { init: { manifests: [{ inline: 'kind: Pod' }] } })
    await waitFor('bad', 'Initialized', 'InitFailed', /object 1 needs apiVersion/)
    await waitFor('bad', 'Ready', 'Serving')
  })

  it("deletes what Helm's Job has left when an unfinished spec.init is removed", async () => {
    const [tenant, inSystem] = [await connect('bad'), { namespace: 'kube-system' }]
    const metadata = { name: 'tenantry-helm' }
    for (const resource of [resources.serviceaccounts, secrets]) await tenant.create(resource, { metadata }, inSystem)
    await edit('bad', { init: null })
    await eventually('the Secret is deleted', async () => (await tenant.list(secrets, inSystem)).items.length === 0)
  })

  it('takes the content from the class', async () => {
    const spec = { defaults: { init: { manifests: [{ inline: configMap('from-class') }] } } }
    await host.client.create(virtualclusterclasses, { metadata: { name: 'team' }, spec })
    await host.create('classed', { spec: { className: 'team' } })
    await waitFor('classed', 'Ready', 'Serving')
    assert.deepEqual(await listNames('classed'), ['from-class'])
  })

  it("holds back a class's content during an import, also after a restart, and then keeps the imported objects", async () => {
    const manifests = [{ inline: configMap('imported', 'initial') }, { inline: configMap('added') }]
    const spec = { defaults: { init: { manifests } } }
    await host.client.create(virtualclusterclasses, { metadata: { name: 'filled' }, spec })
    // Hosts and virtual clusters have stored the names of this annotation and this ConfigMap. Never adapt them.
    const [annotation, marker] = ['tenantry.dev/importing-from', 'tenantry-imported']
    await host.create('moved', { metadata: { annotations: { [annotation]: 'a' } }, spec: { className: 'filled' } })
    await waitFor('moved', 'Initialized', 'Importing')
    await end(manager, 'SIGTERM')
    await edit('moved', { weight: 2 })
    await startManager()
    await waitFor('moved', 'Initialized', 'Importing')
    await waitFor('moved', 'Ready', 'Serving')
    assert.deepEqual(await listNames('moved'), [])
    const tenant = await connect('moved')
    await tenant.create(configmaps, { metadata: { name: marker } }, { namespace: 'kube-system' })
    await tenant.create(configmaps, JSON.parse(configMap('imported', 'source')), inDefault)
    await end(manager, 'SIGTERM')
    const body = { metadata: { annotations: { [annotation]: null } } }
    await host.client.patch(virtualclusters, 'moved', { type: 'merge', body }, at)
    await startManager()
    await waitFor('moved', 'Initialized', 'Applied')
    assert.deepEqual(await listNames('moved'), ['added', 'imported'])
    assert.equal((await (await connect('moved')).get(configmaps, 'imported', inDefault)).data.value, 'source')
  })

  it(
    'installs and upgrades charts with Helm, after the objects of their namespace and before those of their kinds',
    { skip },
    async () => {
      const archive = packageChart({
        'crds/widgets.yaml': CRD,
        'templates/namespace.yaml': '{apiVersion: v1, kind: Namespace, metadata: {name: shop}}',
        'templates/check.yaml':
          '{{ if not (lookup "v1" "ConfigMap" "shop" "licence") }}{{ fail "no licence" }}{{ end }}',
      })
      const index = JSON.stringify({ entries: { hello: [{ version: '1.0.0', urls: ['hello-1.0.0.tgz'] }] } })
      const repository = cleanup.use(
        createServer(({ url, headers }, response) =>
          response
            .writeHead(headers.authorization === `Basic ${btoa('me:word')}` ? 200 : 401)
            .end(url === '/charts/index.yaml' ? index : archive),
        ),
      )
      await once(repository.listen(0, '127.0.0.1'), 'listening')
      await host.client.create(
        secrets,
        { metadata: { name: 'repo' }, stringData: { username: 'me', password: 'word' } },
        at,
      )
      const repo = `http://127.0.0.1:${repository.address().port}/charts`
      const chart = { name: 'web', namespace: 'shop', chart: 'hello', repo, credentialsSecret: 'repo' }
      const manifests = [{ inline: WIDGET }, { inline: configMap('licence', '1', 'shop') }]
      await host.create('charts', { spec: { init: { manifests, charts: [chart] } } })
      await waitFor('charts', 'Ready', 'Serving')
      const tenant = await connect('charts')
      const read = async () => (await tenant.get(configmaps, 'web', { namespace: 'shop' })).data
      await tenant.get(widgets, 'first')
      assert.deepEqual(await read(), { greeting: 'hello', revision: '1' })
      await edit('charts', { init: { charts: [{ ...chart, values: 'greeting: bad' }] } })
      await waitFor('charts', 'Initialized', 'InitFailed', /charts\[0\]: release shop\/web: .*the greeting is bad/)
      await edit('charts', { init: { charts: [{ ...chart, values: 'greeting: hi' }] } })
      await waitFor('charts', 'Initialized', 'Applied')
      assert.deepEqual(await read(), { greeting: 'hi', revision: '2' })
    },
  )

  it("does not let a chart's schema read a file of the manager", { skip }, async () => {
    writeFileSync(host.path('private.json'), JSON.stringify({ required: ['content-of-the-file'] }))
    const schema = JSON.stringify({ $ref: `file://${host.path('private.json')}` })
    writeFileSync(host.path('hello-1.0.0.tgz'), packageChart({ 'values.schema.json': schema }))
    await succeed(`create schema --init ${host.path('hello-1.0.0.tgz')}`)
    assert.deepEqual(await listNames('schema'), ['hello'])
  })

  it('does not let the local Helm follow a redirect of the API server', { skip }, async (t) => {
    const requests = { api: 0, other: 0 }
    const other = cleanup.use(createServer((_, response) => response.end(String(++requests.other))))
    const { clientCertificate: cert, clientKey: key } = parseKubeconfig(host.kubeconfig)
    const api = cleanup.use(
      createTlsServer({ cert, key }, (_, response) =>
        response.writeHead(302, { location: `http://127.0.0.1:${other.address().port}/${++requests.api}` }).end(),
      ),
    )
    for (const server of [other, api]) await once(server.listen(0, '127.0.0.1'), 'listening')
    const { PATH } = process.env
    process.env.PATH = `${host.path('bin')}:${PATH}`
    t.after(() => void (process.env.PATH = PATH))
    const connection = { server: `https://127.0.0.1:${api.address().port}`, insecureSkipTlsVerify: true, token: 'a' }
    const jobs = new JobReservations(() => Infinity)
    const target = { client: host.client, connection, jobs, clock: systemClock, signal: t.signal, onWait() {} }
    const spec = { name: 'a', archive: packageChart().toString('base64') }
    await assert.rejects(
      createLocalInstaller(2 ** 30)(target, { spec, namespace: 'default', timeoutMs: 1000, values: [] }),
    )
    assert.deepEqual([requests.api > 0, requests.other], [true, 0])
  })

  it('ends a local Helm that exceeds its memory', { skip }, async () => {
    const archive = packageChart({ 'templates/large.yaml': '# {{ repeat 900000000 "a" | sha256sum }}' }).toString(
      'base64',
    )
    await host.create('large', { spec: { init: { charts: [{ name: 'a', archive }] } } })
    await waitFor('large', 'Ready', 'InitFailed', /Helm needs more than the 102 MiB/)
    await edit('large', { init: null })
  })

  it('rejects a chart that is a path or an option', async () => {
    for (const chart of [host.path('hello-1.0.0.tgz'), '../hello', '--help', `file://${host.path('hello-1.0.0.tgz')}`])
      await assert.rejects(
        host.create('path', { spec: { init: { charts: [{ name: 'a', chart }] } } }),
        /charts\[0\]\.chart/,
      )
  })
})

test('createVirtualCluster resolves after spec.init is applied, and rejects with its failure', async () => {
  await using host = await createCluster()
  await using ready = await createVirtualCluster({
    host,
    name: 'a',
    init: { manifests: [{ inline: configMap('app') }] },
  })
  assert.equal((await ready.client.get(configmaps, 'app', inDefault)).data.value, '1')
  await assert.rejects(
    createVirtualCluster({ host, name: 'b', init: { manifests: [{ inline: WIDGET }] } }),
    /Widget first/,
  )
  const charts = [{ name: 'a', chart: 'hello' }]
  await assert.rejects(createVirtualCluster({ host, name: 'c', init: { charts } }), /charts\[0\]\.repo: set the URL/)
})
