/** A manager that starts with weaker defaults or rules than the previous one reports that. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { reconcilePolicy } from '../../src/manager/escalation/host.ts'
import { ManagedHost } from '../support/managers.ts'

const STRICT = { isolation: { networkPolicy: { enabled: true } }, rules: { hostNames: ['*.{name}.apps.example'] } }

/** Starts and stops a manager. Returns whether its metric is set, and the messages of the events since the last call. */
async function runManager(host: ManagedHost, directory: string, settings: object) {
  await using running = await host.manager(directory, { embedded: undefined, ...settings })
  const [, seconds] = /^tenantry_settings_weakened_timestamp_seconds (\S+)$/m.exec(running.runtime.registry.render())!
  const { items } = await host.client.list(resources.events, { fieldSelector: 'reason=SettingsWeakened,type=Warning' })
  for (const { metadata } of items)
    await host.client.delete(resources.events, metadata.name, { namespace: metadata.namespace })
  return { isSet: Number(seconds) > 0, events: items.map(({ message }) => message).join('\n') }
}

const QUIET = { isSet: false, events: '' }

test('a manager reports omitted flags once, and keeps the metric until they are back', async () => {
  await using host = await ManagedHost.start()
  assert.deepEqual(await runManager(host, 'data', STRICT), QUIET)
  // The host's record of the first start is in another namespace, so only the store has it.
  const weakened = await runManager(host, 'data', { namespace: 'tenantry' })
  assert.match(weakened.events, /isolation\.networkPolicy \(enabled -> disabled\), rules\.hostNames/)
  assert.equal(weakened.isSet, true)
  assert.deepEqual(await runManager(host, 'data', {}), { isSet: true, events: '' })
  assert.deepEqual(await runManager(host, 'data', STRICT), QUIET)
})

test('a manager with an empty store compares with the first format of the record on the host', async () => {
  await using host = await ManagedHost.start()
  const record =
    '{"settings":{"isolation":{"profile":"shared"},"rules":{"exclusiveHosts":true},"egress":{},"storeLimitBytes":268435456,"escalationPolicy":true},"writtenAt":1}'
  const metadata = { name: 'tenantry-store', annotations: { 'tenantry.dev/manager-settings': record } }
  await host.client.create(resources.leases, { metadata }, { namespace: 'default' })
  assert.match((await runManager(host, 'data', STRICT)).events, /before: rules\.exclusiveHosts \(true -> false\)\./)
  await host.client.delete(resources.leases, 'tenantry-manager', { namespace: 'default' })
  assert.match((await runManager(host, 'other', {})).events, /rules\.hostNames/)
})

test('a manager that follows an earlier build compares with the defaults in the escalation policy', async () => {
  await using host = await ManagedHost.start()
  await reconcilePolicy({ host: host.client, log: silentLog, isolation: STRICT.isolation })
  assert.match((await runManager(host, 'data', {})).events, /isolation\.networkPolicy/)
})
