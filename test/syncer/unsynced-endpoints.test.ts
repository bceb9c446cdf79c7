/** The hand-written endpoints of a cluster that is not synced lose the addresses that the host starts to use. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { resources } from '../../src/index.ts'
import { IDLE_MS } from '../../src/manager/memory/unloader.ts'
import { Host } from '../../src/syncer/host/host.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const ADDRESSES = ['192.0.2.1', '192.0.2.2', '192.0.2.3']
const [OUTSIDE, OF_POD, OF_NODE] = ADDRESSES
const merge = (body) => ({ type: 'merge', body })

for (const [state, phase, spec] of [
  ['an unloaded', 'Running', {}],
  ['a sleeping', 'Sleeping', { sleep: { afterIdle: '1m' } }],
] as const) {
  test(`${state} cluster loses the endpoints that become a node or a pod of the host, despite a conflict and a failure`, async (t) => {
    // The client checks certificates against the real time, so the jumps must not pass it.
    const clock = new JumpingClock(Date.now() - 365 * 86_400_000)
    await using host = await ManagedHost.start()
    const warnings = []
    const log = { ...silentLog, warn: (message) => warnings.push(message) }
    await using running = await host.manager('state', { clock, log, leaseSeconds: 2_000_000 })
    const { syncer } = running.manager
    await host.create('acme')
    await host.phase('acme', 'Running')
    const { uid } = (await host.get('acme')).metadata
    const { admin } = await eventually('acme is served', () => running.manager.controlPlane(uid))
    const ports = [{ port: 5432 }]
    const subsets = [{ addresses: ADDRESSES.map((ip) => ({ ip })), ports }]
    const metadata = { name: 'db' }
    await admin.create(resources.services, { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports } }, inDefault)
    await admin.create(resources.endpoints, { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets }, inDefault)
    const readAddresses = async () =>
      (await host.client.list(resources.endpointslices, { labelSelector: `tenantry.dev/cluster-uid=${uid}` })).items
        .flatMap(({ endpoints }) => endpoints ?? [])
        .flatMap(({ addresses }) => addresses)
    await eventually('the endpoints are on the host', async () => (await readAddresses()).length === ADDRESSES.length)
    await host.client.patch(resources.virtualclusters, 'acme', merge({ spec }), at)
    const isUnloaded = async () => (await running.runtime.store.scan(`virtual/${uid}`)) !== undefined
    const isResting = async () => (await isUnloaded()) && (await host.get('acme')).status.phase === phase
    await eventually('the sync has ended', async () => (await isResting()) || (clock.jump(IDLE_MS), false))

    const isRemoved = async (address) => (await syncer.scan(), !(await readAddresses()).includes(address))
    const readFailures = () =>
      /^tenantry_syncer_endpoint_check_failures_total (.*)/m.exec(running.runtime.registry.render())[1]
    const { patch } = Host.prototype
    const { mock } = t.mock.method(Host.prototype, 'patch')
    mock.mockImplementationOnce(async function (resource, slice, ...rest) {
      const { name, namespace } = slice.metadata
      await host.client.patch(resource, name, merge({ metadata: { labels: { edited: 'yes' } } }), { namespace })
      return patch.call(this, resource, slice, ...rest)
    })
    const status = { addresses: [{ type: 'InternalIP', address: OF_NODE }] }
    await host.client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'new' }, status })
    await eventually('the node is no endpoint', () => isRemoved(OF_NODE))
    assert.deepEqual(await readAddresses(), [OUTSIDE, OF_POD])

    const podSpec = { schedulerName: 'none', containers: [{ name: 'c', image: 'c' }] }
    await host.client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec }, inDefault)
    const podStatus = merge({ status: { podIP: OF_POD, podIPs: [{ ip: OF_POD }] } })
    await host.client.patch(resources.pods, 'db', podStatus, { ...inDefault, subresource: 'status' })
    assert.equal(readFailures(), '0')
    mock.mockImplementationOnce(() => Promise.reject(new Error('the host is unavailable')))
    clock.jump(10 * 60_000)
    await eventually('the pod is no endpoint', () => isRemoved(OF_POD))
    assert.deepEqual(await readAddresses(), [OUTSIDE])
    assert.equal(readFailures(), '1')
    assert.match(warnings.join('\n'), /cannot check the host EndpointSlice \S+\/db\S+ of/)
    assert.ok(await isResting())
  })
}
