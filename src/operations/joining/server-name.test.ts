import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../test/support/eventually.ts'
import { createCluster, resources, type KubeObject } from '../../index.ts'
import { syncServerNamePolicy } from './server-name.ts'

const facts = { server: 'https://team-a.example.com', version: 'v1.37.1', services: '', pods: '', dns: undefined }
const ENDPOINT = { KUBERNETES_SERVICE_HOST: 'team-a.example.com', KUBERNETES_SERVICE_PORT: '443' }

test('syncServerNamePolicy gives pods on own nodes the endpoint, unless a container sets its own', async () => {
  await using cluster = await createCluster()
  const { client } = cluster
  const own = { name: 'KUBERNETES_SERVICE_HOST', value: 'other' }
  /** The variables of each container of a new pod. */
  async function admit(more = {}): Promise<object[]> {
    const containers = [
      { name: 'plain', image: 'i', env: [{ name: 'A', value: 'a' }] },
      { name: 'own', image: 'i', env: [own] },
    ]
    const pod = { metadata: { generateName: 'p-' }, spec: { containers, ...more } }
    const { spec } = await client.create(resources.pods, pod, { namespace: 'default' })
    return [...spec.containers, ...(spec.initContainers ?? [])].map(({ env = [] }) =>
      Object.fromEntries(env.map(({ name, value }: KubeObject) => [name, value])),
    )
  }
  const becomes = (isMutated: boolean, more = {}) =>
    eventually(
      'the policy is in effect',
      async () => 'KUBERNETES_SERVICE_PORT' in (await admit(more))[0]! === isMutated,
    )

  await syncServerNamePolicy(client, facts, true)
  await becomes(true)
  assert.deepEqual(await admit({ initContainers: [{ name: 'init', image: 'i' }] }), [
    { A: 'a', ...ENDPOINT },
    { [own.name]: own.value },
    ENDPOINT,
  ])
  const onOwnNodes = { nodeSelector: { 'tenantry.dev/nodes': 'own' } }
  await syncServerNamePolicy(client, { ...facts, mixed: true }, true)
  await becomes(false)
  await becomes(true, onOwnNodes)
  await syncServerNamePolicy(client, facts, false)
  await becomes(false, onOwnNodes)
})
