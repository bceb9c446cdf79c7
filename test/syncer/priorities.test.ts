/** The PriorityClasses that the host administrator offers, and tenant pods that use their own classes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }

const priorityClass = (name: string, value: number, preemptionPolicy = 'Never'): KubeObject => ({
  apiVersion: 'scheduling.k8s.io/v1',
  kind: 'PriorityClass',
  metadata: { name },
  value,
  preemptionPolicy,
})

test('host pods keep the order of their priorities, and preempt no pod', async () => {
  await using host = await createCluster({ nodes: 1, rules: { priorityClasses: ['tenants-*'] } })
  for (const one of [
    priorityClass('tenants-low', 100),
    priorityClass('tenants-high', 1000),
    priorityClass('tenants-loud', 5000, 'PreemptLowerPriority'),
    priorityClass('operators', 3000),
  ])
    await host.client.create(resources.priorityclasses, one)
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const { client } = tenant
  const mirrored = await eventually('the classes appear', async () => {
    const { items } = await client.list(resources.priorityclasses)
    const names = items.map(({ metadata }) => metadata.name!).filter((name) => !name.startsWith('system-'))
    return names.length > 1 && names
  })
  assert.deepEqual(mirrored, ['tenants-high', 'tenants-low'])
  await client.create(resources.priorityclasses, priorityClass('urgent', 2000, 'PreemptLowerPriority'))
  await eventually('the account is there', () => client.get(resources.serviceaccounts, 'default', at))
  const classes = { urgent: 'tenants-high', 'tenants-low': 'tenants-low', 'system-node-critical': 'tenants-high' }
  for (const name of Object.keys(classes)) {
    const spec = { priorityClassName: name, containers: [{ name: 'c', image: 'i' }] }
    await client.create(resources.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }, at)
  }
  for (const [name, onHost] of Object.entries(classes)) {
    await eventually(`${name} runs`, async () => {
      const pod = await client.get(resources.pods, name, at)
      return pod['status'].phase === 'Running'
    })
    const { items } = await host.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    const hostPod = items.find(({ metadata }) => metadata.annotations!['tenantry.dev/name'] === name)!
    assert.deepEqual([hostPod['spec'].priorityClassName, hostPod['spec'].preemptionPolicy], [onHost, 'Never'])
  }
})
