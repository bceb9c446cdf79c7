/** The contract of an engine, on the packed engine and on both launchers of the remote engine. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { mock, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { buildSpec, createEngineOptions, holdConnections, testEngine } from '../../src/manager/engines/engine.suite.ts'
import { ChildLauncher } from '../../src/manager/engines/launchers/child/launcher.ts'
import { PodLauncher } from '../../src/manager/engines/launchers/pod/launcher.ts'
import { PackedEngine } from '../../src/manager/engines/packed/engine.ts'
import { RemoteEngine } from '../../src/manager/engines/remote/engine.ts'
import { POD_TEMPLATE_NAME } from '../../src/manager/engines/remote/protocol.ts'
import { startHost } from '../../src/manager/setup.ts'
import { startPod } from '../compatibility/control-plane-pod.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { findChildByTitle } from '../support/process-title.ts'

/** The test decides when the last started cluster leaves memory. */
function createPackedEngine(options) {
  let resident
  const unloader = { add: (one) => void (resident = one), remove() {}, makeRoom() {}, checkSoon() {}, close() {} }
  const engine = new PackedEngine({ ...options, unloading: { unloader, isSyncIdle: () => true } })
  return { engine, unload: () => resident.unload() }
}

testEngine('packed engine', async (options) => {
  const { engine, unload } = createPackedEngine(options)
  const crash = async (plane) => {
    await unload()
    mock.method(options.runtime.store, 'open', () => Promise.reject(new Error('disk I/O error')), { times: 1 })
    await assert.rejects(plane.admin.list(resources.namespaces))
  }
  return { engine, spec: buildSpec('packed'), crash }
})

function createChildEngine(options) {
  const neverStartsSpare = { after: () => () => undefined }
  const launcher = new ChildLauncher(neverStartsSpare, join(options.auditDir, 'cache'), { directory: options.auditDir })
  return new RemoteEngine(options, launcher)
}

const signalChild = (signal) => process.kill(findChildByTitle('tenantry cluster teams/red'), signal)

testEngine('remote engine with child processes', async (options) => ({
  engine: createChildEngine(options),
  spec: buildSpec('dedicated'),
  crash: () => signalChild('SIGKILL'),
}))

for (const [event, skip, end] of [
  ['crashes', false, () => signalChild('SIGKILL')],
  ['does not respond to the stop', SKIP_VARIANT, (plane) => plane[Symbol.asyncDispose]()],
  ['stays frozen', SKIP_VARIANT, async (plane) => assert.match(await plane.exited, /killed by the manager/)],
] as const)
  test(`RemoteEngine closes the connections on their way to a child process that ${event}`, { skip }, async () => {
    await using cleanup = new AsyncDisposableStack()
    const engine = cleanup.adopt(createChildEngine(await createEngineOptions(cleanup)), (one) => one.close())
    const spec = { ...buildSpec('dedicated'), proxy: { port: 443, mayServe: () => true } }
    await using plane = await engine.start(spec, new AbortController().signal)
    const { sockets, outcomes } = await holdConnections(4)
    signalChild('SIGSTOP')
    for (const socket of sockets) plane.adopt(socket)
    await end(plane)
    assert.deepEqual(new Set(await outcomes), new Set(['ECONNRESET']))
  })

testEngine('remote engine with pods', async (options, cleanup) => {
  const { client } = cleanup.use(await startHost(options.runtime, { nodes: 0, controllers: 'envtest' }))
  const where = { namespace: 'default' }
  const template = { spec: { containers: [{ name: 'control-plane', image: 'tenantry' }] } }
  await client.create(resources.podtemplates, { metadata: { name: POD_TEMPLATE_NAME }, template }, where)
  const engine = new RemoteEngine(options, new PodLauncher({ ...where, clock: options.runtime.clock, onChange() {} }))
  await engine.open(client)
  const spec = buildSpec('dedicated')
  const secret = await eventually('the pod has a Secret', async () => {
    await engine.place(spec)
    return (await client.list(resources.secrets, where)).items[0]
  })
  const { name } = secret.metadata
  const status = {
    phase: 'Running',
    podIP: await startPod(cleanup, secret),
    conditions: [{ type: 'Ready', status: 'True' }],
  }
  await client.patch(resources.pods, name, { type: 'merge', body: { status } }, { ...where, subresource: 'status' })
  const pod = await eventually('the pod is chosen', async () => (await engine.place(spec)).pod)
  return { engine, spec: { ...spec, pod }, crash: () => client.delete(resources.pods, name, where) }
})

test('a packed control plane keeps its changed settings when it is loaded again', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { engine, unload } = createPackedEngine(await createEngineOptions(cleanup))
  const spec = { ...buildSpec('packed'), proxy: { port: 443, mayServe: () => true } }
  await using plane = await engine.start(spec, new AbortController().signal)
  const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'web' }] } }
  const create = () => plane.admin.create(resources.pods, pod, { namespace: 'default' })
  await plane.admin.list(resources.namespaces)
  await plane.configure({ ...spec, pods: { ...spec.pods, isolation: { podSecurity: 'restricted' } } })
  await assert.rejects(create(), /restricted/)
  await unload()
  await assert.rejects(create(), /restricted/)
})
