/** Accidents on the host delete no data, also without admission policies. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import type { Client, Resource } from '../../src/client/contract.ts'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { MultiNamespaceClient } from '../../src/client/middleware/multi-namespace.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import { HOST_RESTORED_REASON, LeaderElector } from '../../src/manager/leader-election/elector.ts'
import { SharedLease } from '../../src/manager/replicas/shared-lease.ts'
import { KeyspaceEntries } from '../../src/manager/state/registry-entries.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, type RunningManager } from '../support/managers.ts'
import { startRestorableHost } from '../support/restorable-host.ts'

const { customresourcedefinitions: crds, persistentvolumeclaims: claims, virtualclusters } = resources
const CRD = 'virtualclusters.tenantry.dev'
const inDefault = { namespace: 'default' }
const withoutPolicies = { escalationPolicy: false }
const buildClaim = (name: string) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
})

const change = (host: ManagedHost, name: string, body: object, resource: Resource = virtualclusters) =>
  host.client.patch(resource, name, { type: 'merge', body }, resource.namespaced ? at : {})

const connect = (host: ManagedHost, { manager }: RunningManager, name: string): Promise<Client> =>
  eventually(`${name} is served`, async () => manager.controlPlane((await host.get(name)).metadata.uid!)?.admin)

const listClaims = async (host: ManagedHost) =>
  (await host.client.list(claims, { labelSelector: 'tenantry.dev/managed-by=tenantry' })).items

/** Creates the virtual cluster `a` with a claim, and returns the claim on the host. */
async function createWithClaim(host: ManagedHost, manager: RunningManager, spec: object = {}) {
  await host.create('a', { spec })
  await (await connect(host, manager, 'a')).create(claims, buildClaim('data'), inDefault)
  return eventually('the claim is synced', async () => (await listClaims(host))[0])
}

const waitForBlock = (host: ManagedHost, reason: string) =>
  eventually(`the deletion is blocked: ${reason}`, async () => {
    const object = await host.get('a')
    return object.status?.deletionBlocked?.reason === reason && object
  })

const waitUntilGone = (host: ManagedHost, resource: Resource, name: string) =>
  eventually(
    `${name} is gone`,
    async () => !(await ignoreNotFound(host.client.get(resource, name, resource.namespaced ? at : {}))),
  )

test('a CRD that is deleted while no manager runs deletes no data, and the runbook brings the cluster back', async () => {
  await using host = await ManagedHost.start()
  await using before = new AsyncDisposableStack()
  const claim = await createWithClaim(host, before.use(await host.manager('data', withoutPolicies)))
  await before.disposeAsync()
  await host.client.delete(crds, CRD)
  await using running = new AsyncDisposableStack()
  const second = running.use(await host.manager('data', withoutPolicies))
  const { metadata, spec } = await waitForBlock(host, 'CrdDeleted')
  await (await connect(host, second, 'a')).get(claims, 'data', inDefault)

  await running.disposeAsync()
  await change(host, 'a', { metadata: { finalizers: null } })
  await waitUntilGone(host, crds, CRD)
  await using third = await host.manager('data', withoutPolicies)
  await host.create('a', { metadata: { annotations: metadata.annotations }, spec })
  await (await connect(host, third, 'a')).get(claims, 'data', inDefault)
  assert.equal((await listClaims(host))[0]!.metadata.uid, claim.metadata.uid)
})

test('a manager that cannot read the CRD notices its deletion, and purges only after a confirmation of it', async () => {
  await using host = await ManagedHost.start()
  await using manager = await host.manager('data', {
    ...at,
    host: new MultiNamespaceClient(host.client, [at.namespace]),
  })
  await host.create('a', { spec: { placement: 'single' } })
  await deploy(await connect(host, manager, 'a'))
  const confirm = (time: string) =>
    change(host, 'a', { metadata: { annotations: { 'tenantry.dev/confirm-deletion': time } } })
  await confirm('2020-01-01T00:00:00Z')
  await host.client.delete(crds, CRD)
  await confirm((await waitForBlock(host, 'CrdDeleted')).metadata.deletionTimestamp!)
  await waitUntilGone(host, crds, CRD)
  assert.deepEqual(await host.listSyncedObjects(), [])
})

const waitForFinalizer = (host: ManagedHost, name: string, isWanted = true) =>
  eventually(`the finalizer of ${name} is ${isWanted}`, async () => {
    const { finalizers = [] } = (await host.client.get(claims, name, at)).metadata
    return finalizers.includes('tenantry.dev/data-protection') === isWanted
  })

const waitForSuspension = (host: ManagedHost, cause: RegExp) =>
  eventually(`the suspension matches ${cause}`, async () =>
    cause.test((await host.get('a')).status!.expiry!.suspended ?? ''),
  )

/** Reads a stopped manager's registry, after writing the given entries. */
async function editRegistry(host: ManagedHost, changes: Record<string, string> = {}) {
  const store = await openStore({ store: 'sqlite', dataDir: host.path('data') })
  const entries = new KeyspaceEntries(await store.open('manager'))
  await entries.update(() => Object.entries(changes))
  const all = new Map<string, string | undefined>()
  entries.follow((key, value) => all.set(key, value))
  await store.close()
  return all
}

test("deleting the installation's namespace keeps the claims of the manager and of tenants in it", async () => {
  await using host = await ManagedHost.start()
  const pod = { ...at, name: 'tenantry-0' }
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'tenantry-data' } }]
  await host.client.create(claims, buildClaim('tenantry-data'), at)
  await eventually('the pod is admitted', () =>
    host.client.create(
      resources.pods,
      {
        metadata: pod,
        spec: { volumes, terminationGracePeriodSeconds: 0, containers: [{ name: 'main', image: 'tenantry' }] },
      },
      at,
    ),
  )
  let name: string
  {
    await using manager = await host.manager('data', { ...withoutPolicies, pod })
    const createGuarded = async (): Promise<string> => {
      const { metadata } = await createWithClaim(host, manager, { placement: 'single' })
      for (const one of [metadata.name!, 'tenantry-data']) await waitForFinalizer(host, one)
      return metadata.name!
    }
    name = await createGuarded()
    await host.client.delete(virtualclusters, 'a', at)
    await waitUntilGone(host, claims, name)
    await waitUntilGone(host, virtualclusters, 'a')
    await waitForFinalizer(host, 'tenantry-data', false)
    name = await createGuarded()
  }
  await host.client.delete(resources.namespaces, at.namespace)
  await eventually('the claim is terminating', async () => (await listClaims(host))[0]!.metadata.deletionTimestamp)
  await using manager = await host.manager('data', withoutPolicies)
  const { metadata } = await waitForBlock(host, 'NamespaceDeleted')
  await manager.manager.settled(at.namespace, 'a')
  assert.match(JSON.stringify((await host.phase('a', 'Failed')).status.conditions), /is being deleted.*To undo/)
  assert.equal((await host.client.list(claims, at)).items.length, 2)
  await change(host, 'a', {
    metadata: { annotations: { 'tenantry.dev/confirm-deletion': metadata.deletionTimestamp } },
  })
  await waitUntilGone(host, claims, name)
  await waitUntilGone(host, virtualclusters, 'a')
})

test('deletionProtection of a class holds against expiry and deletion until the spec turns it off', async () => {
  await using host = await ManagedHost.start()
  await host.client.create(resources.virtualclusterclasses, {
    metadata: { name: 'kept' },
    spec: { defaults: { deletionProtection: true } },
  })
  await using manager = await host.manager('data', withoutPolicies)
  await createWithClaim(host, manager, { className: 'kept', ttl: '1s' })
  await waitForSuspension(host, /has deletionProtection/)
  await host.client.delete(virtualclusters, 'a', at)
  await waitForBlock(host, 'Protected')
  await manager.manager.settled(at.namespace, 'a')
  await (await connect(host, manager, 'a')).get(claims, 'data', inDefault)
  await change(host, 'a', { spec: { deletionProtection: false } })
  await waitUntilGone(host, virtualclusters, 'a')
})

test('a time to live is suspended while the stored data is lost', async () => {
  await using host = await ManagedHost.start()
  {
    await using _ = await host.manager('data', withoutPolicies)
    await host.create('a', { spec: { ttl: '1h' } })
    await host.phase('a', 'Running')
  }
  {
    await using _ = await host.manager('empty', withoutPolicies)
    await waitForSuspension(host, /data is lost or outdated/)
  }
  await using _ = await host.manager('data', withoutPolicies)
  await waitForSuspension(host, /^$/)
})

test('a time to live that a restored host brings back is suspended, also after a restart, until a user extends it', async () => {
  await using host = await ManagedHost.start()
  const start = () => host.manager('data', { ...withoutPolicies, ...at, embedded: undefined })
  const { metadata } = await host.create('a', { spec: { ttl: '1h' } })
  let snapshot: object
  {
    await using _ = await start()
    await waitForSuspension(host, /^$/)
    snapshot = { data: (await host.client.get(resources.configmaps, 'tenantry-history', at))['data'] }
    await change(host, 'a', { spec: { ttl: 'never' } })
    await eventually('the expiry is removed', async () => (await host.get('a')).status!.expiry === undefined)
  }
  await change(host, 'a', { spec: { ttl: '1h' } })
  await change(host, 'tenantry-history', snapshot, resources.configmaps)
  {
    await using _ = await start()
    await waitForSuspension(host, /the host was restored/)
  }
  // The stored formats, which every later release must read.
  const stored = await editRegistry(host)
  assert.equal(stored.get('tenantry.internal/doubtful-expiries//'), `{"${metadata.uid!}":"1h "}`)
  assert.match(stored.get('tenantry.internal/host-counter//')!, /^\d+$/)

  const body = { status: { expiry: null } }
  await host.client.patch(virtualclusters, 'a', { type: 'merge', body }, { ...at, subresource: 'status' })
  await using _ = await start()
  await waitForSuspension(host, /the host was restored/)
  await change(host, 'a', { metadata: { annotations: { 'tenantry.dev/keep-until': '2100-01-01T00:00:00Z' } } })
  await waitForSuspension(host, /^$/)
})

test('a manager keeps a newer CRD, names a newer field, and rejects newer data', async () => {
  await using host = await ManagedHost.start()
  const fields = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties'
  const body = [
    { op: 'add', path: `${fields}/later`, value: { type: 'string' } },
    { op: 'add', path: `${fields}/engine/enum/-`, value: 'later' },
  ]
  const { spec } = await host.client.patch(crds, CRD, { type: 'json', body })
  {
    await using _ = await host.manager('data', withoutPolicies)
    assert.deepEqual((await host.client.get(crds, CRD))['spec'], spec)
    await host.create('a', { spec: { later: 'on' } })
    assert.match(JSON.stringify((await host.phase('a', 'Failed')).status), /spec.later is a field of a later release/)
  }
  assert.equal((await editRegistry(host)).get('tenantry.internal/format//'), '1')
  await editRegistry(host, { 'tenantry.internal/format//': '2' })
  await assert.rejects(host.manager('data', withoutPolicies), /format 2 of a later release/)
})

test('the Lease of a single manager and that of replicas both end when the host is restored', async () => {
  await using host = await startRestorableHost()
  const durationMs = 3_600_000
  let steady = 0
  const lost: string[] = []
  const common = { host: host.client, clock: { ...systemClock, steady: () => steady }, log: silentLog }
  const single = new LeaderElector({
    ...common,
    seconds: durationMs / 1000,
    endsAtRestore: true,
    onReturn: async () => {},
    onLost: (reason) => lost.push(reason),
  })
  const shared = new SharedLease({ ...common, id: 'one', durationMs })
  const { signal } = new AbortController()
  await single.claim({ namespace: 'default', data: 'a' }, signal)
  await shared.join({ namespace: 'kube-system', data: 'b' }, signal)
  const renewBoth = (): Promise<boolean[]> => {
    steady += durationMs
    return Promise.all([single.runAsLeader(async () => true).catch(() => false), shared.renew('reaches-database')])
  }
  await host.save()
  assert.deepEqual(await renewBoth(), [true, true])
  await host.restore()
  assert.deepEqual(await renewBoth(), [false, false])
  assert.deepEqual(lost, [HOST_RESTORED_REASON])
})
