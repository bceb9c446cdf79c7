/** An installation with RBAC permissions in named namespaces only: it works there and reports its limits in status. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, type HostCluster } from '../../src/index.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

suite('an installation in named namespaces', () => {
  const cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host')
  let host: HostCluster
  let manager: ChildProcess
  const run = (words: string) => cli.run(`${words} --kubeconfig ${kubeconfig}`)

  before(async () => {
    host = await createCluster({ nodes: 2 })
    writeFileSync(kubeconfig, host.kubeconfig)
    for (const name of ['team-a', 'team-b', 'other'])
      await host.client.create(resources.namespaces, { metadata: { name } })
    const installed = await run('install --set namespaces={team-a,team-b}')
    assert.equal(installed.code, 0, installed.stderr)
    const own = join(cli.home, 'own')
    writeFileSync(own, await asAccount(host.client, host.kubeconfig, 'tenantry', 'tenantry'))
    const set = await host.client.get(resources.pods, 'tenantry-0', { namespace: 'tenantry' })
    const words = (set['spec'].containers[0].args as string[]).join(' ')
    manager = (await cli.start(`${words} --kubeconfig ${own} --store memory`)).child
  })
  after(async () => {
    if (manager?.exitCode === null) await end(manager, 'SIGTERM')
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('the manager has no permissions in other namespaces', async () => {
    const labelled = { labelSelector: 'tenantry.dev/component' }
    assert.deepEqual((await host.client.list(resources.clusterroles, labelled)).items, [])
    assert.deepEqual((await host.client.list(resources.clusterrolebindings, labelled)).items, [])
    const { items } = await host.client.list(resources.roles, labelled)
    assert.deepEqual(items.map(({ metadata }) => `${metadata.namespace!}/${metadata.name!}`).toSorted(), [
      'team-a/tenantry',
      'team-a/tenantry-dns',
      'team-b/tenantry',
      'team-b/tenantry-dns',
      'tenantry/tenantry-control-planes',
      'tenantry/tenantry-dns-link',
      'tenantry/tenantry-dns-publisher',
    ])
  })

  test('a tenant works there, and unavailable features are reported', async () => {
    const created = await run('create one --namespace team-b')
    assert.equal(created.code, 0, created.stderr)
    const secret = await host.client.get(resources.secrets, 'one-kubeconfig', { namespace: 'team-b' })
    const own = new HttpsClient(parseKubeconfig(Buffer.from(secret['data'].kubeconfig as string, 'base64').toString()))
    try {
      const namespace = 'default'
      await own.create(resources.configmaps, { metadata: { name: 'settings', namespace }, data: { a: '1' } })
      const ports = [{ port: 80 }]
      const service = await own.create(resources.services, {
        metadata: { name: 'web', namespace },
        spec: { ports, selector: { app: 'web' } },
      })
      assert.match(service['spec'].clusterIP, /^10\./)
      const containers = [{ name: 'main', image: 'i', envFrom: [{ configMapRef: { name: 'settings' } }] }]
      await own.create(resources.pods, {
        metadata: { name: 'web', namespace, labels: { app: 'web' } },
        spec: { containers },
      })
      const pod = await eventually('the pod runs', async () => {
        const now = await own.get(resources.pods, 'web', { namespace })
        return now['status'].phase === 'Running' && now
      })
      // The node's details are derived from its pods, so they arrive after the pods.
      const address = await eventually("the pod's node has an address", async () => {
        const { status } = await own.get(resources.nodes, pod['spec'].nodeName as string)
        return (status.addresses as readonly { type: string; address: string }[]).find(
          ({ type }) => type === 'InternalIP',
        )
      })
      assert.equal(address.address, pod['status'].hostIP)
    } finally {
      await own.close()
    }
    const { stdout } = await run('status one --namespace team-b')
    assert.match(
      stdout,
      /Limited +True +NamedNamespaces +this manager has permissions in the namespaces team-a, team-b only: placement must be single, /,
    )
  })

  test('unsupported features are rejected with the fix', async () => {
    const { code, stderr } = await run('create two --namespace team-a --placement namespaces')
    assert.equal(code, 1)
    assert.match(
      stderr,
      /placement namespaces creates namespaces on the host, but this manager has permissions in .*; recreate the virtual cluster with placement single/,
    )
  })

  test('those of others are none of its business', async () => {
    const others = { metadata: { name: 'theirs', namespace: 'other' }, spec: {} }
    await host.client.create<VirtualCluster>(resources.virtualclusters, others)
    const { code, stderr } = await run('uninstall --delete-virtual-clusters')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^virtual cluster team-b\/one deleted$/m)
    assert.match(
      stderr,
      /^CustomResourceDefinition virtualclusters\.tenantry\.dev is kept: other installations have virtual clusters$/m,
    )
    await host.client.get(resources.virtualclusters, 'theirs', { namespace: 'other' })
    assert.deepEqual((await host.client.list(resources.roles, { labelSelector: 'tenantry.dev/component' })).items, [])
  })
})
