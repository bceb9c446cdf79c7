/** Cluster DNS as real programs on a real node use it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../support/eventually.ts'
import { etcdImages, etcdManifests } from '../support/node/etcd.ts'
import { archiveOf } from '../support/node/images.ts'
import { adminOf, startManager, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'

test('etcd members that announce `hostname -f` form a cluster', { skip: skipWithoutNode() }, async (t) => {
  await using node = await startNode()
  await Promise.all([node.importImage(archiveOf(etcdImages)), startManager(node)])

  for (const placement of ['namespaces', 'single'])
    await t.test(`placement ${placement}`, async () => {
      await tenantryOn(node, 'create', placement, '--placement', placement)
      using tenant = await adminOf(node, placement)
      await tenant.run('create -f -', { stdin: JSON.stringify(etcdManifests) })
      await tenant.run('rollout status statefulset etcd --timeout=300s')

      const exec = async (pod: string, ...words: string[]) => (await tenant.run(['exec', pod, '--', ...words])).trim()
      /** Calls a member from etcd-0, by the name that the member reports for itself. */
      const call = async (member: string, path: string, body: object) => {
        const url = `http://${await exec(member, 'hostname', '-f')}:2379/v3/${path}`
        const words = ['curl', '--silent', '--fail', '--max-time', '20', '--data', JSON.stringify(body), url]
        return JSON.parse(await eventually(`${member} answers`, () => exec('etcd-0', ...words)))
      }
      assert.equal(await exec('etcd-1', 'hostname'), 'etcd-1')
      assert.equal((await call('etcd-1', 'cluster/member/list', {})).members.length, 3)
      await call('etcd-1', 'kv/put', { key: btoa('placement'), value: btoa(placement) })
      assert.equal(atob((await call('etcd-2', 'kv/range', { key: btoa('placement') })).kvs[0].value), placement)

      const kubeDns = await tenant.run(
        '--namespace=kube-system get service kube-dns --output=jsonpath={.spec.clusterIP}',
      )
      const server = '@kube-dns.kube-system.svc.cluster.local'
      assert.equal(await exec('etcd-0', 'dig', '+short', '+search', server, 'kube-dns.kube-system.svc'), kubeDns)
      await tenant.run('delete statefulset etcd')
    })
})
