import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { createCluster, resources, type HostCluster, type KubeObject, type Resource } from '../../index.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { Gateway } from '../../../test/support/gateway.ts'
import { OptionalInformer } from './optional-informer.ts'

const group = 'example.dev'
const gadgets: Resource = { group, version: 'v1', resource: 'gadgets', kind: 'Gadget', namespaced: true }
const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `gadgets.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: 'Gadget', plural: 'gadgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
}
const at = { namespace: 'default' }

suite('OptionalInformer', () => {
  let host: HostCluster
  before(async () => void (host = await createCluster({ nodes: 0 })))
  after(() => host[Symbol.asyncDispose]())

  test('OptionalInformer is empty while the host does not serve the resource', async () => {
    const informer = new OptionalInformer(host.client, gadgets, 'ours=yes')
    const observed: string[] = []
    informer.addIndex('name', ({ metadata }) => [metadata.name!])
    informer.onEvent(({ type, object }) => void observed.push(`${type} ${object.metadata.name!}`))
    await informer.ready()
    assert.equal(informer.missing, 'the host cluster does not serve Gadget of example.dev/v1')
    assert.deepEqual(informer.list(), [])

    await host.client.create(resources.customresourcedefinitions, definition)
    const gadget = { apiVersion: `${group}/v1`, kind: 'Gadget', metadata: { name: 'a', labels: { ours: 'yes' } } }
    await eventually('the host serves gadgets', () => host.client.create(gadgets, gadget, at))
    await informer.refresh()
    await informer.ready()
    assert.equal(informer.missing, undefined)
    assert.equal(informer.byIndex('name', 'a').length, 1)

    await host.client.delete(resources.customresourcedefinitions, definition.metadata.name!)
    await eventually(
      'the informer reports the resource as missing',
      async () => (await informer.refresh(), informer.missing !== undefined),
    )
    assert.deepEqual(informer.list(), [])
    assert.deepEqual(observed, ['add a', 'delete a'])
  })

  test('OptionalInformer retries when the availability check fails', async () => {
    await using gateway = new Gateway(host.kubeconfig)
    await gateway.start()
    let checks = 0
    // More often than the client retries by itself.
    gateway.fault = () => (++checks <= 5 ? { code: 502 } : undefined)
    const client = new HttpsClient(parseKubeconfig(gateway.kubeconfig))
    try {
      const informer = new OptionalInformer(client, { ...gadgets, group: 'nobody.dev' }, 'ours=yes')
      await informer.ready()
      assert.equal(informer.missing, 'the host cluster does not serve Gadget of nobody.dev/v1')
    } finally {
      await client.close()
    }
  })

  test('OptionalInformer is empty until the resource is permitted', async () => {
    await host.client.create(
      resources.serviceaccounts,
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'low' } },
      at,
    )
    const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
    const { status } = await host.client.create(resources.serviceaccounts, request, {
      ...at,
      name: 'low',
      subresource: 'token',
    })
    const { server, ca } = parseKubeconfig(host.kubeconfig)
    const client = new HttpsClient({ server, ca: ca!, token: status.token as string })
    try {
      const informer = new OptionalInformer(client, resources.endpointslices, 'ours=yes')
      await informer.ready()
      assert.equal(
        informer.missing,
        'the host administrator has not granted the manager RBAC permissions for EndpointSlice of discovery.k8s.io',
      )
    } finally {
      await client.close()
    }
  })
})
