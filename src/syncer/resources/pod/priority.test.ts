import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from './pod.ts'
import { hostPriority } from './priority.ts'
import type { HostPriorityClass } from '../../types.ts'
import { createSequence, readSeed } from '../../../../test/support/seed.ts'

const nonPreempting = (name: string, value: number): HostPriorityClass => ({ name, value, preempts: false })
const offered = [
  nonPreempting('silver', 1000),
  nonPreempting('gold', 5000),
  nonPreempting('batch', -100),
  nonPreempting('night', 0),
  nonPreempting('also-gold', 5000),
]

test('hostPriority picks the highest class that is not above the pod', () => {
  const className = (priority: number, priorityClassName = 'own') =>
    hostPriority({ priority, priorityClassName }, offered)?.name
  assert.deepEqual(
    [2_000_000_000, 5000, 4999, 1000, 999, 0, -1, -100, -101].map((priority) => className(priority)),
    ['also-gold', 'also-gold', 'silver', 'silver', undefined, undefined, 'batch', 'batch', undefined],
  )
  assert.equal(className(5000, 'gold'), 'gold')
  assert.equal(className(0, 'night'), 'night')
})

const SEED = readSeed(5)

test(`hostPriority preserves the order of random priorities (seed ${SEED})`, () => {
  const next = createSequence(SEED)
  for (let round = 0; round < 2000; round++) {
    const classes = Array.from({ length: next(5) }, (_, i) => nonPreempting(`c${i}`, next(40) - 20))
    const [low, high] = [next(50) - 25, next(50) - 25].toSorted((a, b) => a - b)
    const value = (priority: number) => hostPriority({ priority }, classes)?.value ?? 0
    // A pod below all classes gets no class, which means priority 0.
    if (classes.some((one) => one.value <= low!) || low! >= 0)
      assert.ok(value(low!) <= value(high!), `${low} ${high} ${JSON.stringify(classes)}`)
  }
})

test('hostPriority picks a non-preempting class for preemptionPolicy Never', () => {
  const classes = [{ ...nonPreempting('loud', 50), preempts: true }, nonPreempting('calm', 10)]
  assert.equal(hostPriority({ priority: 60 }, classes)?.name, 'loud')
  assert.equal(hostPriority({ priority: 60, preemptionPolicy: 'Never' }, classes)?.name, 'calm')
})

test('toHost sets the host priority class, or warns that none fits', () => {
  const pod = tenantPod({ priorityClassName: 'urgent', priority: 7000, preemptionPolicy: 'PreemptLowerPriority' })
  const translation = pods.toHost(pod, tenantView({ priorities: offered })) as {
    object: KubeObject
    warnings: string[]
  }
  const { priorityClassName, priority, preemptionPolicy } = translation.object['spec']
  assert.deepEqual([priorityClassName, priority, preemptionPolicy], ['also-gold', undefined, undefined])
  assert.deepEqual(translation.warnings, [])
  const left = pods.toHost(pod, tenantView()) as { object: KubeObject; warnings: string[] }
  assert.equal(left.object['spec'].priorityClassName, undefined)
  assert.deepEqual(left.warnings, [
    'spec.priorityClassName urgent has no effect on the host: the host administrator allows no priority class at or below its value (rule priorityClasses)',
  ])
})
