import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Autoscaler } from './objects.ts'
import { limitReplicas, newHistory, recordRescale, type History } from './stabilization.ts'
import { createSequence, readSeed } from '../../../test/support/seed.ts'

type Spec = Autoscaler['spec']

const target = { scaleTargetRef: { kind: 'Deployment', name: 'web' } }
const plain: Spec = { ...target, minReplicas: 2, maxReplicas: 10 }
const percent = { type: 'Percent', value: 100, periodSeconds: 15 }
const pods = { type: 'Pods', value: 4, periodSeconds: 15 }
/** The API server's defaults for an empty `behavior`. */
const standard = {
  scaleUp: { stabilizationWindowSeconds: 0, selectPolicy: 'Max', policies: [pods, percent] },
  scaleDown: { selectPolicy: 'Max', policies: [percent] },
}

/** Applies recommendations, given as `seconds: proposal`, and returns the replicas and reasons after each. */
function follow(spec: Spec, first: number, proposals: Record<number, number>): string[] {
  const history = newHistory(first, 0)
  let current = first
  return Object.entries(proposals).map(([seconds, proposed]) => {
    const now = Number(seconds) * 1000
    const { replicas, able, limited } = limitReplicas(spec, current, proposed, history, now)
    if (replicas !== current) recordRescale(spec, current, replicas, history, now)
    current = replicas
    return `${replicas} ${able.reason} ${limited.reason}${limited.status === 'True' ? '!' : ''}`
  })
}

test('without behaviour: bounds, at most double, and no shrinking for five minutes', () => {
  assert.deepEqual(follow(plain, 2, { 0: 9, 15: 9, 30: 20, 45: 3, 329: 3, 331: 3, 700: 1 }), [
    '4 ReadyForNewScale ScaleUpLimit!',
    '8 ReadyForNewScale ScaleUpLimit!',
    '10 ReadyForNewScale TooManyReplicas!',
    '10 ScaleDownStabilized TooManyReplicas!',
    '10 ScaleDownStabilized TooManyReplicas!',
    '3 ReadyForNewScale DesiredWithinRange',
    '2 ReadyForNewScale TooFewReplicas!',
  ])
})

test('the default behaviour gives the same results through policies', () => {
  assert.deepEqual(follow({ ...plain, behavior: standard }, 2, { 0: 9, 15: 9, 30: 3, 329: 1, 331: 1 }), [
    '6 ReadyForNewScale ScaleUpLimit!',
    '9 ReadyForNewScale DesiredWithinRange',
    '9 ScaleDownStabilized DesiredWithinRange',
    '3 ScaleDownStabilized DesiredWithinRange',
    '2 ReadyForNewScale TooFewReplicas!',
  ])
})

test('policies count from the start of their periods', () => {
  const policies = [{ type: 'Pods', value: 2, periodSeconds: 60 }]
  const behavior = {
    scaleUp: { stabilizationWindowSeconds: 0, selectPolicy: 'Max', policies },
    scaleDown: { stabilizationWindowSeconds: 0, selectPolicy: 'Max', policies },
  }
  assert.deepEqual(follow({ ...plain, behavior }, 2, { 0: 9, 15: 9, 59: 9, 61: 9, 130: 2, 140: 2, 200: 2 }), [
    '4 ReadyForNewScale ScaleUpLimit!',
    '4 ReadyForNewScale ScaleUpLimit!',
    '4 ReadyForNewScale ScaleUpLimit!',
    '6 ReadyForNewScale ScaleUpLimit!',
    '4 ReadyForNewScale ScaleDownLimit!',
    '4 ReadyForNewScale ScaleDownLimit!',
    '2 ReadyForNewScale DesiredWithinRange',
  ])
})

test('Min takes the slowest policy, Disabled none, and a window waits before it grows', () => {
  const up = (more: object) => ({ ...plain, behavior: { ...standard, scaleUp: { ...standard.scaleUp, ...more } } })
  assert.deepEqual(follow(up({ selectPolicy: 'Min' }), 2, { 0: 9 }), ['4 ReadyForNewScale ScaleUpLimit!'])
  assert.deepEqual(follow(up({ selectPolicy: 'Disabled' }), 2, { 0: 9 }), ['2 ReadyForNewScale ScaleUpLimit!'])
  assert.deepEqual(follow(up({ stabilizationWindowSeconds: 60 }), 2, { 1: 5, 59: 4, 61: 5 }), [
    '2 ScaleUpStabilized DesiredWithinRange',
    '2 ScaleUpStabilized DesiredWithinRange',
    '4 ScaleUpStabilized DesiredWithinRange',
  ])
})

const SEED = readSeed(11)

test(`random behaviours stay within bounds, never move against the proposal, and keep a bounded history (seed ${SEED})`, () => {
  const next = createSequence(SEED)
  const rules = () => ({
    stabilizationWindowSeconds: next(90),
    selectPolicy: ['Max', 'Min', 'Disabled'][next(3)]!,
    policies: Array.from({ length: 1 + next(3) }, () => ({
      type: ['Pods', 'Percent'][next(2)]!,
      value: 1 + next(150),
      periodSeconds: 1 + next(120),
    })),
  })
  for (let round = 0; round < 200; round++) {
    const spec: Spec = { ...plain, ...(next(4) > 0 && { behavior: { scaleUp: rules(), scaleDown: rules() } }) }
    let current = 2 + next(9)
    const history: History = newHistory(current, 0)
    for (let second = 0; second < 3000; second += 1 + next(20)) {
      const proposed = next(15)
      const { replicas } = limitReplicas(spec, current, proposed, history, second * 1000)
      const text = `${JSON.stringify(spec)} from ${current} to ${proposed}: ${replicas}`
      assert.ok(replicas >= 2 && replicas <= 10, text)
      const bounded = Math.min(Math.max(proposed, 2), 10)
      // Without `behavior`, the highest proposal of the last five minutes applies, also when scaling up.
      if (replicas > current && spec.behavior !== undefined) assert.ok(replicas <= bounded, text)
      if (replicas < current) assert.ok(replicas >= bounded, text)
      if (replicas !== current) recordRescale(spec, current, replicas, history, second * 1000)
      current = replicas
    }
    assert.ok(history.proposals.length + history.added.length + history.removed.length < 700)
  }
})
