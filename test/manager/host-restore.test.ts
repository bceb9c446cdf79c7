/** The host is restored from a snapshot while a manager process runs. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { deploy } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { startRestorableHost } from '../support/restorable-host.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }

for (const store of ['sqlite', 'postgres'])
  test(
    `a running manager on ${store} resyncs a restored host and suspends expiry`,
    { skip: store === 'postgres' && skipWithoutPostgres() },
    async () => {
      await using parts = new AsyncDisposableStack()
      const cli = parts.use(new Tenantry())
      const host = parts.use(await startRestorableHost())
      const { client } = host
      if (store === 'postgres')
        cli.env['TENANTRY_DATABASE_URL'] = await parts.use(await PostgresServer.start()).createDatabase()
      writeFileSync(join(cli.home, 'host'), host.kubeconfig)
      const { child } = await cli.start(
        `manager --kubeconfig ${join(cli.home, 'host')} --data-dir ${join(cli.home, 'data')} --store ${store} --lease-duration 10`,
      )
      parts.defer(async () => void (await end(child, 'SIGTERM')))
      const readExpiry = async () => (await client.get(resources.virtualclusters, 'a', at))['status'].expiry
      const readRenewal = async () => (await client.get(resources.leases, 'tenantry-manager', at))['spec'].renewTime
      await client.create(resources.virtualclusters, { metadata: { name: 'a' }, spec: { ttl: '1h' } }, at)
      await eventually('the expiry is set', readExpiry)
      const secret = await eventually('the cluster runs', () => client.get(resources.secrets, 'a-kubeconfig', at))
      const tenant = new HttpsClient(parseKubeconfig(Buffer.from(secret['data'].kubeconfig, 'base64').toString()))
      parts.defer(() => tenant.close())

      await host.save()
      const renewal = await readRenewal()
      await client.patch(resources.virtualclusters, 'a', { type: 'merge', body: { spec: { ttl: 'never' } } }, at)
      await deploy(tenant)
      await eventually(
        'the manager has seen the change',
        async () => (await readExpiry()) === undefined && (await readRenewal()) !== renewal,
      )
      await host.restore()

      await eventually('the expiry is suspended', async () =>
        /the host was restored/.test((await readExpiry()).suspended),
      )
      await eventually(
        'the pods are back on the host',
        async () => (await client.list(resources.pods)).items.length === 2,
      )
    },
  )
