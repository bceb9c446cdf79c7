/** The memory of a manager together with its jobs and its dedicated control planes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { PROCESS_BYTES } from '../../src/manager/memory/shares.ts'
import { eventually } from '../support/eventually.ts'
import { connectTenant, MIB } from '../support/filling.ts'
import { at, deploy, ManagedHost } from '../support/managers.ts'
import { MemoryCgroup, skipWithoutCgroups } from '../support/memory-cgroup.ts'
import { readCondition, waitForReason } from '../support/quarantine.ts'

const skip = skipWithoutCgroups()
const range = (length) => Array.from({ length }, (_, i) => i)

async function startManager(t, limitBytes) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const host = stack.use(await ManagedHost.start())
  const cgroup = stack.use(new MemoryCgroup(limitBytes))
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const places = ['--kubeconfig', host.path('kubeconfig'), '--data-dir', host.path('data')]
  await cgroup.startTenantry(['manager', ...places, '--local-calls', '--allow-calls', '127.0.0.1/32'])
  const connect = async (name) => stack.adopt(await connectTenant(host, name), (client) => client.close())
  await host.create('first')
  await deploy(await connect('first'))
  const baseBytes = cgroup.peakBytes
  const assertGrowth = (maxBytes) => {
    t.diagnostic(`the peak grew by ${(cgroup.peakBytes - baseBytes) >> 20} of ${maxBytes >> 20} MiB`)
    assert.deepEqual([cgroup.oomKills, cgroup.peakBytes - baseBytes <= maxBytes], [0, true])
  }
  return { host, connect, assertGrowth }
}

test('the dedicated control planes that a manager admits stay within their size in use', { skip }, async (t) => {
  const { host, connect, assertGrowth } = await startManager(t, 512 * MIB)
  const schema = { openAPIV3Schema: { type: 'object' } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const spec = { group: 'example.com', scope: 'Cluster', names: { kind: 'Note', plural: 'notes' }, versions }
  for (let count = 0; ; count++) {
    const name = `d${count}`
    await host.create(name, { spec: { engine: 'dedicated' } })
    const { reason } = await eventually('the manager decides', () => readCondition(host, name, 'Ready'))
    if (reason === 'InsufficientMemory' && count > 1) return assertGrowth(count * PROCESS_BYTES)
    const client = await connect(name)
    await deploy(client)
    await client.create(resources.customresourcedefinitions, { metadata: { name: 'notes.example.com' }, spec })
    for (const path of ['/openapi/v2', '/openapi/v3/api/v1']) await client.raw('GET', path)
    const data = { a: 'x'.repeat(600_000) }
    await client.create(resources.configmaps, { metadata: { name: 'a' }, data }, { namespace: 'default' })
    await client.list(resources.configmaps)
  }
})

const formatNote = (spec) => `{apiVersion: example.com/v1, kind: Note, metadata: {name: a}, spec: ${spec}}`

test('the largest manifests are parsed within 128 MiB', { skip }, async (t) => {
  const { host, assertGrowth } = await startManager(t, 1024 * MIB)
  // Wide characters double a string, and the last job needs the most memory while all other objects are held.
  const text = `\u20ac${'x'.repeat(1e6)}`
  const specs = [...range(5).map(() => `[&a ${text}, *a]`), `[${'{},  '.repeat(200_000)}]`]
  const manifests = []
  for (const [i, spec] of specs.entries()) {
    await host.client.create(
      resources.secrets,
      { metadata: { name: `s${i}` }, stringData: { a: formatNote(spec) } },
      at,
    )
    manifests.push({ secretKeyRef: { name: `s${i}`, key: 'a' } })
  }
  await host.create('a', { spec: { init: { manifests } } })
  await waitForReason(host, 'a', 'InitFailed', 'Ready')
  assert.match((await readCondition(host, 'a', 'Ready')).message, /no kind Note/)
  assertGrowth(128 * MIB)
})

test('the largest repository index is read within 128 MiB', { skip }, async (t) => {
  const { host, assertGrowth } = await startManager(t, 1024 * MIB)
  const describe = (i) =>
    `  c${i}:\n  - version: 1.0.0\n    urls: [c${i}.tgz]\n    description: \u20ac${'x'.repeat(1000)}\n`
  const index = `apiVersion: v1\nentries:\n${range(31_000).map(describe).join('')}`
  await using server = createServer(({ url }, response) =>
    url === '/index.yaml' ? response.end(index) : response.writeHead(404).end(),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const charts = [{ name: 'a', chart: 'c7', repo: `http://127.0.0.1:${server.address().port}` }]
  await host.create('a', { spec: { init: { charts } } })
  await waitForReason(host, 'a', 'InitFailed', 'Ready')
  assert.match((await readCondition(host, 'a', 'Ready')).message, /c7\.tgz responded with status 404/)
  assertGrowth(128 * MIB)
})

test("the objects that a job returns count in the manager's budget", async () => {
  await using host = await ManagedHost.start()
  await using _ = await host.manager('data', { memoryLimitBytes: 32 * MIB })
  const inline = formatNote(`[&a ${'x'.repeat(10_000)}${', *a'.repeat(200)}]`)
  await host.create('a', { spec: { init: { manifests: [{ inline: `${inline}\n---\n${inline}` }] } } })
  await waitForReason(host, 'a', 'InitFailed', 'Ready')
  const { message } = await readCondition(host, 'a', 'Ready')
  assert.match(message, /spec\.init in the namespace tenantry exceeded the manager's memory budget/)
})
