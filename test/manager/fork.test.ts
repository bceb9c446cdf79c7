/** Forks through the command and a manager process. test/replicas/fork.test.ts has PostgreSQL, test/node/csi.test.ts real volumes. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { after, before, describe, it, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { createCluster, createVirtualCluster, forkVirtualCluster } from '../../src/index.ts'
import { VolumeCloner } from '../../src/manager/fork/volumes.ts'
import { defaultRules } from '../../src/syncer/policy/host-rules.ts'
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import * as library from '../../src/library/index.ts'
import { findSource } from '../../src/manager/fork/source.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { bindHostSnapshot, installSnapshots } from '../support/snapshots.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { claimOf, storageClassOf } from '../support/volumes.ts'

const inDefault = { namespace: 'default' }
const { configmaps, persistentvolumeclaims: claims, secrets, services, virtualclusters } = resources
const readyOf = (object) => object.status?.conditions?.find(({ type }) => type === 'Ready')

describe('tenantry fork', () => {
  const cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  let host: ManagedHost
  let manager: ChildProcess
  let source: Client
  const run = (words: string) => cli.run(`${words} --kubeconfig ${host.path('kubeconfig')}`)
  const succeed = async (words: string) => {
    const { code, stderr } = await run(words)
    assert.equal(code, 0, stderr)
    return stderr
  }
  const startManager = async () => {
    manager = (await cli.start(`manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('data')}`)).child
  }
  const open = (connection) => {
    const client = new HttpsClient(connection)
    return cleanup.adopt(client, () => client.close())
  }
  const readConnection = async (name: string) =>
    parseKubeconfig(atob((await host.client.get(secrets, `${name}-kubeconfig`, at)).data.kubeconfig))
  const connect = async (name: string) => open(await readConnection(name))
  const listOnHost = async (resource, name: string) =>
    (await host.client.list(resource)).items.filter(
      ({ metadata }) => metadata.annotations?.['tenantry.dev/cluster'] === `tenantry/${name}`,
    )
  const readToken = (client: Client) =>
    eventually('a token', async () => (await client.get(secrets, 'token', inDefault)).data?.token).then(atob)

  before(async () => {
    host = cleanup.use(await ManagedHost.start())
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    await installSnapshots(host.client)
    await host.client.create(resources.storageclasses, storageClassOf('fast'))
    await startManager()
    cleanup.defer(async () => void (await end(manager, 'SIGTERM')))
    await host.create('source', { spec: { weight: 2, expose: { names: ['source.example'] } } })
    await host.phase('source', 'Running')
    source = await connect('source')
    await deploy(source)
    const spec = { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] }
    await source.create(services, { metadata: { name: 'web' }, spec }, inDefault)
    const annotations = { 'kubernetes.io/service-account.name': 'default' }
    const type = 'kubernetes.io/service-account-token'
    await source.create(secrets, { metadata: { name: 'token', annotations }, type }, inDefault)
    const bootstrap = { metadata: { name: 'bootstrap-token-abcdef' }, type: 'bootstrap.kubernetes.io/token' }
    await source.create(secrets, bootstrap, { namespace: 'kube-system' })
    await source.create(claims, claimOf('data'), inDefault)
    await eventually(
      'a bound claim',
      async () => (await source.get(claims, 'data', inDefault)).status.phase === 'Bound',
    )
  })
  after(() => cleanup.disposeAsync())

  it('copies a running cluster, with its own keys, tokens, addresses, pods and empty claims', async () => {
    const token = await readToken(source)
    assert.match(
      await succeed('fork source copy'),
      /in namespace "tenantry" is a fork of "source" and is ready[^]*1 claim is empty; fork with --volumes/,
    )
    const { spec } = await host.get('copy')
    assert.deepEqual([spec.weight, spec.expose, spec.from], [2, undefined, { name: 'source' }])
    const [theirs, own] = [await readConnection('source'), await readConnection('copy')]
    const fork = open(own)
    const uids = async (client: Client) => (await running(client, 2)).map(({ metadata }) => metadata.uid)
    assert.deepEqual(await uids(fork), await uids(source))
    assert.equal((await listOnHost(resources.pods, 'copy')).length, 2)

    assert.notEqual(await readToken(fork), token)
    const { server, ca } = own
    await assert.rejects(open({ server, ca, token }).list(secrets), { code: 401 })
    await assert.rejects(open({ ...theirs, server, ca }).list(secrets))
    assert.deepEqual((await fork.list(secrets, { namespace: 'kube-system' })).items, [])
    await eventually(
      'its own CA',
      async () => (await fork.get(configmaps, 'kube-root-ca.crt', inDefault)).data['ca.crt'] === ca,
    )
    for (const name of ['web', 'kubernetes']) {
      const { clusterIP } = (await source.get(services, name, inDefault)).spec
      await eventually(
        `its own address of ${name}`,
        async () => ![undefined, clusterIP].includes((await fork.get(services, name, inDefault)).spec.clusterIP),
      )
    }
    await eventually('a new volume', async () => (await fork.get(claims, 'data', inDefault)).status.phase === 'Bound')

    await fork.delete(configmaps, 'settings', inDefault)
    await source.get(configmaps, 'settings', inDefault)
  })

  it('starts no pods with --paused, and forks paused and dedicated clusters, also across a crash', async () => {
    assert.match(await succeed('fork source template --paused'), /and is paused/)
    await source.create(configmaps, { metadata: { name: 'later' } }, inDefault)
    await host.create('dedicated', { spec: { from: { name: 'template' }, engine: 'dedicated' } })
    await eventually('the manager has begun', async () => (await host.get('dedicated')).metadata.finalizers)
    await end(manager, 'SIGKILL')
    await startManager()
    await host.phase('dedicated', 'Running')
    await eventually('pods', async () => (await listOnHost(resources.pods, 'dedicated')).length === 2)
    assert.deepEqual(await listOnHost(resources.pods, 'template'), [])
    await (await connect('dedicated')).create(configmaps, { metadata: { name: 'own' } }, inDefault)

    await host.create('third', { spec: { from: { name: 'dedicated' }, placement: 'single' } })
    await host.phase('third', 'Running')
    const { items } = await (await connect('third')).list(configmaps, inDefault)
    assert.deepEqual(
      items.map(({ metadata }) => metadata.name),
      ['kube-root-ca.crt', 'own', 'settings'],
    )
    await host.client.patch(virtualclusters, 'template', { type: 'merge', body: { spec: { paused: null } } }, at)
    await host.phase('template', 'Running')
    await running(await connect('template'), 2)
  })

  it('warns about copied host names, and does not start a pod that waits for an unknown node', async () => {
    await host.create('shop', { spec: { rules: { ingressClasses: ['public'] } } })
    await host.phase('shop', 'Running')
    const shop = await connect('shop')
    await shop.create(
      resources.ingresses,
      { metadata: { name: 'web' }, spec: { ingressClassName: 'public', rules: [{ host: 'shop.example' }] } },
      inDefault,
    )
    const containers = [{ name: 'a', image: 'a' }]
    await shop.create(
      resources.pods,
      { metadata: { name: 'blocked' }, spec: { containers, nodeName: 'unknown' } },
      inDefault,
    )
    await shop.create(resources.pods, { metadata: { name: 'free' }, spec: { containers } }, inDefault)
    await eventually(
      'a pod runs',
      async () => (await shop.get(resources.pods, 'free', inDefault)).status.phase === 'Running',
    )

    assert.match(
      await succeed('fork shop shop-copy'),
      /the Ingress default\/web has host names of the source \(shop\.example\)/,
    )
    const copy = await connect('shop-copy')
    assert.equal((await copy.get(resources.pods, 'blocked', inDefault)).spec.nodeName, 'unknown')
    await eventually(
      'the other pod runs',
      async () => (await copy.get(resources.pods, 'free', inDefault)).status.phase === 'Running',
    )
    assert.equal((await listOnHost(resources.pods, 'shop-copy')).length, 1)
  })

  it('names each claim that the storage cannot clone', async () => {
    assert.match(
      await succeed('fork source plain --volumes --paused'),
      /the claim default\/data is empty: the host offers no VolumeSnapshotClass for the StorageClass "fast"/,
    )
  })

  it('provisions a claim from a snapshot of the source, and leaves no snapshot behind', async () => {
    const snapshotClass = { metadata: { name: 'daily' }, driver: 'simulated.tenantry.dev', deletionPolicy: 'Delete' }
    await host.client.create(volumeSnapshotClasses, snapshotClass)
    const count = async () =>
      (await host.client.list(volumeSnapshots)).items.length +
      (await host.client.list(volumeSnapshotContents)).items.length
    for (const name of ['cloned', 'abandoned']) {
      await host.create(name, { spec: { from: { name: 'source', volumes: true }, paused: true } })
      const taken = await eventually('a snapshot', async () => (await host.client.list(volumeSnapshots)).items[0])
      assert.equal(taken.spec.source.persistentVolumeClaimName, (await listOnHost(claims, 'source'))[0].metadata.name)
      const { status } = await bindHostSnapshot(host.client, taken.metadata)
      await host.phase(name, 'Paused')
      const [content, ...others] = (await host.client.list(volumeSnapshotContents)).items
      assert.deepEqual([content.spec.source, others], [{ snapshotHandle: status.snapshotHandle }, []])
      if (name === 'abandoned') await host.client.delete(virtualclusters, name, at)
      else {
        await host.client.patch(virtualclusters, name, { type: 'merge', body: { spec: { paused: null } } }, at)
        const { metadata, spec } = await eventually('the claim', async () => (await listOnHost(claims, name))[0])
        const reference = content.spec.volumeSnapshotRef
        assert.deepEqual([metadata.namespace, spec.dataSource.name], [reference.namespace, reference.name])
        await eventually('Cloned', async () => (await host.get(name)).status.fork.volumes[0].phase === 'Cloned')
      }
      await eventually('no snapshots', async () => (await count()) === 0)
    }
  })

  it('waits for a snapshot that has had an error, and longer once it is cut', async () => {
    const cloner = new VolumeCloner(host.client, 'retried', undefined)
    const volumes = await cloner.takeSnapshots(await listOnHost(claims, 'source'), defaultRules)
    const { name, namespace } = (await host.client.list(volumeSnapshots)).items[0].metadata
    const collectAfter = async (minutes, status) => {
      await host.client.patch(
        volumeSnapshots,
        name,
        { type: 'merge', body: { status } },
        { namespace, subresource: 'status' },
      )
      const [{ phase, message }] = await cloner.collectSnapshots(volumes, Date.now() + minutes * 60_000)
      return `${phase} ${message}`
    }
    assert.match(await collectAfter(5, { error: { message: 'conflict' } }), /^Snapshotting .*conflict$/)
    assert.match(await collectAfter(120, { creationTime: '2026-01-01T00:00:00Z' }), /^Snapshotting/)
    assert.equal(await collectAfter(120, { creationTime: null }), 'Empty its snapshot failed: conflict')
  })

  it('requires the permissions for a backup, whatever a user may do in the own namespace or a class names', async () => {
    const where = { namespace: 'other' }
    await host.client.create(resources.namespaces, { metadata: { name: 'other' } })
    await host.client.create(resources.serviceaccounts, { metadata: { name: 'user' } }, where)
    const grant = async (name: string, namespace: string, rule: object) => {
      await host.client.create(resources.roles, { metadata: { name }, rules: [rule] }, { namespace })
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name }
      const subjects = [{ kind: 'ServiceAccount', name: 'user', ...where }]
      await host.client.create(resources.rolebindings, { metadata: { name }, roleRef, subjects }, { namespace })
    }
    await grant('all', 'other', { apiGroups: ['*'], resources: ['*'], verbs: ['*'] })
    const user = open(parseKubeconfig(await asAccount(host.client, host.kubeconfig, 'other', 'user')))
    const from = { name: 'source', ...at }
    const create = (name: string, spec: object) => user.create(virtualclusters, { metadata: { name }, spec }, where)
    const setFrom = (name: string) =>
      user.patch(virtualclusters, name, { type: 'merge', body: { spec: { from } } }, where)
    const waitFor = (name: string, reason: string) =>
      eventually(reason, async () => readyOf(await user.get(virtualclusters, name, where))?.reason === reason)
    await host.client.create(resources.virtualclusterclasses, {
      metadata: { name: 'seeded' },
      spec: { defaults: { from } },
    })
    await create('by-class', { className: 'seeded' })
    await waitFor('by-class', 'SourceUnconfirmed')
    await create('running', {})
    await waitFor('running', 'Serving')

    const lacksPatch = /verb "patch" on virtualclusters "source" in namespace "tenantry"/
    await assert.rejects(create('direct', { from }), lacksPatch)
    await assert.rejects(setFrom('by-class'), lacksPatch)
    await grant('patch', 'tenantry', {
      apiGroups: ['tenantry.dev'],
      resources: ['virtualclusters'],
      resourceNames: ['source'],
      verbs: ['patch'],
    })
    await assert.rejects(create('direct', { from }), /verb "get" on secrets "source-kubeconfig"/)

    // The user's own cluster claims the state of the source.
    const annotations = {
      'tenantry.dev/state': (await host.get('source')).metadata.uid,
      'tenantry.dev/manager': 'default',
    }
    await user.create(virtualclusters, { metadata: { name: 'decoy', annotations }, spec: { paused: true } }, where)
    await create('stolen', { from: { name: 'decoy' } })
    await waitFor('stolen', 'WaitingForSource')

    await grant('get', 'tenantry', {
      apiGroups: [''],
      resources: ['secrets'],
      resourceNames: ['source-kubeconfig'],
      verbs: ['get'],
    })
    await assert.rejects(setFrom('running'), /spec\.from.*applies only to a new virtual cluster/)
    await setFrom('by-class')
    await waitFor('by-class', 'Serving')
    await succeed('create confirmed --class seeded')
    await (await connect('confirmed')).get(configmaps, 'settings', inDefault)
  })

  it('waits for the deletion of a cluster with the same name, and removes an inherited rule with null', async () => {
    const finalizers = ['example.com/held']
    await host.create('ruled', { spec: { rules: { preemption: true, daemonSets: true } } })
    const { metadata } = await host.create('again', { metadata: { finalizers }, spec: { paused: true } })
    await host.client.delete(virtualclusters, 'again', at)
    const forked = succeed('fork ruled again --set rules.daemonSets=null')
    // The command that does not wait has failed by then, unless the machine is slow.
    await Promise.race([forked, delay(1500)])
    await eventually(
      'only the own finalizer is left',
      async () => (await host.get('again')).metadata.finalizers.length === 1,
    )
    await host.client.patch(virtualclusters, 'again', { type: 'merge', body: { metadata: { finalizers: null } } }, at)
    await forked
    const fork = await host.get('again')
    assert.notEqual(fork.metadata.uid, metadata.uid)
    assert.deepEqual(fork.spec.rules, { preemption: true })
  })

  it('rejects a source that is missing or too large, and every fork without the admission policy', async () => {
    assert.match((await run('fork nothing x')).stderr, /there is no virtual cluster "nothing"/)
    await host.create('early', { spec: { from: { name: 'late' }, storeLimit: '1Mi', paused: true } })
    assert.match(
      readyOf(await host.phase('early', 'Failed')).message,
      /^spec\.from: there is no virtual cluster "late"/,
    )
    await host.client.delete(virtualclusters, 'early', at)
    await host.create('nodes', { spec: { from: { name: 'source' }, nodes: 'own' } })
    assert.match(readyOf(await host.phase('nodes', 'Failed')).message, /^spec\.nodes: own needs a source/)
    const data = { large: 'x'.repeat(1e6) }
    for (let i = 0; i < 5; i++) await source.create(configmaps, { metadata: { name: `large-${i}` }, data }, inDefault)
    await host.create('small', { spec: { from: { name: 'source' }, storeLimit: '1Mi' } })
    assert.match(readyOf(await host.phase('small', 'Failed')).message, /raise spec\.storeLimit/)

    const fork = await host.get('small')
    const find = (client, now: number, metadata = {}) =>
      findSource({ host: client, now: () => now }, { metadata: { ...fork.metadata, ...metadata } }, fork.spec.from)
    await assert.rejects(find(host.client, Date.now() + 3_700_000), /not copied within an hour/)
    await assert.rejects(
      find(host.client, 0, { creationTimestamp: '2020-01-01T00:00:00Z' }),
      /is newer than this object/,
    )
    await assert.rejects(
      find({ namespaces: ['tenantry'] }, 0),
      /restricted to some namespaces.*"tenantry restore --as"/,
    )

    await host.client.delete(resources.validatingadmissionpolicybindings, 'tenantry-fork')
    const { code, stderr } = await run('fork source unchecked')
    assert.equal(code, 1)
    assert.match(stderr, /tenantry-fork.* is missing or changed[^]*Nothing was changed/)
    await host.create('unchecked', { spec: { from: { name: 'source' } } })
    assert.match(readyOf(await host.phase('unchecked', 'Failed')).message, /tenantry-fork.* is missing or changed/)
  })
})

test('forkVirtualCluster copies a cluster that is stored in memory, and one that was never used', async () => {
  await using host = await createCluster({ nodes: 1 })
  await using source = await createVirtualCluster({ host, name: 'source', namespace: 'team', weight: 3 })
  await using unused = await forkVirtualCluster(source, { name: 'unused' })
  await eventually('the default account', () => unused.client.get(resources.serviceaccounts, 'default', inDefault))
  await eventually('the API Service', () => unused.client.get(services, 'kubernetes', inDefault))
  await deploy(source.client)
  await using fork = await forkVirtualCluster(source, { name: 'fork' })
  assert.deepEqual([fork.object.metadata.namespace, fork.object.spec.weight], ['team', 3])
  await running(fork.client, 2)
})

test('forkVirtualCluster of the published library copies a cluster', async () => {
  await using source = await library.createVirtualCluster({ name: 'source' })
  await source.client.create(configmaps, { metadata: { name: 'settings' }, data: { a: 'b' } })
  await using fork = await library.forkVirtualCluster(source, { name: 'fork' })
  assert.deepEqual((await fork.client.get(configmaps, 'settings')).data, { a: 'b' })
  assert.notEqual(fork.url, source.url)
})
