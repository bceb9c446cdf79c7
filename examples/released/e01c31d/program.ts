/** The exports that commit e01c31d added. Never adapt this file to a change. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as library from 'tenantry'
import * as inProcess from 'tenantry/in-process'

const at = { namespace: 'default' }
const inline = `{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {mode: fast}}
---
{apiVersion: v1, kind: Secret, metadata: {name: password}, stringData: {password: secret}}`
const listNames = (clusters: library.VirtualCluster[]) => clusters.map(({ metadata }) => String(metadata.name)).sort()

// Both entry points have the same functions. types.ts uses the types of the second.
for (const tenantry of [library, inProcess as unknown as typeof library]) {
  const { resources } = tenantry
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-released-'))
  const assertContent = async ({ client }: { client: library.Client }): Promise<void> => {
    assert.equal((await client.get(resources.configmaps, 'settings', at)).data.mode, 'fast')
    assert.equal((await client.get(resources.secrets, 'password', at)).data.password, btoa('secret'))
  }
  await using host = await tenantry.createCluster({ nodes: 1, egress: { allowed: ['127.0.0.0/8'] } })
  assert.ok(host instanceof tenantry.HostCluster)
  const manager: library.Manager = await host.manager()
  const team: library.VirtualClusterClass = { metadata: { name: 'team' }, spec: { defaults: { weight: 2 } } }
  await host.client.create(resources.virtualclusterclasses, team)

  const options = { host, name: 'a', className: 'team', ttl: '2h', init: { manifests: [{ inline }] }, upgrade: true }
  assert.equal((await tenantry.validateVirtualCluster(options)).spec.ttl, '2h')
  assert.deepEqual(await tenantry.listVirtualClusters(host), [])
  const first = await tenantry.createVirtualCluster(options)
  const source = await tenantry.createVirtualCluster({ ...options, sleep: { afterIdle: '1h' } })
  assert.equal(source.object.metadata.uid, first.object.metadata.uid)
  assert.equal(source.object.spec.sleep?.afterIdle, '1h')
  await assertContent(source)
  await assertContent({ client: manager.controlPlane(source.object.metadata.uid!)!.admin })

  assert.ok(Date.parse(await tenantry.extendVirtualCluster(source, '24h')) > Date.now() + 25 * 3_600_000)
  const access: library.LimitedAccess = { clusterRole: 'view', serviceAccount: 'default/ci', expirationSeconds: 600 }
  assert.match(await tenantry.createLimitedKubeconfig(source, access), /token/)

  const fork = await tenantry.forkVirtualCluster(source, { name: 'b', labels: { preview: 'true' }, volumes: false })
  await tenantry.pauseVirtualCluster(fork)
  const previews: library.ClusterSelection = { labelSelector: 'preview=true' }
  assert.equal((await tenantry.listVirtualClusters(host, previews))[0].status?.phase, 'Paused')
  await assertContent(await tenantry.resumeVirtualCluster(fork))

  const from = join(folder, '2026-01-02T03-04-05.000Z_state.backup')
  await tenantry.backupVirtualCluster(source, from)
  const restore: library.RestoreOptions = { from, name: 'a', as: 'c', newVolumes: true }
  await assertContent(await tenantry.restoreVirtualCluster({ host, ...restore }))
  const stored: library.StoredBackup[] = await tenantry.listBackups({ host, from: folder })
  assert.deepEqual(
    stored.map(({ location }) => location),
    [from],
  )

  const rotated = await tenantry.rotateCredentials(source)
  assert.notEqual(rotated.kubeconfig, source.kubeconfig)
  await assertContent(rotated)

  assert.deepEqual(listNames(await tenantry.deleteVirtualClusters(host, previews)), ['b'])
  assert.deepEqual(listNames(await tenantry.listVirtualClusters(host, { namespace: 'tenantry' })), ['a', 'c'])
  rmSync(folder, { recursive: true })
}
