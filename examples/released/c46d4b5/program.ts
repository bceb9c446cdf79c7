/** The options and methods that commit c46d4b5 added. Never adapt this file to a change. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as library from 'tenantry'
import * as inProcess from 'tenantry/in-process'

const at = { namespace: 'default' }

// Both entry points have the same functions. types.ts uses the types of the second.
for (const tenantry of [library, inProcess as unknown as typeof library]) {
  const { resources } = tenantry
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-released-'))
  writeFileSync(join(folder, 'settings.yaml'), '{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}')
  const warnings: string[] = []
  await using host = await tenantry.createCluster({ nodes: 1, onWarning: (message) => warnings.push(message) })
  const misspelled = { host, name: 'a', engine: 'auto', ttl: '1h', initFrom: folder, wieght: 2 } as const
  const cluster = await tenantry.createVirtualCluster(misspelled)
  assert.match(warnings.join(), /wieght/)
  await cluster.client.get(resources.configmaps, 'settings', at)

  const fromNow: library.ExtendOptions = { fromNow: true }
  await tenantry.extendVirtualCluster(cluster, '1d', fromNow)
  assert.ok(Date.parse(await tenantry.extendVirtualCluster(cluster, '1d', fromNow)) < Date.now() + 25 * 3_600_000)

  const user = await cluster.addUser({ name: 'guest', groups: ['guests'] })
  await assert.rejects(user.client.list(resources.secrets, at), { code: 403 })

  const from = join(folder, 'a.backup')
  await tenantry.backupVirtualCluster(cluster, from)
  const copy = await tenantry.restoreVirtualCluster({ host, from, name: 'tenantry/a', as: 'b' })
  await copy.client.get(resources.configmaps, 'settings', at)

  const kubeconfig = join(folder, 'kubeconfig')
  writeFileSync(kubeconfig, host.kubeconfig)
  await using existing = await tenantry.createCluster({ existing: { kubeconfig } })
  assert.equal((await existing.client.list(resources.virtualclusters)).items.length, 2)
  rmSync(folder, { recursive: true })
}
