import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { after, test } from 'node:test'
import { createCa, issueCertificate, subjectOf } from '../../machinery/pki/certificate.ts'
import { Credentials } from './credentials.ts'
import type { ExecPlugin } from './plugin.ts'
import { HttpsClient } from '../https.ts'
import { formatKubeconfig } from '../kubeconfig.ts'
import { resources } from '../resources.ts'
import { Streams } from '../streams/streams.ts'

const directory = mkdtempSync(join(tmpdir(), 'credentials-'))
after(() => rmSync(directory, { recursive: true }))
const never = new AbortController().signal
const V1 = 'client.authentication.k8s.io/v1'

/** An exec plugin that prints a JavaScript expression. Each run appends a line to `runs`. */
function plugin(expression: string, more: Partial<ExecPlugin> = {}): ExecPlugin & { readonly runs: () => number } {
  const log = join(mkdtempSync(join(directory, 'plugin-')), 'runs')
  const script = `require('fs').appendFileSync(${JSON.stringify(log)}, '.');
    const n = require('fs').readFileSync(${JSON.stringify(log)}, 'utf8').length;
    console.log(JSON.stringify(${expression}))`
  return {
    label: 'the exec plugin of user "u"',
    apiVersion: V1,
    command: process.execPath,
    args: ['-e', script],
    env: {},
    interactiveMode: 'Never',
    ...more,
    runs: () => readFileSync(log, 'utf8').length,
  }
}

const gives = (status: string) => `{kind: 'ExecCredential', apiVersion: '${V1}', status: ${status}}`

test('Credentials reloads a token file periodically, and keeps the token if the file is deleted', async () => {
  const tokenFile = join(directory, 'token')
  let now = 0
  const credentials = new Credentials({ server: 'https://x', tokenFile }, { now: () => now, steady: () => now }, never)
  await assert.rejects(async () => credentials.current(), /cannot read the token file/)
  writeFileSync(tokenFile, 'one\n')
  const one = await credentials.current()
  assert.deepEqual(one, { authorization: 'Bearer one' })
  writeFileSync(tokenFile, 'two')
  assert.equal(credentials.current(), one)
  now = 10_000
  assert.deepEqual(await credentials.current(), { authorization: 'Bearer two' })
  rmSync(tokenFile)
  now = 20_000
  assert.deepEqual(await credentials.current(), { authorization: 'Bearer two' })
})

test('Credentials reloads certificate and CA files once they are complete', async () => {
  const now = Date.now()
  const [old, next] = [0, 1].map(() => createCa({ commonName: 'ca', now }))
  const [one, two] = [0, 1].map((i) => issueCertificate(old!, { commonName: `user ${i}`, usage: 'client', now }))
  const files = Object.fromEntries(
    ['ca', 'clientCertificate', 'clientKey'].map((name) => [name, join(directory, name)]),
  )
  const write = (name: string, text: string): void => writeFileSync(files[name]!, text)
  write('ca', old!.certificate)
  write('clientCertificate', one!.certificate)
  write('clientKey', one!.key)
  const connection = {
    server: 'https://x',
    ca: old!.certificate,
    clientCertificate: one!.certificate,
    clientKey: one!.key,
    files,
  }
  let clock = 0
  const credentials = new Credentials(connection, { now: () => clock, steady: () => clock }, never)
  const first = await credentials.current()
  assert.deepEqual(first, { ca: old!.certificate, certificate: one!.certificate, key: one!.key })
  // Only one of the two files is new; the other is being written.
  write('clientCertificate', two!.certificate)
  write('ca', next!.certificate.slice(0, 100))
  assert.equal(credentials.current(), first)
  clock = 10_000
  assert.equal(await credentials.current(), first)
  write('clientKey', two!.key)
  write('ca', next!.certificate)
  // A 401 triggers a reload.
  assert.equal(await credentials.renewAfterRejection(first), true)
  const second = await credentials.current()
  assert.deepEqual(second, { ca: next!.certificate, certificate: two!.certificate, key: two!.key })
  assert.equal(await credentials.renewAfterRejection(second), false)
  rmSync(files['ca']!)
  clock = 30_000
  assert.equal(await credentials.current(), second)
})

test('Credentials reloads a complete kubeconfig for the same server', async () => {
  const kubeconfig = join(directory, 'kubeconfig')
  const write = (server: string, token: string): void => {
    writeFileSync(kubeconfig, formatKubeconfig('x', { server, token }))
    // Does not depend on the resolution of file timestamps.
    utimesSync(kubeconfig, ++written, written)
  }
  let written = 0
  let now = 0
  write('https://x', 'one')
  const source = { kubeconfig, context: 'x' }
  const credentials = new Credentials(
    { server: 'https://x', token: 'one', source },
    { now: () => now, steady: () => now },
    never,
  )
  const token = async () => (await credentials.current()).authorization
  assert.equal(await token(), 'Bearer one')
  write('https://x', 'two')
  assert.equal(await token(), 'Bearer one')
  now = 10_000
  assert.equal(await token(), 'Bearer two')
  write('https://y', 'of another')
  now = 20_000
  assert.equal(await token(), 'Bearer two')
  writeFileSync(kubeconfig, 'users: [')
  now = 30_000
  assert.equal(await token(), 'Bearer two')
  write('https://x', 'three')
  assert.equal(await credentials.renewAfterRejection(await credentials.current()), true)
  assert.equal(await token(), 'Bearer three')
})

test('Credentials does not rerun an exec plugin when it reloads a file', async () => {
  const ca = join(directory, 'own-ca')
  const texts = [0, 1].map(() => createCa({ commonName: 'ca', now: Date.now() }).certificate)
  writeFileSync(ca, texts[0]!)
  const exec = plugin(gives("{token: 't' + n}"))
  let now = 0
  const credentials = new Credentials(
    { server: 'https://x', ca: texts[0]!, files: { ca }, exec },
    { now: () => now, steady: () => now },
    never,
  )
  assert.deepEqual(await credentials.current(), { ca: texts[0], authorization: 'Bearer t1' })
  writeFileSync(ca, texts[1]!)
  now = 10_000
  assert.deepEqual(await credentials.current(), { ca: texts[1], authorization: 'Bearer t1' })
  assert.equal(exec.runs(), 1)
})

test("a client keeps working when its server's CA changes", async (t) => {
  const createdAt = Date.now()
  const [old, next] = [0, 1].map(() => createCa({ commonName: 'ca', now: createdAt }))
  const of = (ca: typeof old) => {
    const mine = issueCertificate(ca!, { commonName: 'server', usage: 'server', ips: ['127.0.0.1'], now: createdAt })
    return { cert: mine.certificate, key: mine.key }
  }
  const server = createServer(of(old), (_, response) => {
    response.writeHead(200).end(JSON.stringify({ metadata: { name: 'me' } }))
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const file = join(directory, 'server-ca')
  writeFileSync(file, old!.certificate)
  let now = createdAt
  const clock = { now: () => now, steady: () => now }
  const connection = { server: `https://127.0.0.1:${port}`, ca: old!.certificate, files: { ca: file } }
  const client = new HttpsClient(connection, { clock })
  const streams = new Streams(connection, clock)
  t.after(async () => {
    await client.close()
    streams.close()
    server.closeAllConnections()
    server.close()
  })
  const request = { method: 'GET', path: '/', headers: {}, signal: never } as const
  await client.get(resources.nodes, 'me')
  ;(await streams.open(request)).response.destroy()
  server.setSecureContext(of(next))
  server.closeAllConnections()
  await assert.rejects(client.get(resources.nodes, 'me'), /certificate/)
  writeFileSync(file, next!.certificate)
  now += 10_000
  await client.get(resources.nodes, 'me')
  ;(await streams.open(request)).response.destroy()
})

test('an exec plugin runs once for concurrent callers, and again when its credential expires', async () => {
  const exec = plugin(gives("{token: 't' + n, expirationTimestamp: '1970-01-01T00:00:10Z'}"))
  let now = 0
  const credentials = new Credentials({ server: 'https://x', exec }, { now: () => now, steady: () => now }, never)
  const both = await Promise.all([credentials.current(), credentials.current()])
  assert.deepEqual(both, [{ authorization: 'Bearer t1' }, { authorization: 'Bearer t1' }])
  now = 9_999
  assert.equal(credentials.current(), both[0])
  assert.equal(exec.runs(), 1)
  now = 10_000
  assert.deepEqual(await credentials.current(), { authorization: 'Bearer t2' })
})

test('an exec plugin receives its input in KUBERNETES_EXEC_INFO', async () => {
  const cluster = { server: 'https://c' }
  const info = gives('{token: process.env.KUBERNETES_EXEC_INFO + process.env.OWN}')
  const exec = plugin(info, { cluster, env: { OWN: '!' } })
  const { authorization } = await new Credentials(
    { server: 'https://x', exec },
    { now: () => 0, steady: () => 0 },
    never,
  ).current()
  const spec = { cluster, interactive: false }
  assert.equal(authorization, `Bearer ${JSON.stringify({ kind: 'ExecCredential', apiVersion: V1, spec })}!`)
})

test('exec plugin errors name the cause and the user', async () => {
  const fails = async (why: RegExp, exec: ExecPlugin) => {
    const credentials = new Credentials({ server: 'https://x', exec }, { now: () => 0, steady: () => 0 }, never)
    await assert.rejects(
      async () => credentials.current(),
      (error: Error) => {
        assert.match(error.message, /^the exec plugin of user "u"/)
        assert.match(error.message, why)
        return true
      },
    )
  }
  await fails(/is not an ExecCredential of client.authentication.k8s.io\/v1$/, plugin('{}'))
  await fails(/has no status/, plugin(gives('undefined')))
  await fails(/neither a token nor a certificate/, plugin(gives('{}')))
  await fails(/only one of certificate and key/, plugin(gives("{clientKeyData: 'k'}")))
  await fails(/is not a valid timestamp/, plugin(gives("{token: 't', expirationTimestamp: 'soon'}")))
  await fails(/exited with 3/, plugin('process.exit(3)'))
  await fails(/printed more than/, plugin("'x'.repeat(3e6)"))
  await fails(/is not valid JSON/, { ...plugin(''), args: ['-e', 'console.log("{")'] })
  await fails(/ENOENT\nask somebody/, { ...plugin(''), command: join(directory, 'none'), installHint: 'ask somebody' })
  if (!process.stdin.isTTY) await fails(/must be interactive/, plugin('', { interactiveMode: 'Always' }))
})

test('a 401 reruns the exec plugin, and a new certificate gets new connections', async (t) => {
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const mine = issueCertificate(ca, { commonName: 'server', usage: 'server', ips: ['127.0.0.1'], now })
  for (const name of ['one', 'two']) {
    const { certificate, key } = issueCertificate(ca, { commonName: name, usage: 'client', now })
    const status = { clientCertificateData: certificate, clientKeyData: key }
    writeFileSync(join(directory, `${name}.json`), JSON.stringify(status))
  }
  const names: string[] = []
  const server = createServer(
    { cert: mine.certificate, key: mine.key, ca: ca.certificate, requestCert: true },
    (request, response) => {
      const { commonName } = subjectOf((request.socket as TLSSocket).getPeerX509Certificate()!.raw)
      names.push(commonName)
      response.writeHead(commonName === 'one' ? 401 : 200).end(JSON.stringify({ metadata: { name: commonName } }))
    },
  )
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const status = `JSON.parse(require('fs').readFileSync(${JSON.stringify(directory)} + (n === 1 ? '/one' : '/two') + '.json'))`
  const exec = plugin(gives(status))
  const client = new HttpsClient({ server: `https://127.0.0.1:${port}`, ca: ca.certificate, exec })
  t.after(async () => {
    await client.close()
    server.closeAllConnections()
    server.close()
  })
  assert.equal((await client.get(resources.nodes, 'me')).metadata.name, 'two')
  assert.deepEqual(names, ['one', 'two'])
  await client.get(resources.nodes, 'me')
  assert.equal(exec.runs(), 2)
})
