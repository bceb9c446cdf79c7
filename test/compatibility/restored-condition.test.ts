/** The condition `tenantry.dev/Restored`, as keyspaces and backups have stored it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { adaptForRestore } from '../../src/cluster/backup/objects.ts'
import { isRecoveringStatus, isRestored } from '../../src/controllers/restored-pods.ts'
import { toTenantPodStatus } from '../../src/syncer/resources/pod/status.ts'

/** Never adapt these to a change. */
const STORED = {
  pending: '{"type":"tenantry.dev/Restored","status":"True","reason":"WasPending"}',
  running: '{"type":"tenantry.dev/Restored","status":"True","reason":"WasRunning"}',
  ready: '{"type":"tenantry.dev/Restored","status":"True","reason":"WasReady"}',
  withoutReason: '{"type":"tenantry.dev/Restored","status":"True"}',
}

const buildPod = (phase, ...conditions) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', generation: 1 },
  spec: { containers: [] },
  status: { phase, conditions },
})
const SCHEDULED = { type: 'PodScheduled', status: 'True' }
const STAGES = {
  pending: buildPod('Pending', SCHEDULED),
  running: buildPod('Running', SCHEDULED, { type: 'Ready', status: 'False' }),
  ready: buildPod('Running', SCHEDULED, { type: 'Ready', status: 'True' }),
  finished: buildPod('Succeeded', SCHEDULED),
}

test('a stored condition Restored exempts the status up to its stage, and is removed there', () => {
  const listStages = (matches) => Object.keys(STAGES).filter((stage) => matches(STAGES[stage]))
  for (const [form, exempt, kept] of [
    ['pending', [], ['pending']],
    ['running', ['pending', 'running'], ['pending']],
    ['ready', ['pending', 'running', 'ready'], ['pending', 'running']],
    ['withoutReason', ['pending', 'running', 'ready'], ['pending', 'running']],
  ]) {
    const pod = buildPod('Pending', JSON.parse(STORED[form]))
    const actual = {
      exempt: listStages((hostPod) => isRecoveringStatus(pod, hostPod)),
      kept: listStages((hostPod) => isRestored({ ...pod, status: toTenantPodStatus(pod, hostPod) })),
    }
    assert.deepEqual(actual, { exempt, kept }, form)
  }
})

test('a restore writes the stored forms of the condition Restored, and keeps one that the backup has', () => {
  const mode = { copy: true, newVolumes: true, running: false, hostedServices: true }
  const restore = (object) =>
    JSON.stringify(adaptForRestore({ key: 'core/pods/default/web', object }, () => undefined, mode).status.conditions)
  for (const stage of ['pending', 'running', 'ready']) assert.equal(restore(STAGES[stage]), `[${STORED[stage]}]`)
  for (const text of Object.values(STORED)) assert.equal(restore(buildPod('Pending', JSON.parse(text))), `[${text}]`)
})
