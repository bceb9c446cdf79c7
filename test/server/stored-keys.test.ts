/** Keys that V8 confuses when it parses them in sequence are read back exactly as they were written. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const DEFINITION = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'things.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural: 'things', kind: 'Thing' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          },
        },
      },
    ],
  },
}
const things = { group: 'example.com', version: 'v1', resource: 'things', kind: 'Thing', namespaced: false }
const definitions = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  resource: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
}
const SPECS = ['\\', '"', '\n', 'x\\', 'x"'].map((key) => ({ size: 1, [key]: 'kept' }))

test('objects are whole after a restart, in a watch and behind a patch', async () => {
  await using ends = new AsyncDisposableStack()
  const dataDir = ends.adopt(mkdtempSync(join(tmpdir(), 'tenantry-')), (dir) => rmSync(dir, { recursive: true }))
  const start = () => createCluster({ nodes: 0, controllers: 'none', store: 'sqlite', dataDir })
  {
    await using cluster = await start()
    await cluster.client.create(definitions, DEFINITION)
    const create = (spec: object, i: number) =>
      cluster.client.create(things, { apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name: `t${i}` }, spec })
    await eventually('the kind is served', () => create(SPECS[0]!, 0))
    for (const [i, spec] of SPECS.entries()) if (i > 0) await create(spec, i)
  }
  const cluster = ends.use(await start())
  const user = ends.adopt(new HttpsClient(parseKubeconfig(cluster.kubeconfig)), (one) => one.close())
  const informer = user.informer(things)
  await informer.ready()
  const listCached = () => informer.list().map(({ spec }) => spec as object)
  assert.deepEqual(listCached(), SPECS)
  for (const i of SPECS.keys())
    await user.patch(things, `t${i}`, { type: 'merge', body: { metadata: { labels: { seen: 'yes' } } } })
  await eventually('the watch reports every object', () =>
    informer.list().every(({ metadata }) => metadata.labels?.['seen'] === 'yes'),
  )
  assert.deepEqual(listCached(), SPECS)
  const { items } = await cluster.client.list(things)
  assert.deepEqual(
    items.map(({ spec }) => spec as object),
    SPECS,
  )
})
