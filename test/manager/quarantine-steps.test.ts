/** A spec that crashes the manager in a reconcile step earns strikes until the quarantine ends the crash loop. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { FaultyManager, hasExited, waitForReason } from '../support/quarantine.ts'

const TEXT = '{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration} # fault.test/digest'
const reference = { configMapKeyRef: { name: 'input', key: 'a' } }

for (const [spec, exits, reason] of [
  [{ init: { manifests: [reference] } }, 2, 'Isolated'],
  [{ authenticationFrom: reference }, 3, 'Stopped'],
])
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
