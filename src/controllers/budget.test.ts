import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTick } from 'node:timers/promises'
import { JumpingClock } from '../client/clock-fixture.ts'
import { resources } from '../client/resources.ts'
import { chargeWork, getCurrentBudget, MAX_WORK_STEPS } from '../machinery/work-budget.ts'
import { enqueueFound } from './affected.ts'
import { slowStart } from './batches.ts'
import { ClusterBudget, DeferredError, MAX_HELD_BYTES } from './budget.ts'
import { clusterRoleAggregationController } from './cluster-role-aggregation.ts'
import type { Controller, ControllerContext, ControllerFactory } from './contract.ts'
import { loopCluster, type LoopCluster } from './fixture.ts'
import { workloads } from './resources.ts'
import { scheduler } from './scheduler/controller.ts'
import { statefulSetController } from './statefulset/controller.ts'

const COST = { cause: 'counting', fix: 'count less' }
const times = <T>(count: number, build: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => build(i))
const containers = [{ name: 'main', image: 'nginx' }]

const waitForWarning = (cluster: LoopCluster) =>
  cluster.until('the event', async () =>
    (await cluster.client.list(resources.events)).items.find((event) => event['reason'] === 'WorkBudgetExceeded'),
  )

/** Reconciles the ConfigMaps of the namespace `default`. */
function ofConfigMaps(reconcile: (name: string, context: ControllerContext) => Promise<void>): ControllerFactory {
  return (context): Controller => ({
    name: 'test',
    findSubject: (key) => ({ resource: resources.configmaps, key: `default/${key}` }),
    start() {
      const maps = context.client.informer(resources.configmaps, { namespace: 'default' })
      maps.onEvent(({ object }) => context.enqueue(object.metadata.name!))
    },
    reconcile: (key) => reconcile(key, context),
  })
}

test('the engine warns of an object past its budget, writes nothing for it, holds it, and serves others', async () => {
  const clock = new JumpingClock(Date.now())
  let attempts = 0
  const controller = ofConfigMaps(async (name, { client }) => {
    try {
      if (name === 'large' && ++attempts < 3) chargeWork(MAX_WORK_STEPS + 1, COST)
    } catch {
      // A controller that mistakes the error for another one must not act on that.
    }
    await client.create(resources.secrets, { metadata: { name } }, { namespace: 'default' })
  })
  // The time stands still between the jumps, so that no hold ends by itself.
  let steadyMs = 0
  clock.steady = () => steadyMs
  const jump = (ms: number): void => {
    steadyMs += ms
    clock.jump(ms)
  }
  await using cluster = await loopCluster([controller], clock)
  const change = (value: string) =>
    cluster.client.patch(
      resources.configmaps,
      'large',
      { type: 'merge', body: { data: { value } } },
      { namespace: 'default' },
    )
  await cluster.create(resources.configmaps, { metadata: { name: 'large' } })
  const event = await waitForWarning(cluster)
  assert.deepEqual(
    [event['type'], event['involvedObject'].kind, event['involvedObject'].name],
    ['Warning', 'ConfigMap', 'large'],
  )
  assert.match(event['message'], /exceeds the limit of 20000000 steps while counting; count less$/)
  assert.deepEqual(cluster.overBudget, ['test'])

  await change('a')
  await cluster.create(resources.configmaps, { metadata: { name: 'small' } })
  await cluster.until('the other object', () => cluster.find(resources.secrets, 'default', 'small'))
  assert.equal(attempts, 1)
  assert.equal(await cluster.find(resources.secrets, 'default', 'large'), undefined)

  jump(1000)
  await cluster.until('the change after the hold', async () => (await waitForWarning(cluster))['count'] === 2)
  jump(62_000)
  await cluster.until('the retry without a change', () => cluster.find(resources.secrets, 'default', 'large'))
})

test('the engine measures a write before it is sent', async () => {
  const part = 'x'.repeat(1 << 20)
  const data = Object.fromEntries(times(10_000, (i) => [`k${i}`, part]))
  const controller = ofConfigMaps(async (name, { client }) => {
    await client.create(resources.secrets, { metadata: { name }, stringData: data }, { namespace: 'default' })
  })
  await using cluster = await loopCluster([controller])
  await cluster.create(resources.configmaps, { metadata: { name: 'a' } })
  assert.match((await waitForWarning(cluster))['message'], /8 MiB for one object while writing/)
})

test('ClusterBudget defers large reconciles that share an event-loop tick, but no small one', async () => {
  const budget = new ClusterBudget()
  const spend = (steps: number): Promise<unknown> =>
    budget.reconcile(async () => chargeWork(steps, COST)).catch((error: unknown) => error instanceof DeferredError)
  const half = MAX_WORK_STEPS / 2
  assert.deepEqual(await Promise.all([spend(half), spend(half), spend(1000)]), [undefined, true, undefined])
  await nextTick()
  assert.equal(await spend(half), undefined)
})

test('ClusterBudget defers large reconciles while others hold much memory', async () => {
  const budget = new ClusterBudget()
  const read = (bytes: number, until?: Promise<void>): Promise<void> =>
    budget.reconcile(async () => {
      getCurrentBudget()!.chargeInput(bytes, COST)
      await until
    })
  const { promise, resolve } = Promise.withResolvers<void>()
  const first = read(MAX_HELD_BYTES + 1, promise)
  await nextTick()
  await assert.rejects(read(2 << 20), DeferredError)
  await read(1000)
  resolve()
  await first
  await read(2 << 20)
})

test('enqueueFound enqueues the whole namespace once when handlers have searched too much', async () => {
  const seen: string[] = []
  let searches = 0
  let own: ControllerContext | undefined
  const clock = new JumpingClock(Date.now())
  clock.steady = () => 0
  const factory: ControllerFactory = (context) => {
    own = context
    return { name: 'test', start() {}, reconcile: async (key) => void seen.push(key) }
  }
  await using cluster = await loopCluster([factory], clock)
  for (const name of ['a', 'b']) await cluster.create(resources.secrets, { metadata: { name } })
  await cluster.create(resources.secrets, { metadata: { name: 'c' } }, 'kube-system')
  const find = (): [] => {
    searches++
    chargeWork(MAX_WORK_STEPS, COST)
    return []
  }
  for (let i = 0; i < 100; i++) enqueueFound(own!, cluster.client.informer(resources.secrets), 'default', find)
  await cluster.engine.settled('test')
  assert.equal(searches, 1)
  assert.deepEqual([...new Set(seen)], ['default/a', 'default/b'])
})

test('slowStart writes large objects one at a time, and stops before the budget is used', async () => {
  let [running, most] = [0, 0]
  const part = 'x'.repeat(1 << 20)
  await new ClusterBudget().reconcile(async () => {
    const { done, error } = await slowStart(500, async () => {
      getCurrentBudget()!.chargeOutput(part, COST, 2 << 20)
      most = Math.max(most, ++running)
      await nextTick()
      running--
    })
    assert.deepEqual([done, error, most], [16, undefined, 1])
  })
})

for (const start of [0, 2_000_000_000])
  test(`a parallel StatefulSet of ten million replicas from ordinal ${start} fills its quota`, async () => {
    await using cluster = await loopCluster([statefulSetController])
    const hard = { pods: '10' }
    const quota = await cluster.create(resources.resourcequotas, { metadata: { name: 'q' }, spec: { hard } })
    const status = { hard, used: { pods: '0' } }
    await cluster.client.update(resources.resourcequotas, { ...quota, status }, { subresource: 'status' })
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    const spec = {
      replicas: 10_000_000,
      podManagementPolicy: 'Parallel',
      ordinals: { start },
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    }
    await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
    await cluster.create(workloads.statefulsets, { metadata: { name: 'db' }, spec })
    const findSet = () => cluster.find(workloads.statefulsets, 'default', 'db')
    await cluster.until('ten pods', async () => (await findSet())!['status'].replicas === 10)
    assert.ok(await cluster.find(resources.persistentvolumeclaims, 'default', `data-db-${start}`))
    const claims = await cluster.client.list(resources.persistentvolumeclaims)
    assert.ok(claims.items.length <= 20, `${claims.items.length} claims`)
    assert.deepEqual(cluster.overBudget, [])
  })

test('role aggregation takes thousands of rules within its budget, each once', async () => {
  await using cluster = await loopCluster([clusterRoleAggregationController])
  await cluster.engine.settled('test')
  const rules = times(3000, (i) => ({ apiGroups: ['example.com'], resources: [`r${i % 2000}`], verbs: ['get'] }))
  await cluster.create(resources.clusterroles, { metadata: { name: 'part', labels: { part: 'yes' } }, rules })
  const clusterRoleSelectors = times(1000, () => ({ matchLabels: { part: 'yes' } }))
  await cluster.create(resources.clusterroles, { metadata: { name: 'all' }, aggregationRule: { clusterRoleSelectors } })
  const role = await cluster.until('the rules', async () => {
    const found = await cluster.find(resources.clusterroles, '', 'all')
    return found!['rules']?.length > 0 && found
  })
  assert.deepEqual(role['rules'], rules.slice(0, 2000))
})

test('the scheduler reports a pod past its budget, and schedules the next one', async () => {
  await using cluster = await loopCluster([scheduler()])
  const taints = times(5000, (i) => ({ key: `t${i}`, effect: 'PreferNoSchedule' }))
  for (const name of ['a', 'b']) {
    const allocatable = { pods: '10' }
    await cluster.create(resources.nodes, { metadata: { name }, spec: { taints }, status: { allocatable } })
  }
  await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
  const everything = [{ operator: 'Exists' }, ...times(2500, (i) => ({ key: `o${i}`, operator: 'Exists' }))]
  await cluster.create(resources.pods, { metadata: { name: 'large' }, spec: { containers, tolerations: everything } })
  const tolerations = everything.slice(0, 1)
  await cluster.create(resources.pods, { metadata: { name: 'small' }, spec: { containers, tolerations } })
  const event = await waitForWarning(cluster)
  assert.equal(event['involvedObject'].name, 'large')
  assert.match(event['message'], /while matching tolerations with taints; use fewer tolerations/)
  await cluster.until(
    'the next pod',
    async () => (await cluster.find(resources.pods, 'default', 'small'))!['spec'].nodeName,
  )
})

test('quota admission rejects a pod whose containers and the scopes of a quota exceed the budget', async () => {
  await using cluster = await loopCluster([])
  const hard = { pods: '10' }
  const matchExpressions = times(5000, () => ({ scopeName: 'BestEffort', operator: 'Exists' }))
  const spec = { hard, scopeSelector: { matchExpressions } }
  const quota = await cluster.create(resources.resourcequotas, { metadata: { name: 'q' }, spec })
  const status = { hard, used: { pods: '0' } }
  await cluster.client.update(resources.resourcequotas, { ...quota, status }, { subresource: 'status' })
  await cluster.create(resources.serviceaccounts, { metadata: { name: 'default' } })
  const create = (count: number) =>
    cluster.create(resources.pods, {
      metadata: { name: `p${count}` },
      spec: { containers: times(count, (i) => ({ name: `c${i}`, image: 'nginx' })) },
    })
  await assert.rejects(create(1000), { code: 403, message: /while matching the scopes of the quota/ })
  await create(1)
})
