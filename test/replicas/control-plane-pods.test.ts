/** The pod of a dedicated control plane stays while its virtual cluster moves between replicas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { ControlPlanePods, NoteWriter, tenants } from '../support/control-plane-pods.ts'
import { eventually } from '../support/eventually.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { end } from '../support/tenantry.ts'

test(
  'replicas adopt the pod after a handover and a crash, and replace a frozen one',
  { skip: skipWithoutPostgres() },
  async () => {
    await using server = await PostgresServer.start()
    const flags = `--store postgres --database-url ${await server.createDatabase()}`
    await using site = new ControlPlanePods()
    await site.install('--set dedicated.resources.limits.memory=400Mi')
    const first = await site.startManager(1, flags)
    await site.run(`create red -n ${tenants.namespace} --engine dedicated --timeout 600`)
    const { metadata } = await site.waitForPod('red')
    const notes = new NoteWriter()
    await notes.check(await site.connect('red'))

    const checkHolder = async (number: number): Promise<void> => {
      await eventually(
        `replica ${number} holds the cluster`,
        async () => (await site.get('red')).status!.replica === `10.0.250.${number}`,
      )
      await notes.check(await site.connect('red', number))
      assert.equal((await site.waitForPod('red')).metadata.uid, metadata.uid)
      assert.equal(site.processes.size, 1)
    }
    const second = await site.startManager(2, flags)
    // One of the two replicas forwards.
    for (const number of [1, 2]) await notes.check(await site.connect('red', number))
    // The process that owns the ports copies no bytes of a client.
    const forwarding = (await site.get('red')).status!.replica === '10.0.250.1' ? second : first
    assert.notEqual(findChildByTitle('tenantry relay', forwarding.pid), undefined)
    const revoked = await site.connect('red', 2)
    await site.run(`rotate-credentials red -n ${tenants.namespace} --timeout 600`)
    await assert.rejects(revoked.list(resources.namespaces), { code: 401 })
    assert.equal(await end(first, 'SIGTERM'), 0)
    await checkHolder(2)
    await assert.rejects(revoked.list(resources.namespaces), { code: 401 })
    await end(second, 'SIGKILL')
    await site.startManager(3, flags)
    await checkHolder(3)

    // The host still reports a frozen pod as ready, as it does for a while after the loss of a node.
    ;(await site.processes.get(metadata.name!)!).kill('SIGSTOP')
    await site.waitForPod('red', (pod) => pod.metadata.uid !== metadata.uid)
    await notes.check(await site.connect('red', 3))

    // The pod's memory limit bounds the data, long before the store limit does.
    const tenant = await site.connect('red', 3)
    const data = { filler: 'x'.repeat(1_000_000) }
    await assert.rejects(async () => {
      for (let i = 0; i < 200; i++)
        await tenant.create(resources.configmaps, { metadata: { name: `big-${i}` }, data }, { namespace: 'default' })
    }, /exceeded the memory of the control plane's pod: .*spec\.controlPlaneResources\.limits\.memory/)
  },
)
