/** The tokens of `spec.kubeconfigSecrets` and `spec.expose.proxy` in each state of a cluster. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { readConnection, send } from '../support/sleep.ts'
import { Tenantry } from '../support/tenantry.ts'

const DAY_MS = 86_400_000

test('kubeconfig tokens are limited, renewed in every state, and revoked', async () => {
  await using host = await ManagedHost.start()
  // The client checks certificates against the real time, which the jumps must not pass.
  const clock = new JumpingClock(Date.now() - 50 * DAY_MS)
  await using running = await host.manager('state', { clock, leaseSeconds: 2_000_000 })
  const read = async (name = 'tool') =>
    parseKubeconfig(atob((await host.client.get(resources.secrets, name, at)).data.kubeconfig))
  const edit = (body: object, query = {}) =>
    host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body }, { ...at, ...query })
  const expect = (to, code: number, kind = 'pods') =>
    eventually(`status ${code}`, async () => (await send(to, `/api/v1/${kind}`)).code === code)
  const renewIn = async (phase: string) => {
    await host.phase('a', phase)
    const old = await read()
    clock.jump(11 * DAY_MS)
    await eventually(`a renewal in ${phase}`, async () => (await read()).token !== old.token)
    await host.phase('a', phase)
  }
  const kubeconfigSecrets = [
    { name: 'tool', clusterRole: 'view' },
    { name: 'account', serviceAccount: 'default/ci' },
  ]
  await host.create('a', { spec: { kubeconfigSecrets } })
  await host.phase('a', 'Running')
  const first = await read()
  await expect(first, 200)
  await expect(first, 403, 'secrets')
  assert.match((await send(await read('account'), '/api/v1/pods')).body, /system:serviceaccount:default:ci/)
  await renewIn('Running')
  await expect(first, 200)

  await edit({ spec: { paused: true } })
  await renewIn('Paused')
  // A token that is copied to another Secret must not be renewed there.
  const { metadata: original, data } = await host.client.get(resources.secrets, 'tool', at)
  const copy = { name: 'copy', labels: original.labels, annotations: original.annotations }
  const stringData = { kubeconfig: atob(data.kubeconfig).replace((await read()).token, first.token) }
  await host.client.create(resources.secrets, { metadata: copy, stringData }, at)
  const failing = /^tenantry_virtual_cluster_access_failing\{.*condition="KubeconfigsWritten",reason="NotRenewed"/m
  const isFailing = () => failing.test(running.runtime.registry.render())
  await eventually('the failure is reported', isFailing)
  assert.equal((await read('copy')).token, first.token)
  await host.client.delete(resources.secrets, 'copy', at)
  await eventually('the failure ends', () => !isFailing())
  const strike = { time: new Date(clock.now()).toISOString(), cause: 'Crash', work: 'Reconcile' }
  await edit({ status: { quarantine: { strikes: { a: strike, b: strike, c: strike } } } }, { subresource: 'status' })
  await edit({ spec: { paused: false } })
  await renewIn('Waiting')
  const stopped = await read()
  await edit({ status: { quarantine: null } }, { subresource: 'status' })
  await expect(stopped, 200)
  await expect(first, 401)

  await edit({ spec: { sleep: { afterIdle: '1h' } } })
  await eventually('the spec applies', async () => {
    const { metadata, status } = await host.get('a')
    return status.observedGeneration === metadata.generation
  })
  await eventually(
    'the cluster sleeps',
    async () => (await host.get('a')).status.phase === 'Sleeping' || (clock.jump(3_600_000), false),
  )
  await renewIn('Sleeping')
  const last = await read()
  await expect(last, 200)

  await host.create('fork', {
    spec: { from: { name: 'a' }, kubeconfigSecrets: [], expose: { proxy: { host: '127.0.0.1' } } },
  })
  const { localEndpoint: server } = (await host.phase('fork', 'Running')).status
  const ca = atob((await host.client.get(resources.secrets, 'fork-kubeconfig', at)).data['ca.crt'])
  const admin = await readConnection(host, 'fork')
  assert.deepEqual([admin.ca, admin.clientKey], [undefined, undefined])
  await expect({ ...admin, server, ca }, 200, 'secrets')
  await expect({ ...last, server, ca }, 401)
  await expect({ ...last, token: admin.token }, 401)

  const account = await read('account')
  await edit({ spec: { kubeconfigSecrets: [kubeconfigSecrets[0]] } })
  await expect(account, 401)
  await edit({ spec: { credentialsVersion: '1' } })
  await expect(last, 401)
  await eventually('a new token', async () => (await send(await read(), '/api/v1/pods')).code === 200)
})

test('a missing role or account gives an event, and a token works after a restore but not in a copy', async () => {
  using cli = new Tenantry()
  await using host = await ManagedHost.start()
  await using _ = await host.manager('state')
  const read = async (name) =>
    parseKubeconfig(atob((await host.client.get(resources.secrets, name, at)).data.kubeconfig))
  const expect = (to, code: number, kind = 'pods') =>
    eventually(`status ${code}`, async () => (await send(to, `/api/v1/${kind}`)).code === code)
  const kubeconfigSecrets = [
    { name: '{name}-tool', clusterRole: 'view', serviceAccount: 'default/default' },
    { name: '{name}-role', clusterRole: 'veiw' },
    { name: '{name}-account', serviceAccount: 'default/ci' },
  ]
  await host.create('a', { spec: { kubeconfigSecrets } })
  await host.phase('a', 'Running')
  const tool = await read('a-tool')
  await expect(tool, 200)
  const messages = await eventually('two events', async () => {
    const { items } = await host.client.list(resources.events, { fieldSelector: 'reason=KubeconfigSubjectMissing' })
    return items.length >= 2 && items.map(({ message }) => String(message)).sort()
  })
  assert.equal(messages.length, 2)
  assert.match(messages[0], /a-account: serviceAccount: .* no ServiceAccount default\/ci/)
  assert.match(messages[1], /a-role: clusterRole: .* no ClusterRole "veiw"/)

  writeFileSync(join(cli.home, 'host'), host.kubeconfig)
  const file = join(cli.home, 'a.backup')
  for (const words of [`backup a -o ${file}`, `restore ${file}`, `restore ${file} --as b`]) {
    const { code, stderr } = await cli.run(`${words} --kubeconfig ${cli.home}/host`)
    assert.equal(code, 0, stderr)
  }
  await expect(tool, 200)
  await expect(tool, 403, 'secrets')
  // A copy does not take the field from the backup.
  await host.client.patch(resources.virtualclusters, 'b', { type: 'merge', body: { spec: { kubeconfigSecrets } } }, at)
  const copy = await eventually('the copy has its Secret', () => read('b-tool'))
  await expect(copy, 200)
  await expect(copy, 403, 'secrets')
  await expect({ ...copy, token: tool.token }, 401)
})

test('a dedicated control plane accepts a limited token after a restart, until its entry is removed', async () => {
  await using host = await ManagedHost.start()
  const read = async () => parseKubeconfig(atob((await host.client.get(resources.secrets, 'tool', at)).data.kubeconfig))
  let tool
  {
    await using _ = await host.manager('state')
    await host.create('a', {
      spec: { engine: 'dedicated', kubeconfigSecrets: [{ name: 'tool', clusterRole: 'view' }] },
    })
    await host.phase('a', 'Running')
    tool = await read()
  }
  await using _ = await host.manager('state')
  const expect = (code: number, kind = 'pods') =>
    eventually(`status ${code}`, async () => (await send(tool, `/api/v1/${kind}`)).code === code)
  await expect(200)
  await expect(403, 'secrets')
  const body = { spec: { kubeconfigSecrets: null } }
  await host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body }, at)
  await expect(401)
})
