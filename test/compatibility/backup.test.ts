/** The current version restores the backups of earlier versions on a new host. */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { Tenantry } from '../support/tenantry.ts'
import { startInstallation, unpackRecording } from './installation.ts'
import { DEFAULT_CLASS, takeSnapshot } from './tenants.ts'

/** Both engines and both placements. */
const RESTORED = ['blue', 'green']
const backups = globSync('*/all.backup', { cwd: import.meta.dirname }).sort()
assert.notEqual(backups.length, 0)

for (const backup of backups) {
  test(`restore brings back the objects and keys in ${backup}`, async (t) => {
    using cli = new Tenantry()
    const then = unpackRecording(join(dirname(backup), 'clean.tar.br'), join(cli.home, 'then'))
    await using installation = await startInstallation(cli, join(cli.home, 'data'))
    const { host } = installation
    await host.create(resources.virtualclusterclasses, DEFAULT_CLASS)
    const { code, stderr } = await cli.run(`restore ${join(import.meta.dirname, backup)} ${RESTORED.join(' ')}`)
    assert.equal(code, 0, stderr)
    for (const name of RESTORED) {
      const { status } = await host.get(resources.virtualclusters, name, { namespace: 'tenantry' })
      // A backup holds the keys, but the address belongs to the host.
      const client = new HttpsClient({ ...parseKubeconfig(then.kubeconfigs[name]!), server: status.endpoint })
      t.after(() => client.close())
      const { tenants } = await eventually(`${name} serves its CRD`, () => takeSnapshot(host, { [name]: client }))
      assert.deepEqual(tenants[name], then.picture.tenants[name])
      const { data } = await client.get(resources.secrets, 'password', { namespace: 'shop' })
      assert.equal(atob(data.password), 'hunter2')
    }
  })
}
