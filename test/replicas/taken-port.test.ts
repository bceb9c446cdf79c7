import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'

test('a replica moves a cluster whose port another program has', { skip: skipWithoutPostgres() }, async (t) => {
  await using server = await PostgresServer.start()
  await using set = await ReplicaSet.create(server, '--lease-duration 60')
  const { host } = set
  const first = await set.start(2)
  await host.create('red')
  const { port } = new URL((await host.phase('red', 'Running')).status.endpoint)
  await end(first.child, 'SIGTERM')
  await using atFirst = createServer().listen(port, first.address)
  await using _atSecond = createServer().listen(port, '127.0.0.3')
  const connecting = set.cli.run(`connect red --print --kubeconfig ${host.path('kubeconfig')}`)
  const [probe] = await once(atFirst, 'connection')
  probe.resume()
  await set.start(3)
  const [{ status }] = await set.balanced(1)
  probe.destroy()

  await t.test('a connect that began before the move prints the new endpoint', async () => {
    assert.notEqual(new URL(status.endpoint).port, port)
    assert.equal(parseKubeconfig((await connecting).stdout).server, status.endpoint)
  })

  await t.test('the event PortChanged names both ports', async () => {
    const list = () => host.client.list(resources.events, { ...at, fieldSelector: 'reason=PortChanged' })
    const { message } = await eventually('the event exists', async () => (await list()).items[0])
    assert.match(message, new RegExp(`from port ${port} to port ${new URL(status.endpoint).port}`))
  })
})
