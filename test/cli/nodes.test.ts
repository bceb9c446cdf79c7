/** `tenantry nodes` on a cluster that also simulates nodes: each simulator manages only its own nodes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const PODS = 8

test('simulated nodes join a cluster that simulates its own', async () => {
  using cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host')
  const { child: server } = await cli.start(`cluster --store memory --nodes 2 --write-kubeconfig ${kubeconfig}`)
  const host = new HttpsClient(parseKubeconfig(readFileSync(kubeconfig, 'utf8')))
  const { child: joined } = await cli.start(`nodes --kubeconfig ${kubeconfig} --nodes 2`)
  try {
    const nodes = host.informer(resources.nodes)
    const gone: string[] = []
    nodes.onEvent(({ type, object }) => void (type === 'delete' && gone.push(object.metadata.name!)))
    await eventually('four nodes', () => nodes.list().length === 4)
    assert.deepEqual(
      nodes
        .list()
        .map(({ metadata }) => metadata.name!)
        .toSorted(),
      ['node-1', 'node-2', 'node-3', 'node-4'],
    )

    // Pods run on each of them, with addresses of their own.
    await host.create(resources.deployments, spread())
    const pods = host.informer(resources.pods)
    const all = await eventually('all pods run', () => {
      const running = pods.list().filter((pod) => pod['status'].phase === 'Running')
      return running.length === PODS && running
    })
    assert.equal(new Set(all.map((pod) => pod['spec'].nodeName as string)).size, 4)
    assert.equal(new Set(all.map((pod) => pod['status'].podIP as string)).size, PODS)
    assert.deepEqual(gone, [])
  } finally {
    await host.close()
    await end(joined, 'SIGTERM')
    await end(server, 'SIGTERM')
  }
})

test('joined nodes belong to one process, and the next process takes them over', async () => {
  using cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host')
  const { child: server } = await cli.start(`cluster --store memory --nodes 0 --write-kubeconfig ${kubeconfig}`)
  const host = new HttpsClient(parseKubeconfig(readFileSync(kubeconfig, 'utf8')))
  const start = (nodes: number) => cli.start(`nodes --kubeconfig ${kubeconfig} --nodes ${nodes}`)
  let { child } = await start(3)
  try {
    const nodes = host.informer(resources.nodes)
    const uids = () => nodes.list().map(({ metadata }) => metadata.uid!)
    await eventually('three nodes', () => nodes.list().length === 3)
    const before = uids()

    const second = await cli.run(`nodes --kubeconfig ${kubeconfig} --nodes 1`)
    assert.equal(second.code, 1)
    assert.match(second.stderr, /another "tenantry nodes" is already simulating nodes for /)
    assert.deepEqual(uids(), before)

    await end(child, 'SIGKILL')
    ;({ child } = await start(3))
    assert.deepEqual(uids(), before)
    await end(child, 'SIGTERM')
    ;({ child } = await start(2))
    await eventually('one node is removed', () => nodes.list().length === 2)
    assert.deepEqual(uids(), before.slice(0, 2))
  } finally {
    await host.close()
    await end(child, 'SIGTERM')
    await end(server, 'SIGTERM')
  }
})

function spread(): KubeObject {
  const labels = { app: 'web' }
  const labelSelector = { matchLabels: labels }
  const topologySpreadConstraints = [
    { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'DoNotSchedule', labelSelector },
  ]
  return {
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      replicas: PODS,
      selector: labelSelector,
      template: {
        metadata: { labels },
        spec: { topologySpreadConstraints, containers: [{ name: 'c', image: 'web' }] },
      },
    },
  }
}
