/** Webhooks of hostile tenants: their responses, and their effect on other tenants. */
import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { suite, test } from 'node:test'
import type { TestContext } from 'node:test'
import { DialPools } from '../../src/apiserver/dial/dialer.ts'
import { httpsServer } from '../../src/apiserver/dial/fixture.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { startCluster } from '../../src/cluster/cluster.ts'
import type { Cluster } from '../../src/cluster/contract.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { memoryStore } from '../../src/store/memory.ts'
import { eventually } from '../support/eventually.ts'
import { longestTick, slowness, spent } from '../../src/machinery/time-fixture.ts'

const silent = { debug() {}, info() {}, warn() {}, error() {}, child: () => silent }
const MAPS = '/api/v1/namespaces/default/configmaps'
const MI = 1024 * 1024
/** The maximum webhook timeout in seconds. */
const LONGEST = 30

interface CallResult {
  readonly code: number
  readonly body: { readonly message?: string; readonly reason?: string; readonly data?: Record<string, string> }
}

/** An admin's requests over TLS. */
function admin(t: TestContext, { kubeconfig }: Cluster) {
  const { server, ca, clientCertificate, clientKey } = parseKubeconfig(kubeconfig)
  const dialer = new DialPools({ lanes: { own: 1000, each: 1000 }, memory: { own: 512 * MI } }).createDialer({
    cluster: 'test',
    services: { resolve: () => ({ host: '', port: 0 }) },
  })
  t.after(() => dialer.close())
  return async (method: string, path: string, body?: object): Promise<CallResult> => {
    const mark = path.indexOf('?')
    const response = await dialer.call({
      destination: { url: server + (mark < 0 ? path : path.slice(0, mark)) },
      ...(mark < 0 ? {} : { query: path.slice(mark + 1) }),
      caBundle: ca!,
      client: { certificate: clientCertificate!, key: clientKey! },
      method,
      headers: { 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      timeout: 60_000,
    })
    return { code: response.status, body: JSON.parse(response.body.toString()) as CallResult['body'] }
  }
}

async function clusters(t: TestContext, ...names: string[]) {
  const runtime = new Runtime({ log: silent, store: memoryStore() })
  const all = await Promise.all(
    names.map((name) => startCluster({ runtime, id: name, name, controllers: () => [], logs: () => '' })),
  )
  t.after(async () => {
    await Promise.all(all.map((cluster) => cluster.stop()))
    await runtime.close()
  })
  const [first, second] = all.map((cluster) => admin(t, cluster))
  return { runtime, first: first!, second: second ?? first! }
}

const configuration = (kind: 'Mutating' | 'Validating', urls: readonly string[], more: object = {}) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: `${kind}WebhookConfiguration`,
  metadata: { name: 'hostile' },
  webhooks: urls.map((url, i) => ({
    name: `h${i}.example.com`,
    clientConfig: { url },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    ...more,
  })),
})

const path = (kind: 'Mutating' | 'Validating') =>
  `/apis/admissionregistration.k8s.io/v1/${kind.toLowerCase()}webhookconfigurations`

const map = (name: string, data: object = { a: '1' }) => ({ metadata: { name }, data })

suite('hostile webhooks', () => {
  test('one tenant whose webhooks all hang delays no other tenant, and not its own other requests', async (t) => {
    const never = await httpsServer(t, () => undefined)
    const { runtime, first: hostile, second: good } = await clusters(t, 'hostile', 'good')
    const caBundle = Buffer.from(never.ca).toString('base64')
    const clientConfig = { url: never.url, caBundle }
    const created = await hostile(
      'POST',
      path('Validating'),
      configuration('Validating', [never.url], { clientConfig, timeoutSeconds: LONGEST }),
    )
    assert.equal(created.code, 201, String(created.body.message))
    /** CPU time is measured, because wall-clock time depends on the machine's load. */
    const measure = async (what: string): Promise<number> => {
      const times: number[] = []
      for (let i = 0; i < 60; i++) {
        const before = spent()
        assert.equal((await good('POST', MAPS, map(`${what}-${i}`))).code, 201)
        assert.equal((await good('GET', `${MAPS}/${what}-${i}`)).code, 200)
        times.push(spent() - before)
      }
      times.sort((a, b) => a - b)
      t.diagnostic(`${what}: create and get take ${times[30]!.toFixed(1)} ms, 95th ${times[57]!.toFixed(1)} ms`)
      return times[30]!
    }
    const alone = await measure('alone')
    let ended = 0
    const hanging = Array.from({ length: 200 }, (_, i) =>
      hostile('POST', MAPS, map(`hung-${i}`)).finally(() => ended++),
    )
    // All calls are in flight and hold their connections.
    await eventually('all webhook calls hang', () => {
      const { running, waiting } = runtime.dials.load
      return running === 64 && waiting >= 100
    })
    // There are 64 seats in total, and more requests of one tenant wait for webhooks. None of them holds a seat.
    assert.ok(runtime.fairShare.load.seats < 8, `${runtime.fairShare.load.seats} seats`)
    const underLoad = await measure('beside')
    assert.equal(ended, 0, 'no request has waited for a hanging webhook')
    assert.ok(underLoad < Math.max(20, 5 * alone), `${underLoad} ms, ${alone} ms alone`)
    assert.equal((await hostile('GET', '/api/v1/namespaces/default')).code, 200)
    assert.ok(runtime.dials.load.running > 0, 'the tenant’s reads are still served')

    const ending = setInterval(() => never.server.closeAllConnections(), 50)
    const responses = await Promise.all(hanging)
    clearInterval(ending)
    const texts = responses.map(({ code, body }) => `${code} ${body.reason} ${body.message}`)
    const failed =
      /^500 InternalError .*: (?:EOF|read: connection reset by peer|write: broken pipe|context deadline exceeded)$/
    assert.deepEqual(
      texts.filter((text) => !failed.test(text)),
      [],
    )
  })

  const flood = (response: ServerResponse, head = ''): void => {
    response.setHeader('content-type', 'application/json')
    response.write(head)
    const chunk = Buffer.alloc(64 * 1024, ' ')
    const more = () => {
      while (!response.destroyed && response.write(chunk));
      if (!response.destroyed) response.once('drain', more)
    }
    more()
  }

  test('endless responses use bounded memory and count as a webhook failure', async (t) => {
    const server = await httpsServer(t, (_, response) => flood(response, '{"kind":'))
    const { first: sendRaw } = await clusters(t, 'flooded')
    const caBundle = Buffer.from(server.ca).toString('base64')
    const urls = Array.from({ length: 8 }, () => server.url)
    const hooks = configuration('Validating', urls).webhooks.map((hook) => ({
      ...hook,
      clientConfig: { url: server.url, caBundle },
      timeoutSeconds: LONGEST,
    }))
    assert.equal(
      (await sendRaw('POST', path('Validating'), { ...configuration('Validating', urls), webhooks: hooks })).code,
      201,
    )
    const why = 'failed calling webhook "h\\d.example.com": failed to call webhook: Post "https:.*'
    const one = await sendRaw('POST', MAPS, map('one'))
    assert.match(one.body.message!, new RegExp(`${why}the response is larger than \\d+ bytes`))
    globalThis.gc?.()
    const before = process.memoryUsage().rss
    let most = before
    const timer = setInterval(() => (most = Math.max(most, process.memoryUsage().rss)), 10)
    const responses = await Promise.all(Array.from({ length: 16 }, (_, i) => sendRaw('POST', MAPS, map(`f-${i}`))))
    clearInterval(timer)
    for (const { code, body } of responses) {
      assert.equal(code, 500)
      // On a busy machine, the calls time out before that many bytes arrive.
      assert.match(
        body.message!,
        new RegExp(`${why}(the response is larger than \\d+ bytes|context deadline exceeded)`),
      )
    }
    t.diagnostic(`128 endless responses: ${((most - before) / MI).toFixed(0)} MiB more`)
    assert.ok(most - before < 400 * MI, `${(most - before) / MI} MiB`)
  })

  test('huge patches, deep ones and ones that grow are rejected or applied without a stall', async (t) => {
    const operations: Record<string, () => string> = {
      // 2.5 MB in one value: too large for the object, no harm for the server.
      '/large': () => JSON.stringify([{ op: 'add', path: '/data/large', value: 'x'.repeat(2.5 * MI) }]),
      '/many': () =>
        JSON.stringify(Array.from({ length: 20_000 }, (_, i) => ({ op: 'add', path: `/data/k${i}`, value: '1' }))),
      '/copies': () =>
        JSON.stringify([
          { op: 'add', path: '/data/a', value: 'x'.repeat(MI / 2) },
          ...Array.from({ length: 64 }, (_, i) => ({ op: 'copy', from: '/data/a', path: `/data/c${i}` })),
        ]),
      '/deep': () => `[{"op":"add","path":"/data","value":${'['.repeat(100_000)}${']'.repeat(100_000)}}]`,
      '/long': () => JSON.stringify([{ op: 'add', path: `/${'a/'.repeat(500_000)}`, value: 1 }]),
      '/too-large': () => JSON.stringify([{ op: 'add', path: '/data/large', value: 'x'.repeat(4 * MI) }]),
      '/proto': () =>
        '[{"op":"add","path":"/data/__proto__","value":"own"},{"op":"add","path":"/__proto__","value":{"polluted":"yes"}}]',
    }
    const server = await httpsServer(t, (request, response, body) => {
      const { uid } = (JSON.parse(body.toString()) as { request: { uid: string } }).request
      const patch = Buffer.from(operations[request.url!.replace(/\?.*/, '')]!()).toString('base64')
      const result = { uid, allowed: true, patchType: 'JSONPatch', patch }
      response.setHeader('content-type', 'application/json')
      response.end(JSON.stringify({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response: result }))
    })
    const { first: sendRaw } = await clusters(t, 'patched')
    const caBundle = Buffer.from(server.ca).toString('base64')
    for (const name of Object.keys(operations)) {
      const clientConfig = { url: server.url + name, caBundle }
      await sendRaw('POST', path('Mutating'), configuration('Mutating', [server.url], { clientConfig }))
      const { result, longest } = await longestTick(() => sendRaw('POST', `${MAPS}?dryRun=All`, map('patched')))
      const { code, body } = result
      t.diagnostic(
        `${name}: ${code} ${(body.message ?? 'applied').slice(0, 140)}; longest tick ${longest.toFixed(0)} ms`,
      )
      if (name === '/proto') {
        assert.equal(code, 201)
        assert.ok(Object.hasOwn(body.data!, '__proto__'))
        assert.equal(({} as { polluted?: string }).polluted, undefined)
      } else assert.ok(code >= 400 && body.message !== undefined, name)
      assert.ok(longest < 500 * slowness(), `${name}: ${longest} ms`)
      await sendRaw('DELETE', `${path('Mutating')}/hostile`)
    }
  })

  test('thousands of webhooks in one configuration cost their own cluster', async (t) => {
    const { first: hostile, second: good } = await clusters(t, 'many', 'beside')
    const webhooks = Array.from({ length: 3000 }, (_, i) => ({
      name: `h${i}.example.com`,
      clientConfig: { url: 'https://127.0.0.1:1/' },
      rules: [{ operations: ['DELETE'], apiGroups: ['*'], apiVersions: ['*'], resources: ['pods', 'configmaps/x'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    }))
    const created = await hostile('POST', path('Validating'), { ...configuration('Validating', []), webhooks })
    assert.equal(created.code, 201, String(created.body.message))
    const { longest } = await longestTick(async () => {
      const many = Array.from({ length: 50 }, (_, i) => hostile('POST', MAPS, map(`x-${i}`)))
      assert.equal((await good('POST', MAPS, map('quick'))).code, 201)
      await Promise.all(many)
    })
    t.diagnostic(`longest tick ${longest.toFixed(0)} ms`)
    assert.ok(longest < 250 * slowness(), `${longest} ms`)
  })
})
