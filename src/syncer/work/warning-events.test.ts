import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { buildWarningEvent, type EventReason } from './warning-events.ts'

const now = Date.parse('2026-01-02T03:04:05.678Z')
const pod = (name: string, uid: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'n', uid },
})

test('buildWarningEvent puts the event in the namespace of the object, with a timestamp in seconds', () => {
  const event = buildWarningEvent(pod('p', 'u'), 'NotSynced', 'no host paths', now)
  assert.deepEqual(event['involvedObject'], { apiVersion: 'v1', kind: 'Pod', name: 'p', namespace: 'n', uid: 'u' })
  assert.deepEqual(
    [event.metadata.namespace, event['type'], event['reason'], event['message']],
    ['n', 'Warning', 'NotSynced', 'no host paths'],
  )
  assert.deepEqual([event['firstTimestamp'], event['lastTimestamp']], ['2026-01-02T03:04:05Z', '2026-01-02T03:04:05Z'])
})

test('buildWarningEvent derives the event name from the object, reason and message', () => {
  const name = (object: KubeObject, reason: EventReason, message: string, at = now): string =>
    buildWarningEvent(object, reason, message, at).metadata.name!
  const first = name(pod('p', 'u'), 'NotSynced', 'm')
  assert.match(first, /^p\.[0-9a-f]{16}$/)
  assert.equal(name(pod('p', 'u'), 'NotSynced', 'm', now + 60_000), first)
  for (const other of [
    name(pod('p', 'v'), 'NotSynced', 'm'),
    name(pod('p', 'u'), 'NotCarried', 'm'),
    name(pod('p', 'u'), 'NotSynced', 'n'),
  ]) {
    assert.notEqual(other, first)
  }
})

test('buildWarningEvent keeps the event name valid for the longest object name', () => {
  assert.ok(buildWarningEvent(pod('p'.repeat(253), 'u'), 'NotSynced', 'm', now).metadata.name!.length <= 253)
})
