import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  parseAwaitedVersion,
  parseFields,
  parseHasTerminatingPods,
  parseIsServerHeldBack,
  parseIsStatusRejection,
} from './earlier-messages.ts'

/** As c46d4b52 words them. Never adapt them. */
const RECORDED = {
  downgrade:
    'spec.kubernetes.version v1.33.13 is a downgrade from v1.34.3, and drops the fields and kinds that it does not know. To accept that, take a backup and run "tenantry create --upgrade" with --accept-version v1.33, or annotate the virtual cluster with tenantry.dev/accept-version=v1.33',
  forkSkipsVersion:
    'spec.kubernetes.version v1.36.8 skips a minor version after v1.34.3. Fork into v1.35 first, or fork with --accept-version v1.36, which sets the annotation tenantry.dev/accept-version=v1.36',
  sleepOnOwnNodes:
    'spec.sleep cannot be used with spec.nodes: own, because the cluster\'s own nodes need its API server; remove it, or set afterIdle to "0" and schedule to "" if a class supplies it',
  paused: 'the virtual cluster is paused: its pods and its API server are stopped',
  pausedWithPods:
    'the virtual cluster is paused: its pods and its API server are stopped, but host pods are still terminating after their grace period; check their nodes and finalizers: team/web',
  classDowngrade:
    'the class "team" does not fit this virtual cluster: spec.kubernetes.version v1.33.13 is a downgrade from v1.34.3, and drops the fields and kinds that it does not know. To accept that, take a backup and run "tenantry create --upgrade" with --accept-version v1.33, or annotate the virtual cluster with tenantry.dev/accept-version=v1.33. The virtual cluster keeps generation 1 of the class "team"',
  classSleep:
    'the class "team" does not fit this virtual cluster: spec.sleep cannot be used with spec.nodes: own, because the cluster\'s own nodes need its API server; remove it, or set afterIdle to "0" and schedule to "" if a class supplies it. The virtual cluster keeps generation 1 of the class "team"',
  backupExceedsQuota:
    'the objects exceed spec.isolation.quota (pods: 3 of 2); raise the quota, or choose another class',
  backupExceedsStore:
    'the backup holds 2Mi, and the store limit of the virtual cluster is 1Mi. Raise spec.storeLimit and restore again',
  rejectedStatus:
    'the status is outdated, because the host rejects it: admission webhook "a.example" denied the request',
}

const ready = (reason, message) => ({ type: 'Ready', reason, message })
const conflict = (message) => ({ type: 'ClassApplied', reason: 'Conflict', message })

test('parseAwaitedVersion finds the decision for which a rejection or a class asks', () => {
  assert.equal(parseAwaitedVersion([ready('Invalid', RECORDED.downgrade)]), 'v1.33')
  assert.equal(parseAwaitedVersion([ready('Invalid', RECORDED.forkSkipsVersion)]), 'v1.36')
  assert.equal(parseAwaitedVersion([ready('Serving', ''), conflict(RECORDED.classDowngrade)]), 'v1.33')
  assert.equal(
    parseAwaitedVersion([ready('Invalid', RECORDED.sleepOnOwnNodes), conflict(RECORDED.classDowngrade)]),
    undefined,
  )
  assert.equal(parseAwaitedVersion([ready('Serving', ''), conflict(RECORDED.classSleep)]), undefined)
})

test('parseIsServerHeldBack tells a conflict with the API server from another one', () => {
  assert.equal(parseIsServerHeldBack([conflict(RECORDED.classDowngrade)]), true)
  assert.equal(parseIsServerHeldBack([conflict(RECORDED.classSleep)]), false)
})

test('parseHasTerminatingPods tells a pause with stuck pods from a complete one', () => {
  assert.equal(parseHasTerminatingPods([ready('Paused', RECORDED.pausedWithPods)]), true)
  assert.equal(parseHasTerminatingPods([ready('Paused', RECORDED.paused)]), false)
})

test('parseFields lists the top-level fields that a rejection names', () => {
  assert.deepEqual(parseFields(RECORDED.sleepOnOwnNodes), ['sleep', 'nodes'])
  assert.deepEqual(parseFields(RECORDED.backupExceedsQuota), ['isolation'])
  assert.deepEqual(parseFields(RECORDED.backupExceedsStore), ['storeLimit'])
  assert.deepEqual(parseFields(RECORDED.paused), [])
})

test('parseIsStatusRejection recognizes the event, also if it is combined with others', () => {
  assert.equal(parseIsStatusRejection(RECORDED.rejectedStatus), true)
  assert.equal(parseIsStatusRejection(`(combined from similar events): ${RECORDED.rejectedStatus}`), true)
  assert.equal(parseIsStatusRejection(RECORDED.downgrade), false)
})
