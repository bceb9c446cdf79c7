/** A change of a tenant's settings restarts its sync. A Service request that is at the host meanwhile is not disturbed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { errors } from '../../src/machinery/status.ts'
import { Engine } from '../../src/syncer/engine/engine.ts'
import { Host } from '../../src/syncer/host/host.ts'
import { eventually } from '../support/eventually.ts'

const { services } = resources
const at = { namespace: 'default' }
const isWeb = ({ metadata }) => metadata.annotations?.['tenantry.dev/name'] === 'web'

for (const isRetried of [false, true])
  test(`a Service write that ${isRetried ? 'is retried' : 'the host has stored'} outlasts a restart of the sync`, async (t) => {
    const added = t.mock.method(Engine.prototype, 'add')
    await using host = await createCluster({ nodes: 1 })
    await using tenant = await createVirtualCluster({ host, name: 'acme' })
    await tenant.client.list(services)
    const { this: engine, arguments: addArguments } = added.mock.calls.at(-1)
    const [settings] = addArguments
    const restartSync = async () => {
      await engine.add(settings, true)
      await engine.queues.of('down').settled(settings.uid)
    }

    const { create } = Host.prototype
    const createdUids = []
    let attempts = 0
    t.mock.method(Host.prototype, 'create', async function (resource, object) {
      if (!isWeb(object)) return create.call(this, resource, object)
      const isFirst = attempts++ === 0
      if (isFirst && isRetried) {
        await restartSync()
        throw errors.conflict(services, 'web', 'try again')
      }
      const created = await create.call(this, resource, object)
      createdUids.push(created.metadata.uid)
      const { name, namespace } = created.metadata
      const body = { status: { loadBalancer: { ingress: [{ ip: '192.0.2.9' }] } } }
      await host.client.patch(services, name, { type: 'merge', body }, { namespace, subresource: 'status' })
      await eventually('the syncer sees the host Service', () => this.informers.Service.list().some(isWeb))
      if (isFirst) await restartSync()
      return created
    })

    const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] }
    await tenant.client.create(services, { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }, at)
    await eventually(
      'the tenant has the address of the load balancer',
      async () => (await tenant.client.get(services, 'web', at)).status.loadBalancer.ingress,
    )
    const { items } = await host.client.list(services)
    assert.deepEqual(createdUids, [items.find(isWeb).metadata.uid])
  })
