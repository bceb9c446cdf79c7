/** Quantities in a VirtualCluster that reaches the host as `kubectl apply` sends it: without any rewriting. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createCluster, resources, type VirtualCluster } from '../../src/index.ts'
import { installCrd } from '../../src/manager/api/install-crd.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const programs = findControlPlane()

async function applyQuantities(client: Client): Promise<void> {
  const apply = (isolation: object) => {
    const body = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualCluster',
      metadata: { name: 'a' },
      spec: { isolation },
    }
    return client.patch(resources.virtualclusters, 'a', { type: 'apply', body }, { ...at, fieldManager: 'test' })
  }
  await apply({
    quota: { pods: 5, 'requests.cpu': 2.5, 'requests.memory': '1Gi' },
    limits: [{ type: 'Pod', max: { cpu: 0.5 } }],
  })
  for (const pods of [true, [1], { cpu: 2 }])
    await assert.rejects(apply({ quota: { pods } }), /spec\.isolation\.quota\.pods/)
}

test('the manager enforces quantities that are written as numbers', async () => {
  await using host = await createCluster({ nodes: 0 })
  await host.manager()
  await applyQuantities(host.client)
  const { quota, limits } = await eventually('the isolation is in force', async () => {
    const { status } = await host.client.get<VirtualCluster>(resources.virtualclusters, 'a', at)
    return status?.isolation
  })
  assert.deepEqual({ ...quota }, { pods: '5', 'requests.cpu': '2500m', 'requests.memory': '1Gi' })
  assert.equal(limits?.[0]?.max?.['cpu'], '500m')
})

test(
  'kube-apiserver accepts numbers and strings as quantities, and nothing else',
  { skip: skipWithout(programs, 'Kubernetes') },
  async (t) => {
    await using host = await startControlPlane({ programs: programs!, controllers: false })
    const client = new HttpsClient(parseKubeconfig(host.kubeconfig))
    t.after(() => client.close())
    await installCrd(client, silentLog)
    await eventually('VirtualClusters are served', () => client.list(resources.virtualclusters, at))
    await eventually('the namespace exists', () => client.get(resources.namespaces, at.namespace))
    await applyQuantities(client)
  },
)
