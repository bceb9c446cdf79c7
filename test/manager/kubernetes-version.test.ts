/** What the manager does when the API server of `spec.kubernetes` cannot run. test/e2e/kubernetes-version.test.ts has real programs. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { buildFork } from '../../src/cli/commands/fork.ts'
import { resources } from '../../src/client/resources.ts'
import { KUBERNETES_VERSION } from '../../src/cluster/version.ts'
import { waitUntilForked } from '../../src/operations/fork.ts'
import { waitUntilRunning } from '../../src/operations/readiness.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

suite('spec.kubernetes', () => {
  const parts = new AsyncDisposableStack()
  const released = Promise.withResolvers<void>()
  let host: ManagedHost
  let manager
  let startManager
  let running

  const patch = (name, body) => host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, at)
  const waitForCondition = (name, type, reason) =>
    eventually(`${name} has ${type} with ${reason}`, async () => {
      const { metadata, status } = await host.get(name)
      const found = status.conditions.find((one) => one.type === type)
      assert.deepEqual([found?.reason, status.observedGeneration], [reason, metadata.generation])
      return { ...status, message: found?.message }
    })
  const asCommand = () => ({ client: host.client, again: String, notify() {} })
  const waitLikeCreate = (name) => waitUntilRunning(asCommand(), { ...at, name, seconds: 600 })
  const forkRed = async (name) => {
    const object = buildFork({ words: ['red', name], options: {}, rest: [] }, await host.get('red'), at.namespace)
    return waitUntilForked(asCommand(), await host.client.create(resources.virtualclusters, object, at), 600)
  }
  const assertServes = async (name) => {
    const { metadata, status } = await host.get(name)
    assert.deepEqual([status.version, status.kubernetes], [KUBERNETES_VERSION, undefined])
    await manager.controlPlane(metadata.uid).admin.get(resources.namespaces, 'default')
  }

  before(async () => {
    host = parts.use(await ManagedHost.start())
    const directory = host.path('programs')
    mkdirSync(join(directory, KUBERNETES_VERSION), { recursive: true })
    const script = `#!/bin/sh\necho "$0 $*" >> ${host.path('starts')}\necho "Error: this program is broken" >&2\nexit 1\n`
    for (const name of ['kube-apiserver', 'kube-controller-manager'])
      writeFileSync(join(directory, KUBERNETES_VERSION, name), script, { mode: 0o755 })
    const server = createServer((_, response) => void released.promise.then(() => response.writeHead(404).end()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    parts.defer(() => server.close().closeAllConnections())
    const downloadUrl = `http://127.0.0.1:${server.address().port}`
    const programs = { directory, downloadUrl, platform: { os: 'linux', arch: 'x64' } }
    startManager = async () => ({ manager } = running = await host.manager('data', { programs }))
    await startManager()
    parts.defer(() => running[Symbol.asyncDispose]())
    await host.create('red')
    await host.phase('red', 'Running')
  })
  after(() => parts.disposeAsync())

  test('a downgrade needs a decision, and only a new cluster waits for a download that fails', async () => {
    const kubernetes = { version: 'v1.36' }
    await patch('red', { spec: { kubernetes } })
    const { message, awaitedVersion, invalidFields } = await waitForCondition('red', 'SpecValid', 'PreviousInForce')
    assert.match(message, /accept-version=v1\.36/)
    assert.deepEqual([awaitedVersion, invalidFields], ['v1.36', ['kubernetes']])
    await assertServes('red')
    const reasons = new Set()
    const informer = host.client.informer(resources.virtualclusters)
    await informer.ready()
    const stop = informer.onEvent(({ object }) => object.status?.conditions?.forEach((one) => reasons.add(one.reason)))
    await patch('red', { metadata: { annotations: { 'tenantry.dev/accept-version': 'v1.36' } } })
    const upgrade = waitLikeCreate('red').catch((error) => error.message)
    await host.create('new', { spec: { kubernetes } })
    await host.create('minimum', { metadata: { annotations: { 'tenantry.dev/minimum-version': 'v1.36' } } })
    for (const name of ['new', 'minimum']) await waitForCondition(name, 'Ready', 'Downloading')
    assert.equal((await waitForCondition('red', 'VersionApplied', 'Downloading')).phase, 'Running')

    released.resolve()
    assert.match((await waitForCondition('new', 'Ready', 'VersionUnavailable')).message, /v1\.36\.\d+ failed: .*404/)
    await waitForCondition('red', 'VersionApplied', 'VersionUnavailable')
    assert.match(await upgrade, /the download of Kubernetes v1\.36\.\d+ failed/)
    assert.ok(reasons.has('Moving'))
    assert.equal((await host.get('red')).status.awaitedVersion, undefined)
    stop()
    await host.phase('minimum', 'Running')
    for (const name of ['red', 'minimum']) await assertServes(name)

    await patch('red', { metadata: { annotations: { 'tenantry.dev/accept-version': null } }, spec: { weight: 2 } })
    await waitForCondition('red', 'SpecValid', 'PreviousInForce')
    await assertServes('red')
  })

  test('a fork takes no field of a rejected edit', async () => {
    const { spec, status } = await forkRed('previous')
    assert.deepEqual([status.phase, spec.weight, spec.kubernetes?.version], ['Running', 1, ''])
  })

  test('a fork into an older version needs the same decision', async () => {
    await host.create('copy', { spec: { from: { name: 'red' }, kubernetes: { version: 'v1.36' } } })
    const { message, fork, awaitedVersion } = await waitForCondition('copy', 'Ready', 'Invalid')
    assert.equal(awaitedVersion, 'v1.36')
    assert.deepEqual([/is a downgrade.* fork with --accept-version v1\.36/.test(message), fork], [true, undefined])
  })

  test('a copy that has never run keeps the version of its data, for its own edits and for its forks', async () => {
    const kubernetes = { version: 'v1.36' }
    await host.create('template', { spec: { from: { name: 'red' }, paused: true } })
    await host.phase('template', 'Paused')
    await host.create('second', { spec: { from: { name: 'template' }, kubernetes } })
    assert.match((await waitForCondition('second', 'Ready', 'Invalid')).message, /is a downgrade/)
    await patch('template', { spec: { kubernetes } })
    await eventually('the edit is rejected', async () => {
      const { conditions } = (await host.get('template')).status
      assert.match(conditions.find(({ type }) => type === 'SpecValid').message, /is a downgrade from v1\.37/)
      return true
    })
  })

  test('a new cluster fails at once if kube-apiserver rejects its settings', async () => {
    await host.create('broken', { spec: { kubernetes: { version: KUBERNETES_VERSION } } })
    await assert.rejects(waitLikeCreate('broken'), /this program is broken\. Correct spec\.kubernetes/)
    assert.equal((await waitForCondition('broken', 'VersionApplied', 'StartFailed')).phase, 'Pending')
    await patch('broken', { spec: { kubernetes: null } })
    await host.phase('broken', 'Running')
  })

  test("a change of a class moves its cluster, and the class's feature gates reach kube-apiserver", async () => {
    await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'pinned' }, spec: {} })
    await host.create('classed', { spec: { className: 'pinned' } })
    await host.phase('classed', 'Running')
    const defaults = { kubernetes: { version: KUBERNETES_VERSION, featureGates: { OfTheClass: true } } }
    await host.client.patch(resources.virtualclusterclasses, 'pinned', { type: 'merge', body: { spec: { defaults } } })
    await waitForCondition('classed', 'VersionApplied', 'RolledBack')
    assert.match(readFileSync(host.path('starts'), 'utf8'), /kube-apiserver .*--feature-gates=OfTheClass=true/)
    await host.client.delete(resources.virtualclusters, 'classed', at)
  })

  test('the previous server serves again when the next one fails, which only an annotation or the next manager tries again', async () => {
    await patch('red', { spec: { kubernetes: { version: KUBERNETES_VERSION } } })
    const { phase, message } = await waitForCondition('red', 'VersionApplied', 'RolledBack')
    assert.equal(phase, 'Running')
    assert.match(message, /^the own API server stays in use: .*this program is broken/s)
    await assertServes('red')
    const command = `kubectl annotate --overwrite -n ${at.namespace} virtualcluster red tenantry.dev/retry-version=`
    assert.ok(message.endsWith(`"${command}1"`), message)
    const first = readFileSync(host.path('starts'), 'utf8')
    await patch('red', { metadata: { annotations: { 'tenantry.dev/retry-version': '1' } } })
    await eventually('the next attempt is rolled back', async () =>
      (await waitForCondition('red', 'VersionApplied', 'RolledBack')).message.endsWith(`"${command}2"`),
    )
    await assertServes('red')
    const starts = readFileSync(host.path('starts'), 'utf8')
    assert.notEqual(starts, first)
    await patch('red', { spec: { weight: 3 } })
    await waitForCondition('red', 'VersionApplied', 'RolledBack')
    assert.equal(readFileSync(host.path('starts'), 'utf8'), starts)
    assert.equal((await forkRed('serving')).status.phase, 'Running')
    await running[Symbol.asyncDispose]()
    await startManager()
    await eventually('the next manager has tried', async () => readFileSync(host.path('starts'), 'utf8') !== starts)
    await patch('red', { spec: { kubernetes: null } })
    assert.equal((await waitForCondition('red', 'VersionApplied', undefined)).unappliedFields, undefined)
  })
})
