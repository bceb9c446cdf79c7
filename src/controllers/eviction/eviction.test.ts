import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JumpingClock } from '../../client/clock-fixture.ts'
import { resources } from '../../client/resources.ts'
import { findCondition } from '../conditions.ts'
import { FACTS, loopCluster } from '../fixture.ts'
import type { Node, Pod, Taint, Toleration } from '../objects.ts'
import { isReady } from '../pods.ts'
import { hostControllers } from '../controller-sets.ts'
import { noExecuteTaints, toleratedFor } from './toleration.ts'

const taint = (key: string, effect = 'NoExecute'): Taint => ({ key, value: 'yes', effect })
const toleration = (key: string, tolerationSeconds?: number): Toleration => ({
  key,
  operator: 'Exists',
  effect: 'NoExecute',
  ...(tolerationSeconds === undefined ? {} : { tolerationSeconds }),
})

const cases: readonly [what: string, tolerations: Toleration[] | undefined, taints: Taint[], ms: number][] = [
  ['no taint', undefined, [], Infinity],
  ['no toleration', undefined, [taint('a')], 0],
  ['another toleration', [toleration('b')], [taint('a')], 0],
  ['for ever', [toleration('a')], [taint('a')], Infinity],
  ['for a time', [toleration('a', 5)], [taint('a')], 5000],
  ['the shortest', [toleration('a', 5), toleration('b', 3)], [taint('a'), taint('b')], 3000],
  ['one is not tolerated', [toleration('a', 5)], [taint('a'), taint('b')], 0],
  ['only what is used', [toleration('a', 5), toleration('b', 3)], [taint('a')], 5000],
  ['the first that fits', [toleration('a'), toleration('a', 3)], [taint('a')], Infinity],
  ['less than nothing', [toleration('a', -5)], [taint('a')], 0],
]

for (const [what, tolerations, taints, ms] of cases) {
  test(`toleration: ${what}`, () => assert.equal(toleratedFor(tolerations, taints), ms))
}

test('only NoExecute taints evict pods', () => {
  const node = (taints: Taint[]): Node => ({ metadata: { name: 'n' }, spec: { taints } })
  assert.deepEqual(noExecuteTaints(node([taint('a', 'NoSchedule'), taint('b')])), [taint('b')])
  assert.equal(noExecuteTaints(node([])), noExecuteTaints(undefined))
})

test('pods are evicted from a tainted node when their toleration expires; tolerating and exempt pods stay', async () => {
  const clock = new JumpingClock(Date.now())
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 1 }), clock)
  const find = async (name: string) => (await cluster.find(resources.pods, 'default', name)) as Pod | undefined
  const going = async (name: string): Promise<Pod | undefined> => {
    const found = await find(name)
    return found?.metadata.deletionTimestamp === undefined ? undefined : found
  }
  const pods = {
    now: undefined,
    soon: [toleration('a', 1000)],
    later: [toleration('a', 5000)],
    never: [toleration('a')],
  }
  for (const [name, tolerations] of Object.entries(pods)) {
    const annotations = { 'simulated.tenantry.dev/termination-seconds': '20' }
    const containers = [{ name: 'main', image: 'nginx' }]
    const spec = { containers, ...(tolerations === undefined ? {} : { tolerations }) }
    await cluster.create(resources.pods, { metadata: { name, annotations }, spec })
    await cluster.until(name, async () => {
      const found = await find(name)
      return found !== undefined && isReady(found)
    })
  }
  const setTaints = (taints: Taint[]): Promise<unknown> =>
    cluster.client.patch(resources.nodes, 'node-1', { type: 'merge', body: { spec: { taints } } })

  await setTaints([taint('a')])
  const first = await cluster.until('the pod without a toleration to be evicted', () => going('now'))
  const condition = findCondition(first.status?.conditions, 'DisruptionTarget')
  assert.equal(condition?.reason, 'DeletionByTaintManager')
  // The controller has seen the other pods too, which starts their toleration time.
  await cluster.engine.settled('test')
  assert.equal(await going('soon'), undefined)
  clock.jump(1_000_000)
  await cluster.until('the pod with a limited toleration to be evicted', () => going('soon'))
  assert.equal(await going('later'), undefined)
  await setTaints([])
  await cluster.until('the event', async () => {
    const { items } = await cluster.client.list(resources.events, { namespace: 'default' })
    return items.some(({ message }) => message === 'Cancelling deletion of Pod default/later')
  })
  clock.jump(10_000_000)
  await cluster.engine.settled('test')
  assert.equal(await going('later'), undefined)
  assert.equal(await going('never'), undefined)
  assert.deepEqual(cluster.loggedErrors, [])
})
