/** What a manager does for its clients' connections and when its measured memory is short, seen through real connections. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2'
import { test, type TestContext } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Client } from '../../src/client/contract.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { compileSchema, type SchemaProps } from '../../src/machinery/schema/index.ts'
import type { ManagerSetup } from '../../src/manager/setup.ts'
import { eventually } from '../support/eventually.ts'
import { buildSecret, MIB } from '../support/filling.ts'
import { ManagedHost } from '../support/managers.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void
const inDefault = { namespace: 'default' }

interface Tenant {
  readonly admin: Client
  /** Opens a connection that is closed with the test. */
  connect(): ClientHttp2Session
}

async function startTenants(t: TestContext, names: readonly string[], setup: Partial<ManagerSetup>): Promise<Tenant[]> {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const host = stack.use(await ManagedHost.start())
  const { manager } = stack.use(await host.manager('data', setup))
  const start = async (name: string): Promise<Tenant> => {
    const { metadata } = await host.create(name)
    await host.phase(name, 'Running')
    const { admin, kubeconfig } = manager.controlPlane(metadata.uid!)!
    const { server, ca, clientCertificate: cert, clientKey: key } = parseKubeconfig(kubeconfig)
    const open = () => connect(server, { ca, cert, key }).on('error', () => undefined)
    return { admin, connect: () => stack.adopt(open(), (session) => session.destroy()) }
  }
  return Promise.all(names.map(start))
}

async function get(session: ClientHttp2Session, path: string, headers: object = {}) {
  const stream = session.request({ ':path': path, ...headers }).on('error', () => undefined)
  const [response] = await once(stream, 'response')
  return { stream, status: response[':status'] as number }
}

const readText = async (stream: ClientHttp2Stream): Promise<string> =>
  (await stream.setEncoding('utf8').toArray()).join('')

/** Makes the process exceed the threshold of a manager with a small limit, until the result is disposed of. */
function fillMemory(): Disposable {
  // Pages that are never written count as buffers, but take no memory of the machine.
  const ballast = [new ArrayBuffer(1024 * MIB)]
  return { [Symbol.dispose]: () => void ballast.pop() }
}

/** Stores a large Secret and returns a function that reads it. The process measures its memory after every few reads. */
async function prepareAllocations(tenant: Tenant): Promise<() => Promise<unknown>> {
  await tenant.admin.create(resources.secrets, buildSecret('large', MIB), inDefault)
  const session = tenant.connect()
  return async () => readText((await get(session, '/api/v1/namespaces/default/secrets/large')).stream)
}

test('a virtual cluster with too many connections and watches gets 429, while another one serves', async (t) => {
  const [greedy, quiet] = await startTenants(t, ['greedy', 'quiet'], { memoryLimitBytes: 384 * MIB })
  const WATCH = '/api/v1/namespaces/default/secrets?watch=1'
  const sessions: ClientHttp2Session[] = []
  const padding = { 'x-padding': 'x'.repeat(50_000) }
  let count = 0
  // Long headers fill the share quickly, and plain watches take the rest, which a connection could still fit into.
  for (const headers of [padding, {}]) {
    let watch
    do {
      assert.ok(count < 1000, 'the watches are not bounded')
      if (count++ % 200 === 0) sessions.push(greedy!.connect())
      watch = await get(sessions.at(-1)!, WATCH, headers)
    } while (watch.status === 200)
    assert.equal(watch.status, 429)
  }

  const rejected = await get(greedy!.connect(), '/version')
  assert.equal(rejected.status, 429)
  assert.match(await readText(rejected.stream), /open connections and watches of this cluster .* close some/)
  for (let i = 0; i < 30; i++) assert.equal((await get(quiet!.connect(), WATCH)).status, 200)

  for (const session of sessions) session.destroy()
  await eventually(
    'the closed watches no longer count',
    async () => (await get(greedy!.connect(), WATCH, padding)).status === 200,
  )
})

test('when memory is short, a watch whose client does not read is aborted, and a watch that is read continues', async (t) => {
  const [tenant] = await startTenants(t, ['red'], { memoryLimitBytes: 1024 * MIB })
  const WATCH = '/api/v1/namespaces/default/secrets?watch=1'
  const session = tenant!.connect()
  // Together they are behind by more than a cluster may keep. None of them exceeds the buffer limit of a watch.
  const stalled = await Promise.all(Array.from({ length: 40 }, async () => (await get(session, WATCH)).stream))
  const { stream: reading } = await get(tenant!.connect(), '/api/v1/namespaces/default/configmaps?watch=1')
  let received = ''
  reading.setEncoding('utf8').on('data', (text: string) => (received += text))
  const countAborted = () => stalled.filter((stream) => stream.closed).length
  const allocate = await prepareAllocations(tenant!)
  for (let i = 0; i < 5; i++) await allocate()
  assert.equal(countAborted(), 0)

  {
    using _ballast = fillMemory()
    await eventually('stalled watches are aborted', () => allocate().then(() => countAborted() >= 20))
  }
  await tenant!.admin.create(
    resources.configmaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'later' } },
    inDefault,
  )
  await eventually('the watch that is read gets the next event', () => received.includes('"name":"later"'))
})

test('when memory is short, a compiled CRD schema is dropped, and it validates as before', async (t) => {
  const [tenant] = await startTenants(t, ['red'], { memoryLimitBytes: 1024 * MIB })
  const { admin } = tenant!
  const spec = { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self < 10' }] }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
  const crd = await admin.create(resources.customresourcedefinitions, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: false }
  const create = (value: number) =>
    admin.create(widgets, {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { generateName: 'w' },
      spec: value as never,
    })
  await eventually('the CRD is served', () => create(1))
  // A process shares one compiled schema among all users of the same text.
  const compiled = new WeakRef(compileSchema(crd['spec']!.versions[0].schema.openAPIV3Schema as SchemaProps))
  const allocate = await prepareAllocations(tenant!)
  const isDropped = async (): Promise<boolean> => {
    await allocate()
    collectGarbage()
    return compiled.deref() === undefined
  }
  for (let i = 0; i < 3; i++) assert.equal(await isDropped(), false)

  {
    using _ballast = fillMemory()
    await eventually('the compiled schema is dropped', isDropped)
  }
  await create(2)
  await assert.rejects(create(11), { code: 422, message: /failed rule: self < 10/ })
})
