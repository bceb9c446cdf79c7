import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { kubernetesDir, KUBERNETES_VERSION, skipWithout } from '../../../../test/support/kubernetes.ts'
import { resources } from '../../../client/resources.ts'
import type { Resource } from '../../../client/contract.ts'
import { loopCluster, type LoopCluster } from '../../../controllers/fixture.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { ADD_ONS, installAddOns, type InstallAddOnsOptions } from './install.ts'

const facts = {
  server: 'https://team-a.example.com',
  version: KUBERNETES_VERSION,
  services: '10.96.0.0/16',
  pods: '10.244.0.0/16',
  dns: '10.96.0.10',
}

async function cluster(): Promise<LoopCluster> {
  const created = await loopCluster([])
  await created.create(resources.namespaces, { metadata: { name: 'kube-system' } }).catch(() => {})
  return created
}

/** @returns the messages that were reported */
async function bring(
  { client }: LoopCluster,
  how: Partial<InstallAddOnsOptions>,
  version = facts.version,
): Promise<string[]> {
  const reported: string[] = []
  await installAddOns(client, { ...facts, version }, { isNew: false, ...how, report: (text) => reported.push(text) })
  return reported
}

const find = ({ find: findObject }: LoopCluster, resource: Resource, name: string) =>
  findObject(resource, 'kube-system', name)
const imageOf = (object: KubeObject | undefined) => String(object?.['spec']?.template.spec.containers[0].image)

test('installAddOns installs all add-ons for the first token, and later only updates installed ones', async () => {
  await using one = await cluster()
  assert.deepEqual(await bring(one, {}), [])
  assert.equal(await find(one, resources.daemonsets, 'kube-proxy'), undefined)

  assert.deepEqual(await bring(one, { isNew: true }), [])
  for (const name of ['kube-proxy', 'kube-router']) assert.ok(await find(one, resources.daemonsets, name))
  assert.ok(await find(one, resources.deployments, 'coredns'))
  await one.client.delete(resources.daemonsets, 'kube-router', { namespace: 'kube-system' })

  assert.deepEqual(await bring(one, {}, 'v1.99.0'), [])
  assert.equal(imageOf(await find(one, resources.daemonsets, 'kube-proxy')), 'registry.k8s.io/kube-proxy:v1.99.0')
  assert.equal(await find(one, resources.daemonsets, 'kube-router'), undefined)
})

test('installAddOns installs only the requested add-ons and leaves those of other owners alone', async () => {
  await using one = await cluster()
  await bring(one, { isNew: true, requested: ['dns'] })
  assert.ok(await find(one, resources.deployments, 'coredns'))
  assert.equal(await find(one, resources.daemonsets, 'kube-proxy'), undefined)

  const labels = { app: 'theirs' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'theirs', image: 'theirs:1' }] } }
  const theirs = { metadata: { name: 'kube-proxy' }, spec: { selector: { matchLabels: labels }, template } }
  await one.create(resources.daemonsets, theirs, 'kube-system')
  await bring(one, { isNew: true })
  assert.equal(imageOf(await find(one, resources.daemonsets, 'kube-proxy')), 'theirs:1')
})

test('installAddOns keeps and reports changes by the tenant', async () => {
  await using one = await cluster()
  await bring(one, { isNew: true })
  const where = { namespace: 'kube-system', fieldManager: 'kubectl-edit' }
  const patch = (resource: Resource, name: string, body: object) =>
    one.client.patch(resource, name, { type: 'strategic', body }, where)
  const image = 'registry.example/coredns:v1'
  const containers = [{ name: 'coredns', image }]
  await patch(resources.configmaps, 'coredns', { data: { Corefile: '.:53 {\n}\n' } })
  await patch(resources.deployments, 'coredns', { spec: { replicas: 5 } })
  assert.deepEqual(await bring(one, {}), [])
  const scaled = await find(one, resources.deployments, 'coredns')
  assert.equal(scaled?.['spec']?.replicas, 5)

  await patch(resources.deployments, 'coredns', { spec: { template: { spec: { containers } } } })
  const [message, ...more] = await bring(one, {})
  assert.match(message!, /^add-on dns was not updated.*"--add-ons dns".*kubectl-edit/s)
  assert.deepEqual(more, [])
  assert.equal(imageOf(await find(one, resources.deployments, 'coredns')), image)

  assert.deepEqual(await bring(one, { requested: ['dns'] }), [])
  assert.match(imageOf(await find(one, resources.deployments, 'coredns')), /^registry\.k8s\.io/)
  assert.deepEqual((await find(one, resources.configmaps, 'coredns'))?.['data'], { Corefile: '.:53 {\n}\n' })
})

const kubeadm = join(kubernetesDir(), 'kubeadm')

test(
  'the add-ons use the same images as kubeadm',
  { skip: skipWithout(existsSync(kubeadm) ? kubeadm : undefined, 'kubeadm') },
  () => {
    const words = ['config', 'images', 'list', `--kubernetes-version=${KUBERNETES_VERSION}`]
    const known = spawnSync(kubeadm, words, { encoding: 'utf8' }).stdout.split('\n')
    const used = ADD_ONS.map((addOn) => imageOf(addOn.objects(facts).at(-1)!.object))
    for (const image of used.filter((name) => name.startsWith('registry.k8s.io')))
      assert.ok(known.includes(image), image)
  },
)
