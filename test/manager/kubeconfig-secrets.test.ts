/** `spec.kubeconfigSecrets` through manager processes with the permissions of an installation. */
import assert from 'node:assert/strict'
import { after, before, describe, it, test } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { ManagerProcess } from '../support/manager-process.ts'
import { at, ManagedHost } from '../support/managers.ts'

const { secrets, namespaces, virtualclusters, virtualclusterclasses } = resources
const merge = (body: object) => ({ type: 'merge', body }) as const

const waitForReason = (host: ManagedHost, name: string, reason: string | undefined) =>
  eventually(`the reason of ${name} is ${reason}`, async () => {
    const { metadata, status } = await host.get(name)
    const condition = status.conditions.find(({ type }) => type === 'KubeconfigsWritten')
    assert.deepEqual([condition?.reason, status.observedGeneration], [reason, metadata.generation], condition?.message)
    return condition?.message ?? ''
  })

describe('spec.kubeconfigSecrets', () => {
  let manager: ManagerProcess
  let host: ManagedHost
  const find = (namespace: string, name: string) => ignoreNotFound(host.client.get(secrets, name, { namespace }))
  const edit = (name: string, spec: object) => host.client.patch(virtualclusters, name, merge({ spec }), at)
  const setAllowed = (kubeconfigNamespaces: string[]) =>
    host.client.patch(virtualclusterclasses, 'gitops', merge({ spec: { rules: { kubeconfigNamespaces } } }))

  /** Connects to the local port, and verifies the certificate for the host in `server`. */
  async function use(cluster: string, connection): Promise<void> {
    const { port } = (await host.client.get(resources.endpointslices, `${cluster}-ipv4`, at)).ports[0]
    const tlsServerName = new URL(connection.server).hostname
    const client = new HttpsClient({ ...connection, server: `https://127.0.0.1:${port}`, tlsServerName })
    await using cleanup = new AsyncDisposableStack()
    cleanup.defer(() => client.close())
    await client.list(secrets)
  }

  before(async () => {
    manager = await ManagerProcess.start('--no-escalation-policy')
    host = manager.host
    for (const name of ['argocd', 'flux-system']) await host.client.create(namespaces, { metadata: { name } })
    const kubeconfigSecrets = [
      { name: '{name}.{namespace}', namespace: 'flux-system', format: 'flux' },
      { name: '{name}', namespace: 'argocd', format: 'argocd', labels: { cluster: '{name}' } },
    ]
    const spec = { rules: { kubeconfigNamespaces: ['argocd', 'flux-*'] }, defaults: { kubeconfigSecrets } }
    await host.client.create(virtualclusterclasses, { metadata: { name: 'gitops' }, spec })
  })
  after(() => manager[Symbol.asyncDispose]())

  it('writes working Secrets for Flux and Argo CD from the class', async () => {
    await manager.create('a', { className: 'gitops' })
    const flux = parseKubeconfig(atob((await find('flux-system', 'a.tenantry')).data.value))
    assert.match(flux.server, /^https:\/\/a\.tenantry\.svc/)
    await use('a', flux)
    const { metadata, data } = await find('argocd', 'a')
    assert.partialDeepStrictEqual(metadata.labels, { 'argocd.argoproj.io/secret-type': 'cluster', cluster: 'a' })
    assert.equal(atob(data.name), 'a.tenantry')
    const { caData, certData, keyData } = JSON.parse(atob(data.config)).tlsClientConfig
    await use('a', {
      server: atob(data.server),
      ca: atob(caData),
      clientCertificate: atob(certData),
      clientKey: atob(keyData),
    })
  })

  it('repairs a changed or deleted Secret, and keeps the labels of others', async () => {
    const { data } = await find('argocd', 'a')
    await host.client.patch(secrets, 'a', merge({ metadata: { labels: { theirs: 'x' } }, data: { server: '' } }), {
      namespace: 'argocd',
    })
    await host.client.delete(secrets, 'a.tenantry', { namespace: 'flux-system' })
    await eventually(
      'the repair',
      async () => (await find('argocd', 'a')).data.server === data.server && find('flux-system', 'a.tenantry'),
    )
    assert.equal((await find('argocd', 'a')).metadata.labels.theirs, 'x')
  })

  it('follows a rotation of the credentials', async () => {
    const read = async () => parseKubeconfig(atob((await find('flux-system', 'a.tenantry')).data.value))
    const old = await read()
    const { code, stderr } = await manager.cli.run('rotate-credentials a')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /spec\.kubeconfigSecrets gets new credentials/)
    await eventually('new credentials', async () => (await read()).clientCertificate !== old.clientCertificate)
    await use('a', await read())
    await assert.rejects(use('a', old))
  })

  it('follows the key, the labels, the server and the endpoint, and deletes a removed entry', async () => {
    const entry = { name: 'own', key: 'config', labels: { old: 'x' }, server: 'https://b.example:6443' }
    await manager.create('b', { kubeconfigSecrets: [entry, { name: 'second' }] })
    const connection = parseKubeconfig(atob((await find('tenantry', 'own')).data.config))
    assert.equal(connection.server, entry.server)
    await use('b', connection)
    await edit('b', { kubeconfigSecrets: [{ name: 'own' }], expose: { ingress: { host: 'new.example' } } })
    await waitForReason(host, 'b', 'Written')
    const { metadata, data } = await find('tenantry', 'own')
    assert.deepEqual([Object.keys(data), metadata.labels.old], [['kubeconfig'], undefined])
    assert.match(parseKubeconfig(atob(data.kubeconfig)).server, /^https:\/\/new\.example/)
    assert.equal(await find('tenantry', 'second'), undefined)
  })

  it("writes neither to a namespace outside the class nor over a foreign Secret or another cluster's", async () => {
    await edit('b', { kubeconfigSecrets: [{ name: 'b', namespace: 'argocd' }] })
    assert.match(
      await waitForReason(host, 'b', 'NamespaceNotAllowed'),
      /\[0\]: Secret argocd\/b: .*kubeconfigNamespaces/,
    )
    assert.equal(await find('argocd', 'b'), undefined)
    await host.client.create(
      secrets,
      { metadata: { name: 'admin' }, stringData: { value: 'x' } },
      { namespace: 'argocd' },
    )
    const taken = [
      ['argocd', 'admin'],
      ['argocd', 'a'],
      ['tenantry', 'a-kubeconfig'],
    ]
    const readAll = () => Promise.all(taken.map(([namespace, name]) => find(namespace, name)))
    const original = await readAll()
    await edit('b', {
      rules: { kubeconfigNamespaces: ['argocd'] },
      kubeconfigSecrets: taken.map(([namespace, name]) => ({ namespace, name })),
    })
    assert.match(await waitForReason(host, 'b', 'NameTaken'), /argocd\/admin: .*argocd\/a: .*a-kubeconfig: /)
    await host.client.delete(virtualclusters, 'b', at)
    await eventually('b is gone', async () => (await ignoreNotFound(host.get('b'))) === undefined)
    assert.deepEqual(await readAll(), original)
  })

  it("creates no Secret whose name a cluster's name turns into that of another namespace", async () => {
    await setAllowed(['argocd', 'flux-*'])
    await host.create('early.other', { spec: { className: 'gitops' } })
    await waitForReason(host, 'early.other', 'Written')
    await host.client.create(namespaces, { metadata: { name: 'other' } })
    await host.create('shop.other', { spec: { className: 'gitops' } })
    assert.match(await waitForReason(host, 'shop.other', 'NameTaken'), /argocd\/shop.other: .* namespace "other"/)
    assert.equal(await find('argocd', 'shop.other'), undefined)
    assert.ok(await find('flux-system', 'shop.other.tenantry'))
    await edit('early.other', { ttl: '1h' })
    await waitForReason(host, 'early.other', 'Written')
  })

  it('repairs a Secret while the cluster sleeps', async () => {
    await host.create('c', { spec: { sleep: { afterIdle: '1s' }, kubeconfigSecrets: [{ name: 'asleep' }] } })
    await host.phase('c', 'Sleeping')
    await host.client.delete(secrets, 'asleep', at)
    await eventually('the repair', () => find('tenantry', 'asleep'))
    assert.equal((await host.get('c')).status.phase, 'Sleeping')
  })

  it('deletes a Secret when the class withdraws its namespace, and with the cluster after a restart', async () => {
    await setAllowed(['argocd'])
    await waitForReason(host, 'a', 'NamespaceNotAllowed')
    assert.equal(await find('flux-system', 'a.tenantry'), undefined)
    await manager.stop()
    await host.client.delete(virtualclusters, 'a', at)
    await manager.resume()
    await eventually('the Secret is gone', async () => (await find('argocd', 'a')) === undefined)
  })
})

test('a namespace-scoped manager writes to its namespace, and reports another one', async () => {
  await using manager = await ManagerProcess.start(
    '--no-escalation-policy --rules {"kubeconfigNamespaces":["default"]}',
    true,
  )
  const { host } = manager
  await manager.create('a', {
    placement: 'single',
    kubeconfigSecrets: [{ name: 'x', namespace: 'default' }, { name: 'y' }],
  })
  assert.match(await waitForReason(host, 'a', 'Rejected'), /Secret default\/x: .*forbidden/)
  await host.client.get(secrets, 'y', at)
  await host.client.patch(virtualclusters, 'a', merge({ spec: { kubeconfigSecrets: null } }), at)
  await waitForReason(host, 'a', undefined)
  assert.equal(await ignoreNotFound(host.client.get(secrets, 'y', at)), undefined)
})

test('the metric of access failures omits a taken name while the cluster is paused', async () => {
  await using host = await ManagedHost.start()
  await using running = await host.manager('data')
  const isFailing = () => running.runtime.registry.render().includes('reason="NameTaken"')
  await host.client.create(secrets, { metadata: { name: 'taken' } }, at)
  await host.create('team', { spec: { kubeconfigSecrets: [{ name: 'taken' }] } })
  await eventually('the failure is reported', isFailing)
  for (const paused of [true, false]) {
    await host.client.patch(virtualclusters, 'team', merge({ spec: { paused } }), at)
    await eventually(`the series follows paused=${paused}`, () => isFailing() !== paused)
  }
})
