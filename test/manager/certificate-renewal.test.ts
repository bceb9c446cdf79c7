/** Certificate renewal after nine simulated years, and after a correction of the clock. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { fileURLToPath } from 'node:url'
import { test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { KUBECONFIG_KEY, type VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { findChildByTitle } from '../support/process-title.ts'

test('the kubeconfig of a dedicated control plane is renewed while it runs, and earlier copies keep working', async () => {
  await using host = await createCluster({ nodes: 1 })
  const { NODE_OPTIONS = '' } = process.env
  process.env['NODE_OPTIONS'] =
    `${NODE_OPTIONS} --import=${fileURLToPath(import.meta.resolve('./renewal/clock.ts'))}`.trim()
  await using tenant = await createVirtualCluster({
    name: 'aged',
    engine: 'dedicated',
    host,
    kubeconfigSecrets: [{ name: 'flux', format: 'flux' }],
  })
  process.env['NODE_OPTIONS'] = NODE_OPTIONS
  const { namespace, name, uid } = tenant.object.metadata
  const where = { namespace: namespace! }
  const status = async () => (await host.client.get<VirtualCluster>(resources.virtualclusters, name!, where)).status!
  const kubeconfig = async () => {
    const secret = await host.client.get(resources.secrets, (await status()).kubeconfigSecret!, where)
    return Buffer.from(secret['data'][KUBECONFIG_KEY] as string, 'base64').toString()
  }
  const before = parseKubeconfig(tenant.kubeconfig)
  const end = new X509Certificate(before.clientCertificate!).validToDate.getTime()
  assert.ok(end < Date.now() + 2 * 365 * 86_400_000)

  process.kill(findChildByTitle('tenantry cluster tenantry/aged')!, 'SIGUSR2')

  const renewed = await eventually('another kubeconfig', async () => {
    const text = await kubeconfig()
    return text === tenant.kubeconfig ? undefined : parseKubeconfig(text)
  })
  assert.ok(new X509Certificate(renewed.clientCertificate!).validToDate.getTime() > Date.now() + 9 * 365 * 86_400_000)
  await eventually('the Secret for Flux follows', async () => {
    const { data } = await host.client.get(resources.secrets, 'flux', where)
    return parseKubeconfig(atob(data.value)).clientCertificate === renewed.clientCertificate
  })
  const event = await eventually('an event warns holders of the old kubeconfig', async () =>
    (await status()).conditions!.find((one) => one.type === 'Renewed'),
  )
  assert.ok(event.message.includes(new Date(end).toISOString().slice(0, 10)), event.message)
  for (const connection of [before, renewed]) {
    const client = new HttpsClient(connection)
    await client.get(resources.namespaces, 'default')
    await client.close()
  }
  // The manager keeps working with it, too.
  const manager = await host.manager()
  await manager.controlPlane(uid!)!.admin.get(resources.namespaces, 'default')
})

test('certificates from a clock that was far ahead are repaired once it is right, with or without a restart', async () => {
  await using cleanup = new AsyncDisposableStack()
  const host = cleanup.use(await ManagedHost.start())
  const readKubeconfig = async () =>
    parseKubeconfig(atob((await host.client.get(resources.secrets, 'a-kubeconfig', at)).data[KUBECONFIG_KEY]))
  const waitForCertificate = (isAhead: boolean) =>
    eventually('the certificate follows the clock', async () => {
      const connection = await readKubeconfig()
      return new X509Certificate(connection.clientCertificate!).validFromDate > new Date() === isAhead && connection
    })
  const connect = async (connection) =>
    cleanup.adopt(new HttpsClient(connection), (one) => one.close()).get(resources.namespaces, 'default')
  let aheadMs = 0
  const clock = { ...systemClock, now: () => Date.now() + aheadMs }
  let running = await host.manager('one', { clock })
  cleanup.defer(() => running[Symbol.asyncDispose]())
  const setClock = async (years: number, restarts: boolean) => {
    if (restarts) await running[Symbol.asyncDispose]()
    aheadMs = years * 365 * 86_400_000
    if (restarts) running = await host.manager('one', { clock })
    else await running.runtime.maintenance.runDue(clock.now())
  }
  await host.create('a')
  await host.phase('a', 'Running')
  const original = await readKubeconfig()
  await connect(original)
  for (const restarts of [true, false]) {
    await setClock(9, true)
    await waitForCertificate(true)
    await setClock(0, restarts)
    const repaired = await waitForCertificate(false)
    await connect(repaired)
    await connect({ ...original, server: repaired.server })
  }
})
