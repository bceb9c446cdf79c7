/** An idle control plane in a pod. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { POD_PORTS } from '../../src/manager/engines/remote/protocol.ts'
import { ControlPlanePods, tenants } from '../support/control-plane-pods.ts'
import { eventually } from '../support/eventually.ts'
import { toLoopback } from '../support/loopback-pods.ts'
import { fastForward, injectClock } from '../support/process-clock.ts'
import { send } from '../support/sleep.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'

test('an idle control plane stops in its pod, and a request starts it there', async () => {
  await using site = new ControlPlanePods()
  await site.install(`--set namespaces={${tenants.namespace}}`)
  injectClock(site.cli)
  const manager = await site.startManager(1, '--lease-duration 600')
  await site.run(`create red -n ${tenants.namespace} --engine dedicated --timeout 600`)
  const pod = await site.waitForPod('red')
  const admin = await site.readConnection('red')
  assert.equal((await send(admin, MAPS, { metadata: { name: 'kept' } })).code, 201)

  // A request with invalid credentials to the pod itself neither counts as use nor starts the control plane.
  const server = `https://${toLoopback(site.network, pod['status'].podIP)}:${POD_PORTS.api}`
  const isServing = () =>
    send({ server, token: 'invalid', ca: admin.ca, tlsServerName: admin.tlsServerName }, MAPS).then(
      () => true,
      () => false,
    )
  assert.equal(await isServing(), true)
  await fastForward(
    [manager],
    eventually('the API server has stopped', async () => !(await isServing()) || delay(1000, false)),
  )
  assert.equal((await site.get('red')).status!.phase, 'Running')
  assert.equal((await send(admin, `${MAPS}/kept`)).code, 200)
  assert.equal((await site.waitForPod('red')).metadata.uid, pod.metadata.uid)
})
