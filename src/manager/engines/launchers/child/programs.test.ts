import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../../../test/support/eventually.ts'
import { JumpingClock } from '../../../../client/clock-fixture.ts'
import { STALL_TIMEOUT_MS } from './download.ts'
import { Programs, RETRY_DOWNLOAD_MS } from './programs.ts'

const VERSION = 'v1.36.7'
const CONTENT = 'a program!'
const PATH = `/${VERSION}/bin/linux/arm64`

/** A release server whose responses for programs the test can replace. */
async function setUp(t, options = {}) {
  const cleanup = new AsyncDisposableStack()
  t.after(() => cleanup.disposeAsync())
  const directory = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-programs-'))).path
  const world = { requests: [], progress: [], respond: (response) => response.end(CONTENT) }
  const server = createServer(({ url }, response) => {
    world.requests.push(url)
    if (!url.startsWith(PATH)) response.writeHead(404).end()
    else if (url.endsWith('.sha256')) response.end(hash('sha256', CONTENT))
    else world.respond(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => server.close().closeAllConnections())
  const clock = new JumpingClock(0)
  const programs = new Programs(clock, {
    directory,
    downloadUrl: `http://127.0.0.1:${server.address().port}`,
    platform: { os: 'linux', arch: 'arm64' },
    onProgress: ({ percent }) => world.progress.push(percent),
    ...options,
  })
  cleanup.defer(() => programs.close())
  const waitFor = (message, version = VERSION) =>
    eventually(String(message), async () => message.test((await programs.prepare(version))?.message ?? 'present'))
  return Object.assign(world, {
    programs,
    clock,
    directory,
    waitFor,
    list: () => readdirSync(join(directory, VERSION)),
  })
}

test('Programs downloads both programs once, however many clusters need them', async (t) => {
  const { programs, requests, progress, waitFor, list } = await setUp(t)
  const [first] = await Promise.all([programs.prepare(VERSION), programs.prepare(VERSION)])
  assert.equal(first.reason, 'Downloading')
  await waitFor(/^present$/)
  assert.deepEqual(list(), ['kube-apiserver', 'kube-controller-manager'])
  assert.equal(readFileSync(join(programs.getDirectory(VERSION), 'kube-apiserver'), 'utf8'), CONTENT)
  assert.deepEqual(
    requests,
    list().flatMap((name) => [`${PATH}/${name}.sha256`, `${PATH}/${name}`]),
  )
  assert.deepEqual(progress.slice(0, 3), [100, undefined, 100])
})

test('Programs keeps no file with a wrong checksum, and tries again after a delay', async (t) => {
  const world = await setUp(t)
  world.respond = (response) => response.end('another program')
  await world.waitFor(/kube-apiserver does not match its SHA-256 checksum/)
  assert.deepEqual(world.list(), [])
  world.respond = (response) => response.end(CONTENT)
  assert.equal((await world.programs.prepare(VERSION)).reason, 'VersionUnavailable')
  world.clock.jump(RETRY_DOWNLOAD_MS)
  await world.waitFor(/^present$/)
})

test('Programs reports the progress, and ends a download that stalls', async (t) => {
  const world = await setUp(t)
  world.respond = (response) => response.writeHead(200, { 'content-length': 10 }).write('a pro')
  await world.waitFor(/^downloading kube-apiserver v1\.36\.7: 50 %$/)
  world.clock.jump(STALL_TIMEOUT_MS)
  await world.waitFor(/no data for 30 seconds.*--kubernetes-dir/)
  assert.deepEqual(world.list(), [])
})

test('Programs names a release that does not exist, a platform without releases, and what a folder has', async (t) => {
  await (await setUp(t)).waitFor(/download of Kubernetes v1\.36\.99 failed: .*status 404/, 'v1.36.99')
  const mac = await setUp(t, { platform: { os: 'darwin', arch: 'arm64' } })
  await mac.waitFor(/no kube-apiserver for darwin\/arm64/)
  const offline = await setUp(t, { downloadUrl: undefined })
  for (const version of ['v1.34.1', 'v1.35.4']) mkdirSync(join(offline.directory, version))
  for (const name of ['kube-apiserver', 'kube-controller-manager'])
    writeFileSync(join(offline.directory, 'v1.35.4', name), CONTENT, { mode: 0o755 })
  await offline.waitFor(/v1\.36\.7 has no executable kube-apiserver and kube-controller-manager.*one of v1\.35\.4$/)
  assert.deepEqual([...mac.requests, ...offline.requests], [])
})
