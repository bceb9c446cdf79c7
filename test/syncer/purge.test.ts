/** Deleting a virtual cluster while some of its host objects are slow to terminate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { createFairQueue } from '../../src/client/fair-queue.ts'
import { resources } from '../../src/index.ts'
import { Syncer } from '../../src/syncer/syncer.ts'
import { startChain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

test("a virtual cluster's remaining objects are watched, not polled", async () => {
  await using chain = await startChain('single')
  const { host, uid, tenant } = chain
  const lists: string[] = []
  const giveUp = new AbortController()
  const counted: Client = new Proxy(host.client, {
    get(client, name) {
      const value = Reflect.get(client, name, client) as unknown
      if (typeof value !== 'function') return value
      return (...args: unknown[]) => {
        if (name === 'list') lists.push((args[0] as { resource: string }).resource)
        if (name === 'delete') giveUp.abort(new Error('no time left'))
        return Reflect.apply(value, client, args) as unknown
      }
    },
  })
  const manager = await host.manager()
  manager.syncer.remove(uid)
  const syncer = new Syncer({ host: counted, newQueue: () => createFairQueue(), scanInterval: 0 })
  await syncer.start()
  try {
    const plane = manager.controlPlane(uid)!
    const { namespace, name } = tenant.object.metadata as { namespace: string; name: string }
    const [mine, api] = [{ uid, namespace, name }, plane.endpoint]
    await syncer.add({ ...mine, client: plane.client, placement: chain.place, nodeView: 'needed', weight: 1, api })
    await chain.run('slow')
    const pod = await chain.getHostObject(resources.pods, 'slow')
    const finalizers = (list: string[] | null) =>
      host.client.patch(
        resources.pods,
        pod.metadata.name!,
        { type: 'merge', body: { metadata: { finalizers: list } } },
        chain.hostAt,
      )
    await finalizers(['example.com/backup'])
    syncer.remove(uid)
    lists.length = 0
    await assert.rejects(syncer.purge(uid, giveUp.signal), /no time left/)
    let over = false
    const purge = syncer.purge(uid).then(() => (over = true))
    const left = async () =>
      (await chain.onHost(resources.pods)).length + (await chain.onHost(resources.secrets)).length
    await eventually('only the pod is left', async () => (await left()) === 1)
    assert.deepEqual([lists, over], [[], false])
    await finalizers(null)
    await purge
    assert.equal(await left(), 0)
    assert.ok(lists.length > 0, 'the host has the last word')
  } finally {
    await syncer.stop()
  }
})
