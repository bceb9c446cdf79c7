/** A spec that crashes the manager in a reconcile step earns strikes until the quarantine ends the crash loop. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { DEFAULT_CLASS_ANNOTATION } from '../../src/manager/api/class.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { FaultyManager, hasExited, liftQuarantine, stopSyncByQuarantine, waitForReason } from '../support/quarantine.ts'
import { Tenantry } from '../support/tenantry.ts'

const TEXT = `{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration,
  anonymous: {enabled: true, conditions: [{path: /fault.test/measure}]}} # fault.test/digest`
const reference = { configMapKeyRef: { name: 'input', key: 'a' } }

for (const [spec, exits, reason] of [
  [{ init: { manifests: [reference] } }, 2, 'Isolated'],
  [{ authenticationFrom: reference }, 3, 'Stopped'],
] as const)
  test(`a manager that spec.${Object.keys(spec)[0]} crashes keeps running after ${exits} strikes`, async () => {
    await using manager = await FaultyManager.start('--local-calls')
    const { host } = manager
    await host.client.create(resources.configmaps, { metadata: { name: 'input' }, data: { a: TEXT } }, at)
    await host.create('guilty', { spec })
    for (let i = 0; i < exits; i++) {
      await eventually('the manager exits', () => hasExited(manager.child))
      await manager.restart()
    }
    await waitForReason(host, 'guilty', reason)
    await waitForReason(host, 'guilty', 'Quarantined', 'Ready')
    await manager.create('innocent')
    const { strikes } = (await host.get('guilty')).status.quarantine
    assert.deepEqual(
      Object.values(strikes).map(({ work }) => work),
      Array(exits).fill('Reconcile'),
    )
  })

test('the first choice of a class earns strikes, and the cluster gets its class when the quarantine is lifted', async () => {
  await using manager = await FaultyManager.start('--local-calls')
  const { host } = manager
  const annotations = { [DEFAULT_CLASS_ANNOTATION]: 'true' }
  const spec = { defaults: { ttl: '1h' } }
  await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'team', annotations }, spec })
  await eventually(
    'the class is ready',
    async () => (await host.client.get(resources.virtualclusterclasses, 'team')).status,
  )
  await host.create('guilty', { spec: { serviceAccountIssuer: 'https://fault.test/class' } })
  for (let strikes = 1; strikes <= 3; strikes++) {
    await eventually('the manager exits', () => hasExited(manager.child))
    assert.equal(Object.keys((await host.get('guilty')).status?.quarantine?.strikes ?? {}).length, strikes)
    // The next crash may come before the manager reports that it is ready.
    await manager.restart().catch((error) => assert.match(error.message, /injected fault/))
  }
  await waitForReason(host, 'guilty', 'Quarantined', 'Ready')
  const body = { spec: { serviceAccountIssuer: null } }
  await host.client.patch(resources.virtualclusters, 'guilty', { type: 'merge', body }, at)
  await liftQuarantine(host, 'guilty')
  assert.partialDeepStrictEqual((await host.phase('guilty', 'Running')).spec, { className: 'team', ttl: '1h' })
})

test('a quarantine stops restores, and backups too at its last level, until it is lifted', async () => {
  await using host = await ManagedHost.start()
  await using _ = await host.manager('data')
  using cli = new Tenantry()
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const expect = async (words, rejection) => {
    const { code, stdout, stderr } = await cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
    assert.equal(code, rejection ? 1 : 0, stderr)
    if (rejection) assert.match(stderr, rejection)
    return stdout
  }
  const patch = (body, more) =>
    host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body }, { ...at, ...more })
  const restore = `restore ${host.path('first')}`
  await host.create('a')
  await host.phase('a', 'Running')
  await stopSyncByQuarantine(host, 'a')
  await waitForReason(host, 'a', 'SyncStopped')
  assert.match(await expect('list'), /Running .* quarantined \(SyncStopped\)/)
  assert.match(await expect('status a'), /^Engine: +packed \(overridden/m)
  await expect(`backup a -o ${host.path('first')}`)
  await expect(restore, /allows no restore/)

  const strike = { time: new Date().toISOString(), cause: 'Crash', work: 'Reconcile' }
  await patch({ status: { quarantine: { strikes: { c: strike } } } }, { subresource: 'status' })
  await waitForReason(host, 'a', 'Quarantined', 'Ready')
  await expect(`backup a -o ${host.path('second')}`, /allows no backup/)
  await patch({ spec: { paused: true } })
  await host.phase('a', 'Paused')

  await liftQuarantine(host, 'a')
  await patch({ spec: { paused: false } })
  await host.phase('a', 'Running')
  await expect(restore)
})
