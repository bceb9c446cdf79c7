/** Neither the endpoints of virtual clusters nor NetworkPolicies keep an address that the manager no longer has. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import type { Endpoint } from '../../src/machinery/types/kinds.ts'
import { addressed, MANAGER_IP, openTenant } from '../support/addressed.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost } from '../support/managers.ts'

const pod = { namespace: 'tenantry', name: 'tenantry-0' }

async function listEndpoints(host: ManagedHost): Promise<string[]> {
  const { items } = await host.client.list(resources.endpointslices, { ...at, labelSelector: 'tenantry.dev/answers' })
  return items.flatMap(({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }: Endpoint) => addresses))
}

test('a manager in a pod is selected by label in NetworkPolicies, and leaves the endpoints when it stops', async () => {
  await using host = await ManagedHost.start()
  {
    await using manager = await host.manager('data', { ...addressed, pod })
    await host.create('team', { spec: { isolation: { networkPolicy: { enabled: true } } } })
    await deploy(await openTenant(host, manager, 'team'))
    assert.deepEqual(await listEndpoints(host), [MANAGER_IP, MANAGER_IP])
    const rules = await eventually('the policy allows the DNS pods', async () => {
      const text = JSON.stringify((await host.client.list(resources.networkpolicies)).items.map(({ spec }) => spec))
      return text.includes('"values":["dns","manager"]') && text
    })
    assert.ok(!rules.includes(`${MANAGER_IP}/32`), rules)
  }
  assert.deepEqual(await listEndpoints(host), [])
})

test("a manager removes an earlier manager's address from the endpoints of a paused virtual cluster", async () => {
  await using host = await ManagedHost.start()
  {
    await using _ = await host.manager('data', addressed)
    await host.create('team')
    await host.phase('team', 'Running')
    await host.client.patch(resources.virtualclusters, 'team', { type: 'merge', body: { spec: { paused: true } } }, at)
    await host.phase('team', 'Paused')
  }
  assert.deepEqual(await listEndpoints(host), [MANAGER_IP])
  await using _ = await host.manager('data', { ...addressed, advertised: ['10.244.0.6'], pod })
  assert.deepEqual(await listEndpoints(host), [])
})

test('a manager removes its earlier address of an IP family that it no longer advertises', async () => {
  await using host = await ManagedHost.start()
  {
    await using _ = await host.manager('data', { ...addressed, advertised: [MANAGER_IP, 'fd00::5'] })
    await host.create('team')
    await host.phase('team', 'Running')
  }
  assert.deepEqual(await listEndpoints(host), [MANAGER_IP, 'fd00::5'])
  for (const advertised of [[MANAGER_IP], []]) {
    await using manager = await host.manager('data', { ...addressed, advertised })
    await openTenant(host, manager, 'team')
    assert.deepEqual(await listEndpoints(host), advertised)
  }
})
