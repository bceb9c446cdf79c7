import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkClaimLimits, OutdatedPods } from './outdated.ts'
import { defaultRules } from '../../policy/host-rules.ts'
import type { IsolationPolicy } from '../../policy/isolation.ts'
import type { PersistentVolumeClaim, Pod } from '../../../machinery/types/generated/kinds.ts'

const pod = (spec: object) =>
  ({
    metadata: { namespace: 'default', name: 'p' },
    spec: { containers: [{ name: 'c' }], ...spec },
  }) as Pod

test('OutdatedPods warns once per pod and counts it while it runs', () => {
  const pods = new OutdatedPods()
  const check = (isolation: Partial<IsolationPolicy>, host: object = pod({})) =>
    pods.check(
      pod({ hostNetwork: true }),
      host as ReturnType<typeof pod>,
      { podSecurity: 'privileged', ...isolation },
      defaultRules,
    )
  assert.equal(check({}), undefined)
  assert.match(
    check({ podSecurity: 'baseline' })!,
    /^the pod keeps running, but would be rejected today: .*hostNetwork/,
  )
  assert.equal(check({ podSecurity: 'baseline' }), undefined)
  assert.equal(pods.size, 1)
  assert.equal(check({ podSecurity: 'baseline' }, { ...pod({}), status: { phase: 'Succeeded' } }), undefined)
  assert.equal(pods.size, 0)
  assert.match(check({ runtimeClass: 'gvisor' })!, /do not use the runtime class gvisor/)
  assert.equal(check({ runtimeClass: 'gvisor' }, pod({ runtimeClassName: 'gvisor' })), undefined)
  assert.match(check({ nodeSelector: { pool: 'a' } })!, /nodes with the label pool=a/)
  pods.forget(pod({}))
  assert.equal(pods.size, 0)
  const named = pod({ runtimeClassName: 'mine' })
  const hostPod = pod({ runtimeClassName: 'kata' })
  const offering = (...runtimeClasses: string[]) =>
    pods.check(named, hostPod, { podSecurity: 'baseline' }, { ...defaultRules, runtimeClasses })
  assert.equal(offering('kata'), undefined)
  assert.match(
    offering('gvisor')!,
    /its runtime class on the host is kata, which the host administrator does not allow/,
  )
})

test('checkClaimLimits warns about a claim above a new maximum', () => {
  const claim = { metadata: { name: 'data' }, spec: { resources: { requests: { storage: '10Gi' } } } }
  const check = (storage: string) =>
    checkClaimLimits(claim as unknown as PersistentVolumeClaim, {
      podSecurity: 'baseline',
      limits: [{ type: 'PersistentVolumeClaim', max: { storage } }],
    })
  assert.equal(check('10Gi'), undefined)
  assert.match(check('1Gi')!, /maximum storage usage per PersistentVolumeClaim is 1Gi/)
})
