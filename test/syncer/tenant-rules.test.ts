/**
 * Host rules of single virtual clusters, through a real manager with the permissions of an installation. The tests build on
 * each other: the rules of `own` are widened and then narrowed, while `other` keeps the manager's rules.
 */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { LEASE_PERMISSIONS, MANAGER_PERMISSIONS } from '../../src/install/permissions.ts'
import { volumeSnapshotClasses, volumeSnapshots } from '../../src/syncer/resources/storage/snapshot-api.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { gatewayResource, installGatewayApi } from '../support/gateway-api.ts'
import { at as home, ManagedHost } from '../support/managers.ts'
import { bindHostSnapshot, installSnapshots, snapshotOf } from '../support/snapshots.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { claimOf, podWithClaim, storageClassOf } from '../support/volumes.ts'

const at = { namespace: 'default' }
const RBAC = 'rbac.authorization.k8s.io'
const CRD = 'databases.db.example.com'
const DATABASES: Resource = {
  group: 'db.example.com',
  version: 'v1',
  resource: 'databases',
  kind: 'Database',
  namespaced: true,
}
const ROUTES = gatewayResource('HTTPRoute')
const { ingresses, pods, persistentvolumeclaims: claims, resourceclaims, secrets } = resources

const databaseRule = (version: string) => ({
  [CRD]: { kind: 'Database', version, reads: { 'spec.password': 'Secret' } },
})
const WIDE = {
  classSelectors: { storageClasses: { matchLabels: { tier: 'gold' } } },
  volumeSnapshotClasses: ['daily'],
  deviceClasses: ['gpu'],
  ingressClasses: ['public'],
  gateways: ['tenantry/edge'],
  hostNames: ['*.{name}.apps.example'],
  volumes: ['nfs'],
  customResources: databaseRule('v1'),
  fromHost: [{ resource: 'secrets', namespace: 'tenantry', selector: 'shared=yes', to: 'default' }],
  namespaceLabels: { team: 'shop', tier: 'gold' },
  namespaceAnnotations: { 'example.com/owner': 'shop' },
}

const parts = new AsyncDisposableStack()
const cli = parts.use(new Tenantry())
let host: ManagedHost
let manager: ChildProcess
let own: Client
let other: Client

async function startManager(): Promise<void> {
  const flags = `--kubeconfig ${join(cli.home, 'manager')} --data-dir ${join(cli.home, 'data')}`
  manager = (await cli.start(`manager ${flags} --rules {"storageClasses":["slow"],"volumeSnapshotClasses":[]}`)).child
}

async function grant(name: string, rules: readonly object[]): Promise<void> {
  const subjects = [{ kind: 'ServiceAccount', name: 'manager', ...at }]
  await host.client.create(resources.clusterroles, { metadata: { name }, rules })
  const roleRef = { apiGroup: RBAC, kind: 'ClusterRole', name }
  await host.client.create(resources.clusterrolebindings, { metadata: { name }, subjects, roleRef })
}

async function connect(name: string): Promise<Client> {
  await host.phase(name, 'Running')
  const { data } = await host.client.get(secrets, `${name}-kubeconfig`, home)
  const text = Buffer.from(data.kubeconfig, 'base64').toString()
  const client = parts.adopt(new HttpsClient(parseKubeconfig(text)), (one) => one.close())
  await eventually(`${name} has a ServiceAccount`, () => client.get(resources.serviceaccounts, 'default', at))
  return client
}

/** Replaces `spec.rules`, and returns the status that answers the change. */
async function setRules(name: string, rules: object) {
  const body = [{ op: 'add', path: '/spec/rules', value: rules }]
  const { metadata } = await host.client.patch(resources.virtualclusters, name, { type: 'json', body }, home)
  return eventually('the status follows', async () => {
    const { status } = await host.get(name)
    return status?.observedGeneration === metadata.generation && status
  })
}

const conditionOf = (status, type: string) => status.conditions.find((one) => one.type === type)
const namesIn = async (client: Client, resource: Resource): Promise<string[]> =>
  (await client.list(resource)).items.map(({ metadata }) => metadata.name!).sort()
const onHost = async (resource: Resource, cluster = 'own'): Promise<KubeObject[]> =>
  (await host.client.list(resource)).items.filter(
    ({ metadata }) => metadata.annotations?.['tenantry.dev/cluster'] === `tenantry/${cluster}`,
  )
const waitForHost = (resource: Resource, count: number, cluster = 'own') =>
  eventually(`the host has ${count} ${resource.resource}`, async () => {
    const found = await onHost(resource, cluster)
    return found.length === count && found
  })
const waitForEvent = (client: Client, name: string, pattern: RegExp) =>
  eventually(`${name} has the event ${pattern}`, async () =>
    (await client.list(resources.events, at)).items.find(
      (event) => event['involvedObject'].name === name && pattern.test(event['message']),
    ),
  )

const ingressOf = (name: string, ...hosts: string[]): KubeObject => ({
  metadata: { name },
  spec: { ingressClassName: 'public', rules: hosts.map((one) => ({ host: one })) },
})
const databaseOf = (name: string): KubeObject => ({ metadata: { name }, spec: { password: 'password' } })
const nfsPod: KubeObject = {
  metadata: { name: 'nfs' },
  spec: { ...podWithClaim('', '')['spec'], volumes: [{ name: 'v', nfs: { server: 'nfs.example', path: '/' } }] },
}

/** The host objects that no change of the rules may delete or replace. */
async function listData(): Promise<string[]> {
  const all = await Promise.all([pods, claims, volumeSnapshots, resourceclaims, DATABASES].map((one) => onHost(one)))
  const password = (await onHost(secrets)).filter(
    (one) => one.metadata.annotations!['tenantry.dev/name'] === 'password',
  )
  return [...all.flat(), ...password].map(({ metadata }) => `${metadata.uid} ${metadata.deletionTimestamp}`).sort()
}
let data: string[]

before(async () => {
  host = parts.use(await ManagedHost.start())
  const { client } = host
  await Promise.all([installGatewayApi(client), installSnapshots(client)])
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema }))
  const names = { kind: 'Database', plural: 'databases' }
  const spec = { group: DATABASES.group, scope: 'Namespaced', names, versions }
  await client.create(resources.customresourcedefinitions, { metadata: { name: CRD }, spec })
  await client.create(resources.storageclasses, storageClassOf('slow'))
  await client.create(resources.storageclasses, {
    ...storageClassOf('fast'),
    metadata: { name: 'fast', labels: { tier: 'gold' } },
  })
  await client.create(volumeSnapshotClasses, {
    metadata: { name: 'daily' },
    driver: 'example.com',
    deletionPolicy: 'Delete',
  })
  await client.create(resources.deviceclasses, { metadata: { name: 'gpu' }, spec: {} })
  await client.create(resources.ingressclasses, { metadata: { name: 'public' }, spec: { controller: 'example.com/c' } })
  const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]
  await client.create(
    gatewayResource('Gateway'),
    { metadata: { name: 'edge' }, spec: { gatewayClassName: 'edge', listeners } },
    home,
  )
  await client.create(secrets, { metadata: { name: 'shared', labels: { shared: 'yes' } } }, home)

  await eventually('the namespace default', () =>
    client.create(resources.serviceaccounts, { metadata: { name: 'manager' } }, at),
  )
  await grant(
    'manager',
    [...MANAGER_PERMISSIONS, ...LEASE_PERMISSIONS].map((one) => ({
      apiGroups: [one.group],
      resources: one.resources,
      verbs: one.verbs,
      resourceNames: one.names,
    })),
  )
  writeFileSync(join(cli.home, 'manager'), await asAccount(client, host.kubeconfig, 'default', 'manager'))
  writeFileSync(join(cli.home, 'admin'), host.kubeconfig)
  await startManager()
  parts.defer(async () => void (await end(manager, 'SIGTERM')))
  await host.create('own', { spec: { engine: 'dedicated' } })
  await host.create('other', { spec: { placement: 'single' } })
  ;[own, other] = await Promise.all([connect('own'), connect('other')])
})
after(() => parts.disposeAsync())

test('an invalid rule is reported with its field, and the previous rules stay', async () => {
  const status = await setRules('own', { exclusiveHosts: true })
  assert.match(conditionOf(status, 'Ready').message, /^spec\.rules\.exclusiveHosts can only be set for the whole/)
  assert.deepEqual(status.rules!.storageClasses, ['slow'])
  await own.create(pods, { ...podWithClaim('first', ''), spec: { ...nfsPod['spec'], volumes: [] } }, at)
  await waitForHost(pods, 1)
})

test('a rule that needs a permission names it, and applies once it is granted', async () => {
  const missing = conditionOf(await setRules('own', { customResources: databaseRule('v1') }), 'RulesApplied')
  assert.equal(missing.status, 'False')
  assert.match(missing.message, /rule customResources: the manager may not read the CRD databases\.db\.example\.com/)
  assert.match(missing.message, /has not granted the manager RBAC permissions for Database of db\.example\.com/)
  await grant('databases', [
    {
      apiGroups: [DATABASES.group],
      resources: ['databases'],
      verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    },
    { apiGroups: ['apiextensions.k8s.io'], resources: ['customresourcedefinitions'], verbs: ['get'] },
  ])
  assert.equal(conditionOf(await setRules('own', WIDE), 'RulesApplied').status, 'True')
  await own.create(secrets, { metadata: { name: 'password' } }, at)
  await eventually('the CRD is copied', () => own.create(DATABASES, databaseOf('orders'), at))
  await waitForHost(DATABASES, 1)
})

test('wider rules apply to a running virtual cluster', async () => {
  await eventually(
    'the selected class is offered',
    async () => (await namesIn(own, resources.storageclasses)).join() === 'fast,slow',
  )
  await own.create(claims, claimOf('data'), at)
  await own.create(pods, podWithClaim('db', 'data'), at)
  await eventually('the pod guard allows nfs', () => own.create(pods, nfsPod, at))
  await eventually('snapshots are served', () =>
    own.create(volumeSnapshots, snapshotOf('monday', { persistentVolumeClaimName: 'data' }), at),
  )
  const devices = { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu' } }] }
  await own.create(resourceclaims, { metadata: { name: 'gpu' }, spec: { devices } }, at)
  await own.create(ingresses, ingressOf('web', 'a.own.apps.example', 'b.own.apps.example'), at)
  const route = { parentRefs: [{ ...home, name: 'edge' }], hostnames: ['c.own.apps.example'] }
  await eventually('routes are served', () => own.create(ROUTES, { metadata: { name: 'web' }, spec: route }, at))

  await bindHostSnapshot(host.client, (await waitForHost(volumeSnapshots, 1))[0]!.metadata)
  for (const resource of [resourceclaims, ingresses, ROUTES]) await waitForHost(resource, 1)
  await eventually('the Secret is mirrored', () => own.get(secrets, 'shared', at))
  await eventually(
    'three pods run',
    async () => (await own.list(pods, at)).items.filter((pod) => pod['status'].phase === 'Running').length === 3,
  )
  await eventually('the existing host namespace has the keys', async () => {
    const [{ metadata }] = await onHost(resources.namespaces)
    return metadata.labels!['team'] === 'shop' && metadata.annotations!['example.com/owner'] === 'shop'
  })
  data = await listData()
  assert.equal(data.length, 8)
})

test("a virtual cluster cannot use another one's host names or rules", async () => {
  await own.create(ingresses, ingressOf('stolen', 'a.other.apps.example'), at)
  await waitForEvent(own, 'stolen', /not allow the host name a\.other\.apps\.example.*allowed: \*\.own\.apps\.example/)
  const { stdout, stderr } = await cli.run(
    `explain ingress/stolen --cluster own --kubeconfig ${join(cli.home, 'admin')}`,
  )
  assert.match(stdout, /rule hostNames/, stderr)

  await other.create(ingresses, ingressOf('web', 'a.own.apps.example'), at)
  await waitForEvent(other, 'web', /the host administrator offers none/)
  await other.create(claims, claimOf('data'), at)
  await waitForEvent(other, 'data', /which the host does not offer; offered: slow$/)
  await assert.rejects(other.create(pods, nfsPod, at), /nfs/)
  assert.deepEqual(await namesIn(other, resources.customresourcedefinitions), [])
  await assert.rejects(other.get(secrets, 'shared', at), /not found/)
  assert.equal((await host.client.list(ingresses)).items.length, 1)
})

test('two virtual clusters use different versions of one custom resource', async () => {
  const status = await setRules('other', { customResources: databaseRule('v2'), namespaceLabels: { a: 'b' } })
  assert.match(conditionOf(status, 'RulesApplied').message, /^rule namespaceLabels: placement single creates no/)
  await eventually('the CRD is copied', () => other.create(DATABASES, databaseOf('users'), at))
  const [{ metadata }] = await waitForHost(DATABASES, 1, 'other')
  assert.equal(metadata.managedFields![0]!.apiVersion, 'db.example.com/v2')
})

test('a version that does not exist deletes no custom resource, and a narrower domain keeps the other names', async () => {
  const status = await setRules('own', {
    ...WIDE,
    customResources: databaseRule('v9'),
    hostNames: ['a.own.apps.example'],
  })
  assert.match(conditionOf(status, 'RulesApplied').message, /does not serve Database of db\.example\.com\/v9/)
  await waitForHost(ROUTES, 0)
  await eventually('one name is left', async () => (await onHost(ingresses))[0]!['spec'].rules.length === 1)
  await setRules('own', WIDE)
  await waitForHost(ROUTES, 1)
  await eventually('both names are back', async () => (await onHost(ingresses))[0]!['spec'].rules.length === 2)
  assert.deepEqual(await listData(), data)
})

test('a new pod mounts a claim whose class is no longer offered', async () => {
  await setRules('own', { ...WIDE, classSelectors: {} })
  await eventually('the class is gone', async () => (await namesIn(own, resources.storageclasses)).join() === 'slow')
  await own.create(pods, podWithClaim('reader', 'data'), at)
  await waitForHost(pods, 4)
  await own.delete(pods, 'reader', at)
  await waitForHost(pods, 3)
})

test('narrower rules withdraw routes, classes and mirrored objects, and keep pods and data', async () => {
  const status = await setRules('own', { namespaceLabels: { team: 'billing' } })
  assert.equal(status.rules!.customResources, undefined)
  for (const resource of [ingresses, ROUTES]) await waitForHost(resource, 0)
  await eventually('the Secret is gone', async () => !(await namesIn(own, secrets)).includes('shared'))
  await eventually('the namespace is updated', async () => {
    const [{ metadata }] = await onHost(resources.namespaces)
    const { team, tier } = metadata.labels!
    return team === 'billing' && tier === undefined && metadata.annotations!['example.com/owner'] === undefined
  })
  await waitForEvent(own, 'nfs', /keeps running, but would be rejected today/)
  await waitForEvent(own, 'orders', /does not offer Database.*stays on the host/)
  await own.create(DATABASES, databaseOf('late'), at)
  await waitForEvent(own, 'late', /does not offer Database/)
  assert.deepEqual(await listData(), data)
  assert.equal((await own.get(volumeSnapshots, 'monday', at))['status'].readyToUse, true)
})

test('after a restart, the data of withdrawn kinds stays until it is deleted', async () => {
  await setRules('other', {})
  await end(manager, 'SIGTERM')
  await host.client.delete(resources.virtualclusters, 'other', home)
  await startManager()
  await waitForHost(DATABASES, 0, 'other')

  await eventually('the API server is back', () => own.create(DATABASES, databaseOf('later'), at))
  await waitForEvent(own, 'later', /does not offer Database/)
  assert.deepEqual(await listData(), data)
  for (const [resource, name] of [
    [DATABASES, 'orders'],
    [volumeSnapshots, 'monday'],
    [resourceclaims, 'gpu'],
  ] as const) {
    await own.delete(resource, name, at)
    await waitForHost(resource, 0)
  }
})

test('RulesApplied names each host object that a rule names and the host lacks, until the object appears', async () => {
  const named = (name) => ({ metadata: { name } })
  const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]
  const objects = [
    ['ingressClasses', resources.ingressclasses, { spec: { controller: 'example.com/c' } }],
    ['storageClasses', resources.storageclasses, { provisioner: 'example.com/p' }],
    [
      'volumeAttributesClasses',
      resources.volumeattributesclasses,
      { driverName: 'example.com', parameters: { a: 'b' } },
    ],
    ['volumeSnapshotClasses', volumeSnapshotClasses, { driver: 'example.com', deletionPolicy: 'Delete' }],
    ['deviceClasses', resources.deviceclasses, { spec: {} }],
    ['runtimeClasses', resources.runtimeclasses, { handler: 'late' }],
    ['priorityClasses', resources.priorityclasses, { value: 1 }],
    ['gatewayClasses', gatewayResource('GatewayClass'), { spec: { controllerName: 'example.com/c' } }],
    ['csiDrivers', resources.csidrivers, { spec: {} }],
    ['kubeconfigNamespaces', resources.namespaces, {}],
    ['gateways', gatewayResource('Gateway'), { spec: { gatewayClassName: 'late', listeners } }],
    ['serviceAccount', resources.serviceaccounts, {}],
  ] as const
  const rules = {
    ...Object.fromEntries(objects.map(([rule]) => [rule, ['late', 'any-*']])),
    gateways: ['tenantry/late'],
    serviceAccount: 'late',
    fromHost: [{ resource: 'configmaps', namespace: 'late' }],
  }
  await host.create('early', { spec: { placement: 'single', rules } })
  const early = await connect('early')
  const readCondition = async () => conditionOf((await host.get('early')).status, 'RulesApplied')
  assert.match((await readCondition()).message, /rule fromHost: the host cluster has no Namespace late:/)
  await early.create(ingresses, { ...named('web'), spec: { ingressClassName: 'late', rules: [{ host: 'a' }] } }, at)
  await waitForEvent(early, 'web', /is late, which the rule ingressClasses allows, but that IngressClass is not found/)
  await early.create(claims, claimOf('data', { storageClassName: 'late' }), at)
  await waitForEvent(early, 'data', /the rule storageClasses allows, but that StorageClass is not found/)
  for (const [rule, resource, body] of objects) {
    const notice = `rule ${rule}: the host cluster has no ${resource.kind} ${resource.namespaced ? 'tenantry/' : ''}late:`
    assert.ok((await readCondition()).message.includes(notice), notice)
    await host.client.create(resource, { ...named('late'), ...body }, resource.namespaced ? home : {})
    await eventually(`${rule} is in effect`, async () => !(await readCondition()).message.includes(notice))
  }
  assert.equal((await readCondition()).status, 'True')

  // The manager's own rules name this class.
  await host.create('plain')
  await host.phase('plain', 'Running')
  await host.client.delete(resources.storageclasses, 'slow')
  await eventually('the deletion is reported', async () =>
    conditionOf((await host.get('plain')).status, 'RulesApplied')?.message.includes('has no StorageClass slow'),
  )
})
