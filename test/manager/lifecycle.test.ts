/** The states of a virtual cluster hold through invalid edits, stuck pods and lost data. */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { resources } from '../../src/client/resources.ts'
import { ClusterRuntime } from '../../src/manager/runtime/cluster-runtime.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running, web } from '../support/managers.ts'
import { readCondition, stopSyncByQuarantine, waitForReason } from '../support/quarantine.ts'
import { readConnection, send } from '../support/sleep.ts'
import { Tenantry } from '../support/tenantry.ts'
import { waitUntilForked } from '../../src/operations/fork.ts'
import { createTicket } from '../../src/operations/backup/client.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const sleep = { afterIdle: '10m' }
const cli = new Tenantry()
const clock = new JumpingClock(Date.now())
let host
let manager

async function restart(directory = 'data', meanwhile) {
  await manager?.[Symbol.asyncDispose]()
  await meanwhile?.()
  manager = await host.manager(directory, { clock, leaseSeconds: 2_000_000 })
}
const run = (line) => cli.run(`${line} --kubeconfig ${host.path('host')}`)
const patch = (name, body) => host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, at)
const connect = (name) =>
  eventually(`${name} is served`, async () => manager.manager.controlPlane((await host.get(name)).metadata.uid)?.admin)
async function getPhase(name) {
  await manager.manager.settled(at.namespace, name)
  return (await host.get(name)).status.phase
}
const fallAsleep = (name) =>
  eventually(`${name} sleeps`, async () => (await getPhase(name)) === 'Sleeping' || (clock.jump(610_000), false))
async function create(name, spec = {}) {
  await host.create(name, { spec })
  await host.phase(name, 'Running')
  return readConnection(host, name)
}

before(async () => {
  host = await ManagedHost.start()
  writeFileSync(host.path('host'), host.kubeconfig)
  await restart()
})
after(async () => {
  await manager?.[Symbol.asyncDispose]()
  await host?.[Symbol.asyncDispose]()
  cli[Symbol.dispose]()
})

// The forks come before the clock jumps, because the permission for a fork expires.
test('the backup of a fork that has never started needs the permission to read Secrets', async () => {
  await create('source')
  await host.create('unstarted', { spec: { paused: true, from: { name: 'source' } } })
  await host.phase('unstarted', 'Paused')
  const { annotations, token } = createTicket('backup')
  await patch('unstarted', { metadata: { annotations } })
  const { port } = await eventually('the manager listens', async () =>
    JSON.parse((await host.get('unstarted')).metadata.annotations['tenantry.dev/transfer-door']),
  )
  assert.equal((await fetch(`http://127.0.0.1:${port}`, { headers: { authorization: `Bearer ${token}` } })).status, 403)
  const { code, stderr } = await run(`backup unstarted -o ${host.path('unstarted.backup')}`)
  assert.equal(code, 0, stderr)
})

test('a paused fork with an invalid spec is rejected like a running one', async () => {
  const { code, stderr } = await run(
    'fork source invalid --paused --set sleep.schedule=@daily --set sleep.timeZone=Europe/Berln',
  )
  assert.equal(code, 1)
  assert.match(stderr, /spec\.sleep\.timeZone[^]*Nothing was changed/)
  const spec = { from: { name: 'source' }, paused: true, sleep: { schedule: '@daily', timeZone: 'Europe/Berln' } }
  const user = { client: host.client, again: String, notify() {} }
  await assert.rejects(waitUntilForked(user, await host.create('invalid', { spec }), 60), {
    message: /spec\.sleep\.timeZone/,
    hint: 'The fork was deleted.',
  })
})

test('a quarantined cluster is not forked, and its resume says that no pod starts', async () => {
  await create('guilty')
  await patch('guilty', { spec: { paused: true } })
  await host.phase('guilty', 'Paused')
  await stopSyncByQuarantine(host, 'guilty')
  await host.create('copy', { spec: { from: { name: 'guilty' } } })
  await waitForReason(host, 'copy', 'WaitingForSource', 'Ready')
  assert.match((await run('resume guilty')).stderr, /is running\n.*quarantined, so its pods do not start/)
  assert.match((await readCondition(host, 'guilty', 'Ready')).message, /no pod starts/)
})

test('the last valid spec stays in force across a restart and a sleep, and a revocation still applies', async () => {
  const admin = await create('typo', { sleep, isolation: { quota: { pods: 2 } } })
  const rules = { patches: [{ kind: 'Pod', path: 'metadata.labels["a"]', expression: '1 +' }] }
  await patch('typo', { spec: { rules, sleep: null, isolation: { quota: { pods: 9 } }, credentialsVersion: '2' } })
  await waitForReason(host, 'typo', 'PreviousInForce', 'SpecValid')
  assert.equal((await send(admin, MAPS)).code, 401)
  const rotated = await readConnection(host, 'typo')
  await restart()
  assert.equal((await send(rotated, MAPS)).code, 200)
  assert.equal((await run('connect typo --print')).code, 0)
  assert.match((await run(`backup typo -o ${host.path('typo.backup')}`)).stderr, /values in force .*spec\.rules/)
  assert.equal((await run(`restore ${host.path('typo.backup')} --as corrected`)).code, 0)
  assert.match((await run('status typo')).stdout, /^Unapplied: .*spec\.rules/m)
  await fallAsleep('typo')
  assert.match((await readCondition(host, 'typo', 'SpecValid')).message, /^spec\.rules\.patches/)
  assert.equal((await send(rotated, MAPS)).code, 200)
  assert.deepEqual((await host.phase('typo', 'Failed')).status.isolation.quota, { pods: '2' })
  await patch('typo', { spec: { rules: null } })
  assert.deepEqual((await host.phase('typo', 'Running')).status.isolation.quota, { pods: '9' })
  assert.equal(await readCondition(host, 'typo', 'SpecValid'), undefined)
})

test('a missing authenticationFrom wakes no cluster, and admits no anonymous request', async () => {
  const head = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' }
  const data = { file: JSON.stringify({ ...head, anonymous: { enabled: false } }) }
  const add = () => host.client.create(resources.configmaps, { metadata: { name: 'auth' }, data }, at)
  await add()
  const { server, ca } = await create('oidc', {
    sleep,
    authenticationFrom: { configMapKeyRef: { name: 'auth', key: 'file' } },
  })
  await host.client.delete(resources.configmaps, 'auth', at)
  await waitForReason(host, 'oidc', 'PreviousInForce', 'SpecValid')
  assert.equal((await send({ server, ca }, '/version')).code, 401)
  await fallAsleep('oidc')
  await add()
  await waitForReason(host, 'oidc', undefined, 'SpecValid')
  assert.equal(await getPhase('oidc'), 'Sleeping')
})

test('pods that do not terminate block neither a sleep, a backup nor a wake, and none is lost', async () => {
  const admin = await create('stuck', { sleep, backup: { schedule: '0 * * * *', storage: { type: 'volume' } } })
  const where = { namespace: 'default' }
  const first = await connect('stuck')
  await deploy(first)
  const bare = await first.create(resources.pods, { metadata: { name: 'bare' }, spec: web.spec.template.spec }, where)
  await running(first, 3)
  const { items } = await host.client.list(resources.pods)
  const setFinalizers = async (finalizers) => {
    const change = { type: 'merge', body: { metadata: { finalizers } } }
    for (const {
      metadata: { name, namespace },
    } of items)
      await host.client.patch(resources.pods, name, change, { namespace })
  }
  await setFinalizers(['example.com/hold'])
  await fallAsleep('stuck')
  assert.match((await readCondition(host, 'stuck', 'Ready')).message, /asleep.*still terminating/)
  assert.equal((await host.get('stuck')).status.lifecycle.hasTerminatingPods, true)
  const asleepAt = clock.now()
  clock.jump(3_600_000)
  await eventually(
    'a backup is taken',
    async () => Date.parse((await host.get('stuck')).status.backup.lastSuccessTime) > asleepAt,
  )

  assert.equal((await send(admin, MAPS)).code, 200)
  const tenant = await connect('stuck')
  const listPhases = async () => (await tenant.list(resources.pods, where)).items.map(({ status }) => status.phase)
  await eventually('the Deployment runs', async () => (await listPhases()).join() === 'Pending,Running,Running')
  await setFinalizers([])
  assert.equal((await running(tenant, 3))[0].metadata.uid, bare.metadata.uid)
})

test('lost data shows in every state, and neither an earlier discard nor its return changes the state', async () => {
  await create('armed')
  await create('paused')
  await create('asleep', { sleep })
  await patch('paused', { spec: { paused: true } })
  await host.phase('paused', 'Paused')
  await fallAsleep('asleep')
  const arm = () => patch('armed', { metadata: { annotations: { 'tenantry.dev/lost-state': 'discard' } } })
  const isDisarmed = async () => !('tenantry.dev/lost-state' in (await host.get('armed')).metadata.annotations)
  await arm()
  await eventually('the annotation is removed', isDisarmed)
  await restart('empty', arm)
  for (const name of ['armed', 'paused', 'asleep']) {
    await waitForReason(host, name, 'StateLost', 'Ready')
    assert.equal((await readCondition(host, name, 'Synced')).status, 'False')
  }
  assert.ok(await isDisarmed())
  await restart()
  assert.deepEqual(await Promise.all(['armed', 'paused', 'asleep'].map(getPhase)), ['Running', 'Paused', 'Sleeping'])
})

test('an older copy of the store is outdated for a cluster that was paused, asleep or backed up since', async () => {
  const specs = {
    held: { paused: true },
    idle: { sleep },
    saved: { backup: { schedule: '0 * * * *', storage: { type: 'volume' } } },
  }
  for (const name in specs) await create(name)
  await restart('data', () => cpSync(host.path('data'), host.path('older'), { recursive: true }))
  for (const [name, spec] of Object.entries(specs)) {
    await (
      await connect(name)
    ).create(resources.configmaps, { metadata: { name: 'precious' } }, { namespace: 'default' })
    await patch(name, { spec })
  }
  await host.phase('held', 'Paused')
  await waitForReason(host, 'saved', 'Succeeded', 'BackedUp')
  await fallAsleep('idle')
  await restart('older')
  for (const name in specs) await waitForReason(host, name, 'StateOutdated', 'Ready')
})

test('a paused cluster follows its class, so that a new deletionProtection rejects its deletion', async () => {
  const classes = resources.virtualclusterclasses
  await host.client.create(classes, { metadata: { name: 'guarded' }, spec: {} })
  await create('resting', { className: 'guarded' })
  await patch('resting', { spec: { paused: true } })
  await host.phase('resting', 'Paused')
  await host.client.patch(classes, 'guarded', {
    type: 'merge',
    body: { spec: { defaults: { deletionProtection: true } } },
  })
  await eventually('the class is in force', async () => (await host.get('resting')).status.class.generation === 2)
  await assert.rejects(host.client.delete(resources.virtualclusters, 'resting', at), /has deletionProtection/)
})

test('a spec with very many validation errors fails with a short message, and the last valid spec stays', async () => {
  const audit = { policy: { rules: Array.from({ length: 100_000 }, () => ({})) } }
  await create('verbose')
  await patch('verbose', { spec: { audit } })
  await waitForReason(host, 'verbose', 'PreviousInForce', 'SpecValid')
  const { message } = await readCondition(host, 'verbose', 'SpecValid')
  assert.match(message, /^spec\.audit\.policy: \[rules\[0\]\.level.* characters omitted.*spec stays in force$/)
  await host.create('verbose-new', { spec: { audit } })
  await waitForReason(host, 'verbose-new', 'Invalid', 'Ready')
  await patch('verbose', { spec: { paused: true } })
  await host.phase('verbose', 'Paused')
  const rows = (await run('list')).stdout.split('\n').filter((row) => row.startsWith('verbose'))
  assert.equal(rows.length, 2)
  for (const row of rows) assert.match(row, /^.{0,300}spec\.audit\.policy.{0,1000} see "tenantry status"$/)
  writeFileSync(
    host.path('verbose.json'),
    JSON.stringify({ audit: { policy: { rules: [{ level: 'x'.repeat(100_000) }] } } }),
  )
  const { stderr } = await run(`create predicted -f ${host.path('verbose.json')} --dry-run=server`)
  assert.match(stderr, /would fail: spec\.audit\.policy.{0,8000} characters omitted/)
})

test('an unknown field of an audit policy is reported as an event that names the spec or the class', async () => {
  const audit = { policy: { rules: [{ level: 'None', usres: ['a'] }, { level: 'Metadata' }] } }
  await host.client.create(resources.virtualclusterclasses, {
    metadata: { name: 'misspelt' },
    spec: { defaults: { audit } },
  })
  for (const [name, spec, message] of [
    ['misspelt', { audit }, /^spec\.audit\.policy has unknown fields.* rules\[0\]\.usres$/],
    ['inheriting', { className: 'misspelt' }, /^spec\.defaults\.audit\.policy of the virtual cluster's class has/],
  ] as const) {
    await create(name, spec)
    const fieldSelector = `involvedObject.name=${name},reason=AuditFieldsIgnored`
    const event = await eventually(
      'it has the event',
      async () => (await host.client.list(resources.events, { ...at, fieldSelector })).items[0],
    )
    assert.match(event.message, message)
  }
})

/** Returns the function that allows them again. */
async function denyStatusUpdates(prefix) {
  const metadata = { name: prefix }
  const resourceRules = [
    { apiGroups: ['tenantry.dev'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['virtualclusters/status'] },
  ]
  const validations = [
    { expression: `!object.metadata.name.startsWith('${prefix}')`, message: `no status for ${prefix}` },
  ]
  await host.client.create(resources.validatingadmissionpolicies, {
    metadata,
    spec: { matchConstraints: { resourceRules }, validations },
  })
  await host.client.create(resources.validatingadmissionpolicybindings, {
    metadata,
    spec: { policyName: prefix, validationActions: ['Deny'] },
  })
  return () => host.client.delete(resources.validatingadmissionpolicybindings, prefix)
}

test('a wake that the status does not have yet outlasts the manager, and another cluster stays asleep', async () => {
  await restart()
  const admin = await create('woken', { sleep })
  await create('unwoken', { sleep })
  for (const name of ['woken', 'unwoken']) await fallAsleep(name)
  const allow = await denyStatusUpdates('woken')
  assert.equal((await send(admin, MAPS)).code, 200)
  await deploy(await connect('woken'))
  await eventually('the status command warns', async () =>
    /warning: .*no status for woken/.test((await run('status woken')).stderr),
  )
  await restart('data', async () => {
    assert.equal((await host.get('woken')).status.phase, 'Sleeping')
    await allow()
  })
  assert.deepEqual([await getPhase('woken'), await getPhase('unwoken')], ['Running', 'Sleeping'])
  await running(await connect('woken'), 2)
})

test('a write during the drain outlasts the manager, and the drain of another cluster ends in a sleep', async (t) => {
  const names = ['drained-used', 'drained-unused']
  const admin = await create(names[0], { sleep })
  await create(names[1], { sleep })
  const { stop } = ClusterRuntime.prototype
  let denial
  const stopped = new Set()
  const { mock } = t.mock.method(ClusterRuntime.prototype, 'stop', async function () {
    const name = names.find((one) => this.key.endsWith(`/${one}`) && !stopped.has(one))
    if (name !== undefined) await (denial ??= denyDrainedStatus())
    if (name === names[0]) assert.equal((await send(admin, MAPS, { metadata: { name: 'late' } })).code, 201)
    await stop.call(this)
    if (name !== undefined) stopped.add(name)
  })
  async function denyDrainedStatus() {
    for (const name of names) await host.phase(name, 'Pausing')
    return denyStatusUpdates('drained')
  }
  for (const name of names) await getPhase(name)
  clock.jump(610_000)
  await eventually('both control planes have stopped', () => stopped.size === 2)
  mock.restore()
  await restart('data', async () => {
    for (const name of names) assert.equal((await host.get(name)).status.lifecycle.stop.next, 'Asleep')
    const allow = await denial
    await allow()
  })
  assert.deepEqual([await getPhase(names[0]), await getPhase(names[1])], ['Running', 'Sleeping'])
})

test('a status that the host rejects is reported as an event', async () => {
  await create('mute')
  await create('mute-deleted')
  const allow = await denyStatusUpdates('mute')
  await patch('mute', { spec: { storeLimit: '100Mi' } })
  await host.client.delete(resources.virtualclusters, 'mute-deleted', at)
  for (const name of ['mute', 'mute-deleted'])
    await eventually(`${name} has an event`, async () => {
      const { items } = await host.client.list(resources.events, at)
      const event = items.find(({ involvedObject, reason }) => involvedObject.name === name && reason === 'Failed')
      assert.equal(event.action, 'UpdateStatus')
      assert.match(event.message, /^the status is outdated, because the host rejects it: .*no status for mute/)
      return true
    })
  await eventually('the status command warns', async () =>
    /warning: .*no status for mute/.test((await run('status mute')).stderr),
  )
  for (const line of ['pause mute', 'delete mute-deleted'])
    await eventually(`"${line}" names the rejection`, async () => {
      assert.match((await run(`${line} --timeout 2`)).stderr, /timed out .*the host rejects it: .*no status for mute/)
      return true
    })
  await allow()
  await eventually('the status is current', async () => (await host.get('mute')).status.observedGeneration === 3)
  assert.doesNotMatch((await run('status mute')).stderr, /warning/)
})

test('a pause does not clear StateOutdated, although it deletes the host pods that show the newer revision', async () => {
  await restart()
  await create('witness')
  const admin = await connect('witness')
  await deploy(admin)
  await running(admin, 2)
  // Only the pod is newer than the copy.
  cpSync(host.path('data'), host.path('podless'), { recursive: true })
  await admin.create(
    resources.pods,
    { metadata: { name: 'new' }, spec: web.spec.template.spec },
    { namespace: 'default' },
  )
  await running(admin, 3)
  await restart('podless')
  await waitForReason(host, 'witness', 'StateOutdated', 'Ready')
  const { message } = await readCondition(host, 'witness', 'Ready')
  await patch('witness', { spec: { paused: true } })
  await eventually('the pods have ended', async () => (await host.get('witness')).status.lifecycle?.stop?.drained)
  await patch('witness', { spec: { paused: false } })
  await restart('podless')
  assert.equal(await getPhase('witness'), 'Waiting')
  assert.equal((await readCondition(host, 'witness', 'Ready')).message, message)
  await patch('witness', { metadata: { annotations: { 'tenantry.dev/lost-state': 'discard' } } })
  await host.phase('witness', 'Running')
  await restart('podless')
  assert.equal(await getPhase('witness'), 'Running')
})
