/** The syncer caches a digest in place of each long value of a ConfigMap or Secret, and still keeps the copy exact. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from '../support/eventually.ts'
import { ManagedHost, running } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const merge = (body: object) => ({ type: 'merge', body }) as const

for (const [kind, resource, reference] of [
  ['Secret', resources.secrets, 'secretRef'],
  ['ConfigMap', resources.configmaps, 'configMapRef'],
] as const) {
  test(`the data of a large ${kind} is not cached, and its changes on either side are synced`, async () => {
    await using stack = new AsyncDisposableStack()
    const host = stack.use(await ManagedHost.start())
    const client = stack.adopt(new HttpsClient(parseKubeconfig(host.kubeconfig)), (one) => one.close())
    const caches: { list(): KubeObject[] }[] = []
    const openInformer = client.informer.bind(client)
    client.informer = ((...args: Parameters<typeof openInformer>) => {
      const informer = openInformer(...args)
      if (args[0].resource === resource.resource) caches.push(informer)
      return informer
    }) as typeof openInformer
    const { manager } = stack.use(await host.manager('data', { host: client }))
    const { metadata } = await host.create('red')
    await host.phase('red', 'Running')
    const { admin } = manager.controlPlane(metadata.uid!)!

    const large = 'A'.repeat(200_000)
    const data = { large, small: 'AAAA' }
    await admin.create(resource, { apiVersion: 'v1', kind, metadata: { name: 'settings' }, data }, inDefault)
    const containers = [{ name: 'main', image: 'nginx:1.27', envFrom: [{ [reference]: { name: 'settings' } }] }]
    await admin.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers } },
      inDefault,
    )
    await running(admin, 1)
    const isCopy = (object: KubeObject) => object.metadata.name!.includes('settings')
    const waitForCopy = (expected: object) =>
      eventually('the copy on the host has the data', async () => {
        const copy = (await host.client.list(resource)).items.find(isCopy)
        return isDeepStrictEqual(copy?.['data'], expected) && copy
      })
    const copy = await waitForCopy(data)
    const cached = await eventually('the copy is cached', () => caches.flatMap((cache) => cache.list()).find(isCopy))
    assert.ok(JSON.stringify(cached).length < 4096)

    await admin.patch(resource, 'settings', merge({ data: { small: null, added: 'BBBB' } }), inDefault)
    await waitForCopy({ large, added: 'BBBB' })
    const foreign = 'D'.repeat(1000)
    const where = { namespace: copy.metadata.namespace! }
    await host.client.patch(resource, copy.metadata.name!, merge({ data: { large: foreign, foreign } }), where)
    await waitForCopy({ large, added: 'BBBB', foreign })
    await admin.patch(resource, 'settings', merge({ data: { large: `${large}CCCC` } }), inDefault)
    await waitForCopy({ large: `${large}CCCC`, added: 'BBBB', foreign })
    // A loaded machine may delay the host's response.
    const { items: warnings } = await admin.list(resources.events, {
      fieldSelector: 'type=Warning,reason!=SyncDelayed',
    })
    assert.deepEqual(
      warnings.filter((event) => event['involvedObject'].kind === kind),
      [],
    )
  })
}
