/** Initial content meets the limits of an API write, and bad content fails only its own job. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, describe, it } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { openWire } from '../../src/manager/init/wire.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { liftQuarantine, readCondition, stopSyncByQuarantine, waitForReason } from '../support/quarantine.ts'

/** A ConfigMap whose aliases stand for this many times 10 KB. */
const formatMap = (name, count) =>
  `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}, data: {a: &a ${'a'.repeat(10_000)}, ${Array.from({ length: count - 1 }, (_, i) => `k${i}: *a`).join(', ')}}}`
const formatMaps = (prefix, megabytes) =>
  Array.from({ length: megabytes }, (_, i) => formatMap(`${prefix}${i}`, 100)).join('\n---\n')
const formatPod = (name, cpu) =>
  `{apiVersion: v1, kind: Pod, metadata: {name: ${name}}, spec: {containers: [{name: a, image: a, resources: {limits: {cpu: ${cpu}}}}]}}`

async function listen(t, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

describe('spec.init', () => {
  const cleanup = new AsyncDisposableStack()
  let host
  before(async () => {
    host = cleanup.use(await ManagedHost.start())
    const options = { memoryLimitBytes: 1 << 30, egress: { allowed: ['127.0.0.1/32'], outside: false } }
    cleanup.use(await host.manager('data', options))
    const isolation = { quota: { pods: '1' }, limits: [{ type: 'Container', max: { cpu: '1' } }] }
    const spec = { defaults: { storeLimit: '2Mi', isolation } }
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'small' }, spec })
    await host.create('a', { spec: { className: 'small' } })
  })
  after(() => cleanup.disposeAsync())

  const setInit = (init) =>
    host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body: { spec: { init } } }, at)
  const waitForMessage = (message) =>
    eventually(
      'the condition has the cause',
      async () => (assert.match((await readCondition(host, 'a', 'Initialized')).message, message), true),
    )

  for (const [limit, texts, message] of [
    ['the limits of the class', [formatPod('a', 2)], /Pod a: .*maximum cpu/],
    ['the quota of the class', [formatPod('a', 1), formatPod('b', 1)], /manifests\[1\]: Pod b: .*exceeded quota/],
    ['the store limit of the class', [formatMaps('a', 3)], /exceeded store limit/],
    ['the size of a request', [formatMap('a', 350)], /ConfigMap a is larger than the 3 MiB/],
    ['the decoded size', [formatMap('a', 5000)], /exceeds the limit of 8 MiB/],
    ['the depth of a request', [`{"a": ${'['.repeat(20_000)}${']'.repeat(20_000)}}`], /depth|deep/i],
    ['the size of all manifests', ['a', 'b', 'c'].map((one) => formatMaps(one, 6)), /more than 12 MiB/],
  ] as const)
    it(`fails beyond ${limit}`, async () => {
      await setInit({ manifests: texts.map((inline) => ({ inline })) })
      await waitForMessage(message)
    })

  it('fails beyond the size of the referenced objects', async () => {
    const names = Array.from({ length: 9 }, (_, i) => `large${i}`)
    const data = { a: '', other: 'x'.repeat(1e6) }
    for (const name of names) await host.client.create(resources.configmaps, { metadata: { name }, data }, at)
    await setInit({ manifests: names.map((name) => ({ configMapKeyRef: { name, key: 'a' } })) })
    await waitForMessage(/ConfigMaps and Secrets with more than 8 MiB/)
  })

  it('ends a download when the cluster is quarantined, and resumes when that is lifted', async (t) => {
    const repository = createServer()
    const requested = once(repository, 'request')
    await setInit({ manifests: null, charts: [{ name: 'a', chart: `${await listen(t, repository)}/a.tgz` }] })
    const [, response] = await requested
    await Promise.all([once(response, 'close'), stopSyncByQuarantine(host, 'a')])
    await waitForReason(host, 'a', 'Quarantined', 'Initialized')
    repository.on('request', (_, again) => again.end(Buffer.alloc(33 << 20)))
    await liftQuarantine(host, 'a')
    await waitForMessage(/a\.tgz is larger than 32 MiB/)
  })

  it('does not read a response that is larger than any object', async (t) => {
    const server = await listen(
      t,
      createServer((_, response) => response.end(Buffer.alloc(5 << 20))),
    )
    const wire = openWire({ server }, () => undefined)
    t.after(() => wire.close())
    await assert.rejects(wire.call({ method: 'GET', path: '/apis/a/v1' }), /size|large/)
  })
})
