import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { put } from '../../store/contract.suite.ts'
import { memoryStore } from '../../store/memory.ts'
import { ResponseTooLargeError } from '../dial/buffered-request.ts'
import { checkAvailability } from './availability.ts'
import { Backends } from './backend.ts'
import { MAX_DISCOVERY_BYTES, MAX_LEGACY_RESOURCES, RemoteDiscovery } from './remote-discovery.ts'
import { MAX_OPENAPI_BYTES, RemoteOpenApi } from './remote-openapi.ts'

const LONG = 'a'.repeat(1_000_000)
const listRemotes = (length) =>
  Array.from({ length }, (_, n) => ({
    name: `v1.g${n}`,
    group: `g${n}`,
    version: 'v1',
    service: { namespace: 'default', name: `s${n}`, port: 443 },
    available: true,
  }))

/** @param find returns the document for a path, or undefined for 404 */
function start(Cache, find) {
  const warnings = []
  const conditional = []
  const call = async (remote, path, { headers }) => {
    if (headers['if-none-match']) conditional.push(remote.name)
    const found = find(remote, path)
    const responseHeaders = { 'content-type': headers.accept, etag: 'a' }
    return { status: found ? 200 : 404, headers: responseHeaders, body: Buffer.from(JSON.stringify(found ?? {})) }
  }
  return {
    cache: new Cache({ call }, { warn: (text, { error = '' } = {}) => warnings.push(text + error) }),
    warnings,
    conditional,
  }
}

const buildDiscovery = (name) => ({
  items: [{ metadata: { name }, versions: [{ version: 'v1', resources: [{ resource: LONG }] }] }],
})

for (const [form, find] of Object.entries({
  aggregated: ({ group }) => buildDiscovery(group),
  legacy: (_, path) => (path === '/apis' ? undefined : { resources: [{ name: LONG }] }),
}))
  test(`RemoteDiscovery bounds the ${form} entries of all servers, and reuses the room of a deleted one`, async () => {
    const { cache, warnings } = start(RemoteDiscovery, find)
    const remotes = listRemotes(Math.ceil(MAX_DISCOVERY_BYTES / LONG.length))
    for (const remote of [...remotes, remotes[0]]) await cache.refresh(remote)
    assert.equal(cache.entry(remotes[0]).freshness, 'Current')
    assert.deepEqual(cache.entry(remotes.at(-1)), { version: 'v1', freshness: 'Stale' })
    assert.match(warnings.join(), /^[^,]*limit of 4 MiB/)
    cache.keep(remotes.slice(1))
    await cache.refresh(remotes.at(-1))
    assert.equal(cache.entry(remotes.at(-1)).freshness, 'Current')
  })

test('RemoteDiscovery bounds the cached responses, which also list other groups', async () => {
  const { cache, conditional } = start(RemoteDiscovery, () => buildDiscovery('other'))
  const remotes = listRemotes(6)
  for (const remote of [...remotes, ...remotes]) await cache.refresh(remote)
  assert.equal(conditional.length, Math.floor(MAX_DISCOVERY_BYTES / LONG.length))
})

test('RemoteOpenApi counts the v3 indexes in its limit', async () => {
  const { cache, warnings } = start(RemoteOpenApi, ({ group }, path) => {
    const paths = { [`apis/${group}/v1`]: { serverRelativeURL: `/openapi/v3/apis/${group}/v1?${LONG}` } }
    return path === '/openapi/v3' ? { paths } : undefined
  })
  const remotes = listRemotes(Math.ceil(MAX_OPENAPI_BYTES / LONG.length))
  for (const remote of remotes) await cache.refresh([remote])
  assert.ok(cache.url(remotes[0]))
  assert.ok(cache.url(remotes.at(-1)) === undefined)
  assert.match(warnings[0], /limit of 16 MiB/)
})

test('RemoteDiscovery converts no legacy document with too many resources, and logs the cause', async () => {
  const resources = Array.from({ length: MAX_LEGACY_RESOURCES + 1 }, (_, n) => ({ name: `r${n}` }))
  const { cache, warnings } = start(RemoteDiscovery, (_, path) => (path === '/apis' ? undefined : { resources }))
  const [remote] = listRemotes(1)
  await cache.refresh(remote)
  assert.equal(cache.entry(remote).freshness, 'Stale')
  assert.match(warnings[0], /g0\/v1 lists more than 2048 resources/)
  resources.pop()
  await cache.refresh(remote)
  assert.equal(cache.entry(remote).resources.length, MAX_LEGACY_RESOURCES)
})

test('Backends passes a response on only in a time slice of the cluster', async () => {
  const slice = Promise.withResolvers()
  const backends = new Backends({ dialer: { call: async () => 'response' }, yieldIfDue: () => slice.promise })
  const response = backends.call(listRemotes(1)[0], '/apis', {})
  assert.equal(await Promise.race([response, setImmediate('waits')]), 'waits')
  slice.resolve()
  assert.equal(await response, 'response')
})

test('checkAvailability tries other endpoints, but does not download an oversized response again', async (t) => {
  const range = await memoryStore().open('a')
  await range.write([put('core/services/default/s0', '{"metadata":{},"spec":{"type":"ExternalName"}}')])
  const countCalls = async (cause) => {
    const call = t.mock.fn(() => Promise.reject(new Error('failed', { cause })))
    assert.equal((await checkAvailability(range, { call }, listRemotes(1)[0])).reason, 'FailedDiscoveryCheck')
    return call.mock.callCount()
  }
  assert.deepEqual([await countCalls(new Error('EOF')), await countCalls(new ResponseTooLargeError())], [5, 1])
})
