/** `spec.engine: auto` in an installation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keepBusy } from '../support/busy-tenant.ts'
import { ControlPlanePods, tenants } from '../support/control-plane-pods.ts'
import { eventually } from '../support/eventually.ts'
import { fastForward, injectClock } from '../support/process-clock.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { listWorkers } from '../support/workers.ts'

test('a busy cluster is served packed until its pod can start, and again when no pod can replace it', async () => {
  await using site = new ControlPlanePods()
  await site.install(`--set namespaces={${tenants.namespace}}`)
  injectClock(site.cli)
  const manager = await site.startManager(1, '--lease-duration 600')
  await site.run(`create red -n ${tenants.namespace} --engine auto --timeout 600`)
  const tenant = await site.connect('red')
  const waitFor = (type: string, reason: string) =>
    eventually(`${type} has the reason ${reason}`, async () =>
      (await site.get('red')).status!.conditions!.find((one) => one.type === type && one.reason === reason),
    )
  const unschedulable = { controlPlaneResources: { requests: { cpu: 9999 }, limits: { cpu: 9999 } } }

  await site.patch('red', unschedulable)
  await keepBusy(tenant, async () => {
    await fastForward([manager], waitFor('ControlPlanePod', 'Blocked'))
    await waitFor('EngineChosen', 'WaitingForPod')
    await site.patch('red', { controlPlaneResources: null })
    await waitFor('EngineChosen', 'Busy')
  })
  const pod = await site.waitForPod('red')
  assert.match(await site.run(`status red -n ${tenants.namespace}`), /Engine: +auto\/dedicated/)
  await tenant.raw('GET', '/api/v1/namespaces')
  const parents = [manager.pid!, ...listWorkers(manager.pid!).values()]
  assert.ok(parents.some((pid) => findChildByTitle(`tenantry relay ${tenants.namespace}/red`, pid)))

  await site.patch('red', unschedulable)
  await waitFor('ControlPlanePod', 'Blocked')
  ;(await site.processes.get(pod.metadata.name!)!).kill('SIGKILL')
  assert.match((await waitFor('EngineChosen', 'StartFailed')).message, /stays packed.*no node can run it/)
  await tenant.raw('GET', '/api/v1/namespaces')
  await eventually('the pods are deleted', async () => (await site.listPods()).length === 0)
})
