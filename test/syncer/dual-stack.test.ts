/** Tenant Services on a dual-stack host. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { createManager } from '../../src/manager/setup.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const programs = findControlPlane()

suite('a dual-stack host', { skip: skipWithout(programs, 'the control plane') }, () => {
  const ends = new AsyncDisposableStack()
  let host: Client
  const tenants: Record<string, Client> = {}

  before(async () => {
    const apiserver = ['--service-cluster-ip-range=10.97.0.0/16,fd97::/112']
    const real = ends.use(await startControlPlane({ programs: programs!, controllers: false, apiserver }))
    const connection = parseKubeconfig(real.kubeconfig)
    host = ends.adopt(new HttpsClient(connection), (client) => client.close())
    const dataDir = ends.adopt(mkdtempSync(join(tmpdir(), 'tenantry-')), (dir) =>
      rmSync(dir, { recursive: true, force: true }),
    )
    const runtime = ends.adopt(
      new Runtime({ log: silentLog, store: await openStore({ store: 'memory', dataDir }) }),
      (one) => one.close(),
    )
    const manager = ends.adopt(
      createManager({ host, connection, runtime, log: silentLog, dataDir, store: 'memory' }),
      (one) => one.stop(),
    )
    await manager.start()
    for (const placement of ['namespaces', 'single']) {
      const object = {
        apiVersion: 'tenantry.dev/v1alpha1',
        kind: 'VirtualCluster',
        metadata: { name: placement },
        spec: { placement },
      }
      const { metadata } = await eventually('the creation succeeds', () =>
        host.create(resources.virtualclusters, object, at),
      )
      const running = async (): Promise<boolean> =>
        (await host.get(resources.virtualclusters, placement, at))['status']?.phase === 'Running'
      await eventually('the pod runs', running, 120_000)
      tenants[placement] = manager.controlPlane(metadata.uid!)!.admin
    }
  })
  after(() => ends.disposeAsync())

  const families = ({ ipFamilies, ipFamilyPolicy, clusterIPs }: KubeObject['spec']): string =>
    `${ipFamilyPolicy} ${ipFamilies.join()} ${clusterIPs.map((ip: string) => ip.replace(/^(10\.97\.|fd97::|None).*/, '$1')).join()}`

  for (const placement of ['namespaces', 'single'] as const) {
    const onHost = async (name: string): Promise<KubeObject['spec']> => {
      const { items } = await host.list(resources.services, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
      return items.find(
        ({ metadata: { annotations = {} } }) =>
          annotations['tenantry.dev/name'] === name && annotations['tenantry.dev/cluster'] === `default/${placement}`,
      )!['spec']
    }

    test(`Services get the families that they request, placement ${placement}`, async () => {
      const cases: readonly (readonly [name: string, spec: object, wanted: string])[] = [
        ['plain', {}, 'SingleStack IPv4 10.97.'],
        ['both', { ipFamilyPolicy: 'PreferDualStack' }, 'PreferDualStack IPv4,IPv6 10.97.,fd97::'],
        [
          'turned',
          { ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv6', 'IPv4'] },
          'RequireDualStack IPv6,IPv4 fd97::,10.97.',
        ],
        ['other', { ipFamilies: ['IPv6'] }, 'SingleStack IPv6 fd97::'],
        ['headless', { ipFamilyPolicy: 'RequireDualStack', clusterIP: 'None' }, 'RequireDualStack IPv4,IPv6 None'],
      ]
      for (const [name, more, wanted] of cases) {
        const spec = { selector: { app: 'a' }, ports: [{ port: 80 }], ...more }
        const created = await tenants[placement]!.create(
          resources.services,
          { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec },
          at,
        )
        assert.equal(families(created['spec']), wanted, name)
        assert.deepEqual((await onHost(name)).clusterIPs, created['spec'].clusterIPs)
      }
    })

    test(`a Service gains and loses its second IP family, placement ${placement}`, async () => {
      const change = async (spec: object) =>
        (await tenants[placement]!.patch(resources.services, 'plain', { type: 'merge', body: { spec } }, at))['spec']
      const both = await change({ ipFamilyPolicy: 'PreferDualStack' })
      assert.equal(families(both), 'PreferDualStack IPv4,IPv6 10.97.,fd97::')
      assert.deepEqual((await onHost('plain')).clusterIPs, both.clusterIPs)
      const one = await change({ ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv4'], clusterIPs: [both.clusterIP] })
      assert.equal(families(one), 'SingleStack IPv4 10.97.')
      await eventually('the host follows', async () => families(await onHost('plain')) === families(one))
    })
  }
})
