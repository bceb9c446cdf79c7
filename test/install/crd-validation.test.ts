/** The CRD's own validation of VirtualClusters, on both servers. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createCluster, resources, type KubeObject } from '../../src/index.ts'
import { applyAll, findExisting } from '../../src/install/apply.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { installCrd } from '../../src/manager/api/install-crd.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const programs = findControlPlane()
const vc = (name: string, spec: object = {}): KubeObject => ({
  apiVersion: 'tenantry.dev/v1alpha1',
  kind: 'VirtualCluster',
  metadata: { name },
  spec,
})

for (const [server, start, skip] of [
  ['embedded', () => createCluster({ nodes: 0 }), false],
  [
    'kube-apiserver',
    () => startControlPlane({ programs: programs!, controllers: false }),
    skipWithout(programs, 'Kubernetes'),
  ],
] as const) {
  suite(server, { skip }, () => {
    async function open(): Promise<AsyncDisposable & { readonly client: Client }> {
      const running = await start()
      const client = new HttpsClient(parseKubeconfig(running.kubeconfig))
      await installCrd(client, silentLog)
      // kube-apiserver marks a CRD Established shortly before serving it, and creates the namespace asynchronously.
      await eventually('the host serves VirtualClusters', () => client.list(resources.virtualclusters, at))
      await eventually('the namespace exists', () => client.get(resources.namespaces, at.namespace))
      return {
        client,
        async [Symbol.asyncDispose]() {
          await client.close()
          await running[Symbol.asyncDispose]()
        },
      }
    }

    test('an installation rejects the deletions and the rollbacks that would lose data', async () => {
      await using host = await open()
      const { client } = host
      const { customresourcedefinitions: crds, namespaces, virtualclusters } = resources
      const crd = 'virtualclusters.tenantry.dev'
      const objects = renderObjects(resolveOptions({}), {
        namespace: 'home',
        version: '0.1.0',
        serves: () => false,
      }).filter(({ metadata }) => metadata.name === crd || metadata.name === 'tenantry-deletion')
      await applyAll(client, objects, await findExisting(client, objects, 'home'), {})
      for (const name of ['home', 'other']) await client.create(namespaces, { metadata: { name } })
      await eventually('the policy is in force', () =>
        assert.rejects(client.delete(namespaces, 'home', { dryRun: true }), /Remove Tenantry first/).then(() => true),
      )
      await assert.rejects(client.delete(crds, crd), /Remove Tenantry first/)
      await client.delete(namespaces, 'other')

      const status = { class: { defaults: { deletionProtection: true } } }
      for (const [name, deletionProtection] of [['own', true], ['inherits'], ['overrides', false], ['plain']] as const)
        await client.create(virtualclusters, vc(name, { deletionProtection }), at)
      for (const name of ['inherits', 'overrides'])
        await client.patch(virtualclusters, name, { type: 'merge', body: { status } }, { ...at, subresource: 'status' })
      for (const name of ['own', 'inherits'])
        await assert.rejects(client.delete(virtualclusters, name, at), /has deletionProtection/)
      const request = (name: string, value: string | null) => {
        const body = { metadata: { annotations: { 'tenantry.dev/transfer': value } } }
        return client.patch(virtualclusters, name, { type: 'merge', body }, at)
      }
      await request('own', 'restore:a')
      await assert.rejects(request('own', null), /would start empty/)
      const seen = { type: 'merge', body: { status: { phase: 'Waiting' } } } as const
      await client.patch(virtualclusters, 'own', seen, { ...at, subresource: 'status' })
      await request('own', null)
      for (const name of ['overrides', 'plain']) await client.delete(virtualclusters, name, at)

      const path = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/later'
      await client.patch(crds, crd, { type: 'json', body: [{ op: 'add', path, value: { type: 'string' } }] })
      await assert.rejects(findExisting(client, objects, 'home'), /later release: it has v1alpha1.spec.later/)
      await assert.rejects(applyAll(client, objects, [], {}), /would erase the newer fields/)
    })

    test('overlong names and forbidden changes are rejected at admission', async () => {
      await using host = await open()
      const { client } = host
      const create = (object: KubeObject) => client.create(resources.virtualclusters, object, at)
      const set = (name: string, spec: object) =>
        client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec } }, at)
      await assert.rejects(create(vc('a'.repeat(41))), /name must have at most 40 characters/)
      await create(vc('a'.repeat(40)))
      await create(vc('b', { engine: 'packed', weight: 2 }))
      await set('b', { weight: 3, engine: 'dedicated' })
      for (const change of [{ placement: 'single' }, { nodeView: 'all' }])
        await assert.rejects(set('b', change), (error: Error) => {
          return (
            error.message.includes(`spec.${Object.keys(change)[0]!}: Invalid value`) &&
            /cannot be changed/.test(error.message)
          )
        })
      // An object that was accepted earlier can still be repaired and deleted.
      await client.patch(
        resources.virtualclusters,
        'b',
        { type: 'merge', body: { status: { phase: 'Failed' } } },
        { ...at, subresource: 'status' },
      )
      await set('b', { placement: 'single' })
    })
  })
}
