/** What the servers of a tenant return: aggregated API servers, proxied Services and kubelets. Only the long form runs them. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, request } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { maskedFrame } from '../../src/client/streams/websocket-frames.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { build, CONTAINERS } from './api-scenarios.ts'
import { times } from './growth.ts'
import type { Scenario } from './inputs.ts'
import type { Trial } from './trial.ts'

/** A proxy rejects loopback addresses, so the loopback device of the sealed network gets this one too. */
const ADDRESS = '192.0.2.1'
const CORE = '/api/v1/namespaces/default'
const APISERVICES = '/apis/apiregistration.k8s.io/v1/apiservices'
const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

async function listen(trial: Trial, respond?) {
  assert.ok(process.env['TENANTRY_TEST_SEALED'], 'import test/support/sealed.ts first')
  execFileSync('ip', ['address', 'replace', `${ADDRESS}/32`, 'dev', 'lo'])
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const { certificate: cert, key } = issueCertificate(ca, { commonName: 'a', usage: 'server', ips: [ADDRESS], now })
  const server = createServer({ cert, key }, respond)
  await once(server.listen(0, ADDRESS), 'listening')
  trial.stack.defer(() => server.close().closeAllConnections())
  return { server, port: server.address().port }
}

const buildService = (name, port) =>
  build('v1', 'Service', { spec: { type: 'ExternalName', externalName: ADDRESS, ports: [{ port }] } }, { name })

const encodeJson = (value) => value && Buffer.from(JSON.stringify(value))

/** Each APIService refers to the documents of its server. */
const GROUPS = times(64, (n) => `g${n}.example.com`)

/**
 * @param scale brings the document near the length that the aggregator accepts
 * @param find returns the body for a path, or undefined for 404
 */
const aggregating = (name, scale, parts, find, paths): Scenario => ({
  name: `aggregated ${name}`,
  scale,
  buildParts: () => parts,
  async run(trial, grown) {
    const bodies = new Map()
    const { length } = JSON.stringify(grown)
    const { port } = await listen(trial, ({ url }, response) => {
      // Each refresh of an APIService starts here: one after its registration, and then one a minute.
      if (url === '/apis') trial.fetchedBytes += length
      const kind = url.replace(/g\d+/, 'g0')
      // Encoding megabytes for each response would make the manager's probes time out.
      if (!bodies.has(kind)) bodies.set(kind, encodeJson(find(kind, grown)))
      const body = bodies.get(kind) ?? (url.endsWith('/v1') ? '{}' : undefined)
      response.writeHead(body ? 200 : 404, { 'content-type': url === '/apis' ? AGGREGATED : 'application/json' })
      response.end(body)
    })
    const session = await trial.connect()
    await trial.store(times(GROUPS.length, (n) => buildService(`s${n}`, port)))
    const register = async (group, n) => {
      const service = { namespace: 'default', name: `s${n}`, port }
      const priorities = { groupPriorityMinimum: 1, versionPriority: 1 }
      const spec = { group, version: 'v1', service, insecureSkipTLSVerify: true, ...priorities }
      await session.must(APISERVICES, {
        method: 'POST',
        body: JSON.stringify({ metadata: { name: `v1.${group}` }, spec }),
      })
    }
    const registerAll = async () => {
      for (const [n, group] of GROUPS.entries()) await register(group, n)
      // The timeout applies to each advance, because all of them take minutes on a busy machine.
      for (let done = 0; done < GROUPS.length && trial.subject.isAlive;)
        await trial.waitFor('another APIService is available, or exceeds the limit of a response', async () => {
          const { text } = await session.must(APISERVICES, { keep: true })
          const count = text.match(/all checks passed|the response is larger than/g)?.length ?? 0
          assert.ok(
            count > done,
            `${count} are done; ${/failing or missing response[^"]*/.exec(text)?.[0] ?? 'no probe has failed'}`,
          )
          return (done = count)
        })
    }
    await trial.step('register the APIServices', length, registerAll)
    await trial.send('/apis', { aggregated: true })
    for (const path of paths) {
      await trial.send(path)
      const type = /^\/openapi\/(v2$|v3(?=\/))/.exec(path)?.[1]
      if (type)
        await trial.send(path, {
          headers: { accept: `application/com.github.proto-openapi.spec.${type}.v1.0+protobuf` },
        })
    }
  },
})

const ROOT = `/apis/${GROUPS[0]}/v1`
const REFERRING = { get: { responses: { 200: { schema: { $ref: '#/definitions/a' } } } } }
const VERBS = ['list', 'watch', 'delete']

const AGGREGATED_SCENARIOS = [
  aggregating(
    'discovery',
    6,
    {
      resources: [{ resource: 'r', verbs: VERBS }],
      others: [{ metadata: { name: 'a' }, versions: [{ version: 'v1' }] }],
    },
    (path, { resources, others }) =>
      path === '/apis'
        ? { items: [{ metadata: { name: GROUPS[0] }, versions: [{ version: 'v1', resources }] }, ...others] }
        : undefined,
    ['/apis'],
  ),
  aggregating(
    'legacy discovery',
    6,
    { resources: [{ name: 'r', verbs: VERBS }], subresources: [{ name: 'r/s' }] },
    (path, { resources, subresources }) => (path === ROOT ? { resources: [...resources, ...subresources] } : undefined),
    ['/apis', ROOT],
  ),
  aggregating(
    'OpenAPI v2',
    2,
    { consumes: ['application/json'], properties: { a: { description: 'a', $ref: '#/definitions/a' } } },
    (path, { consumes, properties }) => {
      const parameters = [{ name: 'body', in: 'body', schema: { properties } }]
      const post = { consumes, produces: consumes, parameters, responses: { 200: { schema: { properties } } } }
      const paths = Object.fromEntries(
        GROUPS.map((group, n) => [`/apis/${group}/v1/r`, n === 0 ? { post } : REFERRING]),
      )
      return path === '/openapi/v2' ? { swagger: '2.0', paths, definitions: { a: { properties } } } : undefined
    },
    ['/openapi/v2', '/openapi/v3', `/openapi/v3${ROOT}`],
  ),
  aggregating(
    'OpenAPI v3',
    4,
    { suffixes: ['a'.repeat(16)], query: '?hash=a' },
    (path, { suffixes, query }) => {
      const names = [...GROUPS.map((group) => `apis/${group}/v1`), ...Object.values(suffixes).map(String)]
      const paths = names.map((one, n) => [one, { serverRelativeURL: `/openapi/v3/${one}${n === 0 ? query : ''}` }])
      return path === '/openapi/v3' ? { paths: Object.fromEntries(paths) } : undefined
    },
    ['/openapi/v3', `/openapi/v3${ROOT}`],
  ),
]

/** Every rewritten link repeats the path of the request. The first padding is within its limit, and the second fits a header. */
const PADDING_LENGTHS = [400, 7000]

const READERS = 8

const proxying = (name, tag, encode = (page) => page, more = {}): Scenario => ({
  name: `proxied page ${name}`,
  buildParts: () => ({ tags: [tag], padding: '0' }),
  async run(trial, { tags, padding }) {
    const page = Buffer.from(Object.values(tags).join(''))
    const [body, headers] = [encode(page), { 'content-type': 'text/html', ...more }]
    const { port } = await listen(trial, ({ url }, response) =>
      response.writeHead(200, headers).end(url === '/' ? body : encode('')),
    )
    await trial.store([buildService('a', port)])
    const session = await trial.connect()
    const toPath = (zeros) => `${CORE}/services/https:a:${'0'.repeat(zeros)}${port}/proxy/`
    await trial.waitFor('the Service is synced', () => session.must(`${toPath(0)}empty`))
    const read = (zeros) =>
      session
        .send(toPath(Math.min(padding.length, zeros)))
        .then(({ status, size }) => `${status}, ${size} bytes`, String)
    for (const zeros of PADDING_LENGTHS) {
      const readAll = async () => (await Promise.all(times(READERS, () => read(zeros))))[0]
      await trial.step('GET through the proxy', page.length, readAll, READERS * page.length)
    }
  },
})

const PROXY_SCENARIOS = [
  proxying('with links', '<a href=/>'),
  proxying('with compressed links', '<a href=/>', gzipSync, { 'content-encoding': 'gzip' }),
  proxying('with unfinished tags', '<a'),
]

const SPDY_FRAMES = {
  ping: Buffer.from([0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, 2]),
  output: Buffer.from([0, 0, 0, 5, 0, 0, 0, 1, 97]),
  error: Buffer.from([0, 0, 0, 1, 0, 0, 0, 1, 97]),
}
const WEBSOCKET_FRAMES = { ping: maskedFrame(0x89, Buffer.alloc(12)), input: maskedFrame(0x82, Buffer.from([0, 97])) }
/** Several times what the buffers of the kernel hold. */
const FLOOD_BYTES = 32 << 20
/** A receiver that applies backpressure has stopped reading after this time. */
const STALL_MS = 2000

/** One side of `kubectl exec` sends many short frames, and neither side reads. */
const flooding = (side, name, frame): Scenario => ({
  name: `exec with ${name} frames of the ${side}`,
  buildParts: () => ({ burst: 'a' }),
  async run(trial, parts) {
    const { server, port } = await listen(trial)
    await trial.connect({ nodes: 'own' })
    const status = {
      addresses: [{ type: 'InternalIP', address: ADDRESS }],
      daemonEndpoints: { kubeletEndpoint: { Port: port } },
    }
    const spec = { nodeName: 'a', containers: CONTAINERS, serviceAccountName: 'a' }
    await trial.store([build('v1', 'Node', { status }), build('v1', 'ServiceAccount'), build('v1', 'Pod', { spec })])
    const {
      server: url,
      ca,
      clientCertificate: cert,
      clientKey: key,
    } = parseKubeconfig(await trial.subject.readKubeconfig(trial.name))
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': btoa('a'.repeat(16)),
      'sec-websocket-protocol': 'v5.channel.k8s.io',
    }
    const exec = request(`${url}${CORE}/pods/a/exec?command=a&stdin=true&stdout=true`, { ca, cert, key, headers })
    exec.once('response', ({ statusCode }) => exec.destroy(new Error(`exec failed with ${statusCode}`))).end()
    const [[, client], [, kubelet]] = await Promise.all([once(exec, 'upgrade'), once(server, 'upgrade')])
    for (const socket of [client, kubelet]) trial.stack.defer(() => void socket.destroy())
    for (const socket of [client, kubelet]) socket.on('error', () => undefined).pause()
    kubelet.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n')
    const burst = Buffer.alloc(Math.ceil(parts.burst.length / frame.length) * frame.length, frame)
    const flood = async () => {
      const socket = side === 'client' ? client : kubelet
      const write = () => new Promise((resolve) => socket.write(burst, () => resolve(true)))
      let sent = 0
      while (sent < FLOOD_BYTES && (await Promise.race([write(), sleep(STALL_MS, false)]))) sent += burst.length
      return `${sent} bytes were accepted`
    }
    await trial.step('send the frames', burst.length, flood, FLOOD_BYTES)
  },
})

export const SERVER_SCENARIOS: readonly Scenario[] = [
  ...AGGREGATED_SCENARIOS,
  ...PROXY_SCENARIOS,
  ...Object.entries(SPDY_FRAMES).map(([name, frame]) => flooding('kubelet', name, frame)),
  ...Object.entries(WEBSOCKET_FRAMES).map(([name, frame]) => flooding('client', name, frame)),
]
