/** A manager with reduced RBAC permissions reports the affected features, and everything else works. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { createCluster, resources, type KubeObject } from '../../src/index.ts'
import { LEASE_PERMISSIONS, MANAGER_PERMISSIONS } from '../../src/install/permissions.ts'
import { createManager } from '../../src/manager/setup.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
const rbac = 'rbac.authorization.k8s.io'
const WITHHELD = ['networkpolicies', 'ingresses', 'ingressclasses']

test('the syncer works without permissions for NetworkPolicies and Ingresses', async () => {
  await using ends = new AsyncDisposableStack()
  const host = ends.use(await createCluster({ nodes: 1 }))
  const { client } = host
  const rules = [...MANAGER_PERMISSIONS, ...LEASE_PERMISSIONS]
    .map(({ group, resources: all, verbs, names }) => ({
      apiGroups: [group],
      resources: all.filter((one) => !WITHHELD.includes(one)),
      verbs,
      ...(names !== undefined && { resourceNames: names }),
    }))
    .filter((rule) => rule.resources.length > 0)
  // The host administrator installs the CRD here.
  rules.push({
    apiGroups: ['apiextensions.k8s.io'],
    resources: ['customresourcedefinitions'],
    verbs: ['get', 'create', 'patch'],
  })
  const metadata = { name: 'manager' }
  await client.create(resources.serviceaccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, at)
  await client.create(resources.clusterroles, { apiVersion: `${rbac}/v1`, kind: 'ClusterRole', metadata, rules })
  const subjects = [{ kind: 'ServiceAccount', name: 'manager', namespace: 'default' }]
  const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name: 'manager' }
  await client.create(resources.clusterrolebindings, {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRoleBinding',
    metadata,
    subjects,
    roleRef,
  })

  const connection = parseKubeconfig(await asAccount(client, host.kubeconfig, 'default', 'manager'))
  const own = ends.adopt(new HttpsClient(connection), (one) => one.close())
  const dataDir = ends.adopt(mkdtempSync(join(tmpdir(), 'tenantry-')), (dir) =>
    rmSync(dir, { recursive: true, force: true }),
  )
  const runtime = ends.adopt(
    new Runtime({ log: silentLog, store: await openStore({ store: 'memory', dataDir }) }),
    (one) => one.close(),
  )
  const manager = ends.adopt(
    createManager({ host: own, connection, runtime, log: silentLog, dataDir, store: 'memory' }),
    (one) => one.stop(),
  )
  await manager.start()
  const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { name: 'acme' }, spec: {} }
  const created = await eventually('the creation succeeds', () => client.create(resources.virtualclusters, object, at))
  const plane = await eventually('the control plane runs', () => manager.controlPlane(created.metadata.uid!))
  const tenant = plane.admin
  await eventually('the account is there', () => tenant.get(resources.serviceaccounts, 'default', at))

  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'closed' },
    spec: { podSelector: {} },
  }
  await tenant.create(resources.networkpolicies, policy, at)
  const event = await eventually('an event', async () => {
    const { items } = await tenant.list(resources.events, at)
    return items.find((one) => one['involvedObject'].name === 'closed')
  })
  assert.equal(
    event['message'],
    'the host administrator has not granted the manager RBAC permissions for NetworkPolicy of networking.k8s.io',
  )
  const pod: KubeObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'c' }] },
  }
  await tenant.create(resources.pods, pod, at)
  await eventually(
    'a pod runs',
    async () => (await tenant.get(resources.pods, 'web', at))['status'].phase === 'Running',
  )

  await client.delete(resources.virtualclusters, 'acme', at)
  await eventually(
    'the VirtualCluster is deleted',
    async () => (await client.list(resources.virtualclusters, at)).items.length === 0,
  )
})
