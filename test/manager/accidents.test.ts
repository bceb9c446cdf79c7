/** Accidents on the host delete no data, also without admission policies. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { MultiNamespaceClient } from '../../src/client/middleware/multi-namespace.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, type RunningManager } from '../support/managers.ts'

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
  const first = await host.manager('data', withoutPolicies)
  const claim = await createWithClaim(host, first).finally(() => first[Symbol.asyncDispose]())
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
