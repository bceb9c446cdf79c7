import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { MANAGER_LEASE_NAME } from '../../src/manager/leader-election/elector.ts'
import { waitFor } from '../../src/operations/virtual-clusters.ts'
import { at, ManagedHost } from '../support/managers.ts'

test('waitFor reports a host that has stopped instead of the last known state', async () => {
  await using cleanup = new AsyncDisposableStack()
  await using running = new AsyncDisposableStack()
  const host = running.use(await ManagedHost.start())
  await host.create('red')
  const client = cleanup.adopt(new HttpsClient(parseKubeconfig(host.kubeconfig)), (one) => one.close())
  const informer = client.informer(resources.virtualclusters, { ...at, fieldSelector: 'metadata.name=red' })
  cleanup.defer(informer.onEvent(() => {}))
  await informer.ready()
  const user = { client, again: (words) => words, notify() {} }
  const wait = () => waitFor(user, { ...at, name: 'red', seconds: 0.1, subject: 'red', done() {} })
  await assert.rejects(wait(), { code: 4, message: /no manager has reconciled it yet/ })

  await running.disposeAsync()
  await assert.rejects(wait(), { code: 4, message: /waiting for red: https:\S+ does not answer/ })
})

test("waitFor reports a manager's Lease as soon as it has expired, and not before", async () => {
  await using host = await ManagedHost.start()
  {
    await using _ = await host.manager('one')
    await host.create('red')
    await host.phase('red', 'Running')
  }
  const user = { client: host.client, again: (words) => words, notify() {} }
  const { items } = await host.client.list(resources.leases, { fieldSelector: `metadata.name=${MANAGER_LEASE_NAME}` })
  const { namespace } = items[0].metadata
  async function waitWithLease(ageSeconds) {
    const renewTime = new Date(Date.now() - ageSeconds * 1000).toISOString().replace('Z', '000Z')
    const body = { spec: { holderIdentity: 'one', leaseDurationSeconds: 600, renewTime } }
    await host.client.patch(resources.leases, MANAGER_LEASE_NAME, { type: 'merge', body }, { namespace })
    return waitFor(user, { ...at, name: 'red', seconds: 0.5, subject: 'red', done() {} }).catch(String)
  }
  assert.match(await waitWithLease(0), /timed out(?!.*Lease)/)
  assert.match(await waitWithLease(601), /it is Running.*; no manager has renewed its Lease since/)
})
