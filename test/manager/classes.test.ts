/** How the manager applies VirtualClusterClasses. test/install/classes.test.ts covers admission. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { MultiNamespaceClient } from '../../src/client/middleware/multi-namespace.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'

const { virtualclusterclasses: classes, virtualclusters: clusters } = resources
const OPTIONS = {
  rules: { ingressClasses: ['internal'], schedulers: ['batch'] },
  isolation: { quota: { pods: '7' }, gate: 'tenantry' },
}
let host: ManagedHost
let manager: RunningManager

before(async () => {
  host = await ManagedHost.start()
  manager = await host.manager('data', OPTIONS)
})
after(async () => {
  await manager[Symbol.asyncDispose]()
  await host[Symbol.asyncDispose]()
})

const createClass = (name: string, spec: object, metadata: object = {}) =>
  host.client.create(classes, { metadata: { name, ...metadata }, spec })
const editClass = (name: string, spec: object) => host.client.patch(classes, name, { type: 'merge', body: { spec } })
const edit = (name: string, spec: object) => host.client.patch(clusters, name, { type: 'merge', body: { spec } }, at)
const label = (labels: object) =>
  host.client.patch(resources.namespaces, at.namespace, { type: 'merge', body: { metadata: { labels } } })
const findCondition = (object, type: string) => object.status?.conditions?.find((one) => one.type === type)
const connect = async (name: string) => manager.manager.controlPlane((await host.get(name)).metadata.uid!)!.admin

async function start(name: string, spec: object, metadata: object = {}) {
  const { status } = await host.create(name, { spec, metadata })
  assert.deepEqual(status, { observedGeneration: 0, classPending: true }, 'Helm and Flux wait for a new object')
  return host.phase(name, 'Running')
}

/** Waits until the condition ClassApplied has this reason, for this generation of the class. */
const applied = (name: string, reason: string, generation: number) =>
  eventually(`${name} is ${reason}`, async () => {
    const now = await host.get(name)
    return findCondition(now, 'ClassApplied')?.reason === reason && now.status!.class!.generation === generation && now
  })

const failsWith = (name: string, message: RegExp) =>
  eventually(String(message), async () => message.test(findCondition(await host.get(name), 'Ready')?.message))
const isServing = async (name: string) =>
  manager.manager.controlPlane((await host.get(name)).metadata.uid!) !== undefined

const classIs = (name: string, reason: string) =>
  eventually(`the class is ${reason}`, async () => {
    const ready = findCondition(await host.client.get(classes, name), 'Ready')
    return ready?.reason === reason && ready
  })

test("a class takes the place of the manager's flags, and the spec that of the class", async () => {
  await createClass('team', {
    defaults: { isolation: { podSecurity: 'restricted', quota: { pods: 50 } }, placement: 'single' },
    rules: { ingressClasses: ['public'], volumes: ['nfs'] },
  })
  const plain = await start('plain', {})
  assert.deepEqual(plain.status!.isolation, { podSecurity: 'baseline', quota: { pods: '7' } })
  assert.deepEqual([plain.status!.rules, plain.status!.class], [OPTIONS.rules, undefined])

  const member = await start('member', { className: 'team', isolation: { quota: { pods: 5 } }, rules: { volumes: [] } })
  assert.deepEqual(member.status!.isolation, { podSecurity: 'restricted', quota: { pods: '5' } })
  assert.deepEqual(member.status!.rules, { ingressClasses: ['public'], schedulers: ['batch'] })
  assert.deepEqual([member.spec.placement, member.status!.class!.name], ['single', 'team'])
  const pod = { metadata: { name: 'a' }, spec: { containers: [{ name: 'a', image: 'a' }] } }
  await assert.rejects((await connect('member')).create(resources.pods, pod, { namespace: 'default' }), /restricted/)
  await (await connect('plain')).create(resources.pods, pod, { namespace: 'default', dryRun: true })

  assert.match(
    findCondition(member, 'ClassApplied').message,
    /the spec overrides it: isolation\.quota, rules\.volumes$/,
  )

  await edit('member', { className: null })
  await eventually('the class is gone', async () => (await host.get('member')).status!.class === undefined)
  assert.equal((await host.get('member')).status!.isolation!.podSecurity, 'baseline')
})

test('a class change applies to running clusters, and neither it nor a restart takes their pods down', async () => {
  await label({ tier: 'teams' })
  await createClass('live', {
    namespaceSelector: { matchLabels: { tier: 'teams' } },
    defaults: { isolation: { quota: { pods: 5 } } },
  })
  await start('live', { className: 'live' })
  await deploy(await connect('live'))
  const before = await host.listSyncedObjects()

  const defaults = { isolation: { quota: { pods: 1 } }, placement: 'single', engine: 'dedicated', paused: true }
  await editClass('live', { defaults, rules: { ingressClasses: ['public'] } })
  const { spec, status } = await applied('live', 'Applied', 2)
  assert.deepEqual([status!.isolation!.quota, status!.rules!.ingressClasses], [{ pods: '1' }, ['public']])
  assert.deepEqual([spec.placement, spec.engine, spec.paused], ['namespaces', 'packed', undefined])
  const pod = { metadata: { name: 'a' }, spec: { containers: [{ name: 'a', image: 'a' }] } }
  await assert.rejects((await connect('live')).create(resources.pods, pod, { namespace: 'default' }), /exceeded quota/)

  await label({ tier: null })
  await applied('live', 'NamespaceNotSelected', 2)
  await label({ tier: 'teams' })
  await applied('live', 'Applied', 2)

  await editClass('live', { defaults: { authenticationFrom: { secretKeyRef: { name: 'missing', key: 'a' } } } })
  assert.match(
    findCondition(await applied('live', 'Conflict', 2), 'ClassApplied').message,
    /Secret "missing" not found/,
  )

  await editClass('live', { defaults: { authenticationFrom: null, isolation: { quota: { pots: 1 } } } })
  assert.match((await classIs('live', 'Invalid')).message, /^spec\.defaults\.isolation\.quota\[pots\]/)
  await applied('live', 'ClassInvalid', 2)
  await manager[Symbol.asyncDispose]()
  manager = await host.manager('data', OPTIONS)
  await running(await eventually('the control plane runs', () => connect('live')), 2)
  await manager.manager.settled(at.namespace, 'live')
  const kept = await host.get('live')
  assert.deepEqual([kept.status!.phase, kept.status!.isolation!.quota], ['Running', { pods: '1' }])
  assert.deepEqual(await host.listSyncedObjects(), before)
})

test('a virtual cluster waits, with the reason, until its class exists, is valid and selects the namespace', async () => {
  await host.create('early', { spec: { className: 'late' } })
  await failsWith('early', /^spec\.className: there is no VirtualClusterClass "late"/)
  await createClass('late', { namespaceSelector: { matchLabels: { late: 'yes' } }, rules: { exclusiveHosts: true } })
  await failsWith('early', /not allowed in namespace "tenantry".*late=yes/)
  await label({ late: 'yes' })
  await failsWith('early', /the class "late" is invalid: spec\.rules\.exclusiveHosts/)
  await editClass('late', { rules: null, defaults: { nodeView: 'all' } })
  assert.equal((await host.phase('early', 'Running')).spec.nodeView, 'all')
})

test('an invalid spec does not keep a cluster serving under an outdated class', async () => {
  await createClass('tightened', { defaults: { isolation: { podSecurity: 'privileged' } } })
  await start('dodger', { className: 'tightened' })
  await deploy(await connect('dodger'))
  const before = await host.listSyncedObjects()
  await edit('dodger', { className: 'missing' })
  await host.phase('dodger', 'Failed')
  assert.equal(await isServing('dodger'), true)

  await editClass('tightened', { defaults: { isolation: { podSecurity: 'baseline' } } })
  await failsWith('dodger', /API server is stopped .* the class "tightened" has changed/)
  assert.equal(await isServing('dodger'), false)
  await edit('dodger', { className: 'tightened' })
  assert.equal((await applied('dodger', 'Applied', 2)).status!.isolation!.podSecurity, 'baseline')
  await running(await connect('dodger'), 2)
  assert.deepEqual(await host.listSyncedObjects(), before)
})

test('a cluster that is created paused before its class gets the fields that are fixed at creation', async () => {
  await host.create('resting', { spec: { className: 'awaited', paused: true } })
  await failsWith('resting', /there is no VirtualClusterClass "awaited"/)
  await createClass('awaited', { defaults: { placement: 'single' } })
  assert.equal((await host.phase('resting', 'Paused')).spec.placement, 'single')
})

test('a class supplies the service range and the DNS settings, and an invalid range is reported on the class', async () => {
  const defaults = {
    serviceCIDR: '10.200.0.0/33',
    isolation: { services: 'node' },
    dns: { clusterDomain: 'team.internal' },
  }
  await createClass('network', { defaults })
  assert.match((await classIs('network', 'Invalid')).message, /^spec\.defaults\.serviceCIDR is/)
  await editClass('network', { defaults: { serviceCIDR: '10.200.0.0/16' } })
  await classIs('network', 'Valid')
  const { status } = await start('network', { className: 'network', dns: { forwarders: [] } })
  const web = { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
  const { spec } = await (await connect('network')).create(resources.services, web, { namespace: 'default' })
  assert.match(spec.clusterIP, /^10\.200\./)
  assert.equal(status!.dns!.clusterDomain, 'team.internal')
})

test('a class in use is deleted only after its last virtual cluster', async () => {
  await createClass('used', {})
  await start('user', { className: 'used' })
  await eventually(
    'the class counts it',
    async () => (await host.client.get(classes, 'used')).status?.virtualClusters === 1,
  )
  await host.client.delete(classes, 'used')
  assert.match((await classIs('used', 'InUse')).message, /used by tenantry\/user;/)
  await host.create('newcomer', { spec: { className: 'used' } })
  assert.match(findCondition(await host.phase('newcomer', 'Failed'), 'Ready').message, /is being deleted/)
  assert.equal((await host.get('user')).status!.phase, 'Running')
  await host.client.delete(clusters, 'user', at)
  await eventually('the class is gone', async () =>
    (await host.client.list(classes)).items.every(({ metadata }) => metadata.name !== 'used'),
  )
})

test('the default class goes to new virtual clusters only, and stays when a client replaces the object', async () => {
  await start('older', {})
  const metadata = { annotations: { 'tenantry.dev/is-default-class': 'true' } }
  await createClass('standard', { defaults: { storeLimit: '100Mi' } }, metadata)
  await createClass('unselected', { namespaceSelector: { matchLabels: { other: 'yes' } } }, metadata)
  await classIs('unselected', 'Valid')
  const newer = await start('newer', {})
  assert.deepEqual([newer.spec.className, newer.status!.store!.limit], ['standard', '100Mi'])
  assert.equal((await start('classless', { className: '' })).status!.store!.limit, '256Mi')

  const {
    metadata: { generation },
  } = await edit('older', { weight: 2 })
  await eventually('it is reconciled', async () => (await host.get('older')).status!.observedGeneration === generation)
  assert.equal((await host.get('older')).spec.className, undefined)
  await edit('newer', { className: null })
  await eventually('the class is back', async () => (await host.get('newer')).spec.className === 'standard')

  // An earlier manager writes a phase beside the default status, and assigns no class.
  await manager[Symbol.asyncDispose]()
  await host.create('missed')
  const body = { status: { phase: 'Pending', observedGeneration: 1 } }
  await host.client.patch(clusters, 'missed', { type: 'merge', body }, { ...at, subresource: 'status' })
  manager = await host.manager('data', OPTIONS)
  const missed = await host.phase('missed', 'Running')
  assert.deepEqual([missed.spec.className, missed.status.classPending], ['standard', undefined])
})

test('a namespace-scoped manager reports that it cannot use classes', async () => {
  await using other = await ManagedHost.start()
  await using _ = await other.manager('data', {
    host: new MultiNamespaceClient(other.client, [at.namespace]),
    namespace: at.namespace,
  })
  await other.create('a', { spec: { className: 'team', placement: 'single' } })
  assert.match(
    findCondition(await other.phase('a', 'Failed'), 'Ready').message,
    /^spec\.className: classes are cluster-scoped/,
  )
})
