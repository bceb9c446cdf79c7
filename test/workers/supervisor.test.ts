/** A supervisor with two workers on SQLite, from its start to its stop. The steps share one manager. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, running } from '../support/managers.ts'
import { liftQuarantine, readCondition, sendFault, waitForReason } from '../support/quarantine.ts'
import { end } from '../support/tenantry.ts'
import { findNameInWorker, SupervisedManager } from '../support/workers.ts'

const where = { namespace: 'default' }
const names = {
  culprit: findNameInWorker(0, 'culprit'),
  mate: findNameInWorker(0, 'mate'),
  other: findNameInWorker(1, 'other'),
}
const tenants = {} as Record<keyof typeof names, Client>
let manager: SupervisedManager
let synced: string[]

const write = (tenant: Client, name: string) => tenant.create(resources.configmaps, { metadata: { name } }, where)
const waitForObject = (tenant: Client, name: string) =>
  eventually(`the ConfigMap ${name} is served`, () => tenant.get(resources.configmaps, name, where))

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

before(async () => {
  manager = await SupervisedManager.start()
  await Promise.all(
    Object.entries(names).map(async ([role, name]) => {
      tenants[role] = await manager.create(name)
      await deploy(tenants[role])
    }),
  )
  synced = await manager.host.listSyncedObjects()
})
after(() => manager[Symbol.asyncDispose]())

test('a scrape has the clusters of all workers, and each series once', async () => {
  await manager.waitForWorkers('0', '1')
  const text = await manager.scrape()
  for (const name of Object.values(names)) assert.match(text, new RegExp(`^tenantry_store_used_bytes.*/${name}"`, 'm'))
  const series = text.match(/^[^#\n].* /gm)!
  assert.equal(new Set(series).size, series.length)
  assert.match(text, /^tenantry_worker_up\{worker="1"\} 1$/m)
})

test('a crash ends one worker, and its culprit moves to the isolated one', async () => {
  const before = manager.listWorkers()
  await write(tenants.mate, 'acknowledged')
  const { metadata } = await tenants.other.list(resources.configmaps, where)
  const watch = tenants.other.watch(resources.configmaps, { ...where, resourceVersion: metadata.resourceVersion })
  const next = watch[Symbol.asyncIterator]().next()

  await sendFault(tenants.culprit, 'crash')
  const workers = await manager.waitForWorkers('0', '1', 'isolated')
  assert.notEqual(workers.get('0'), before.get('0'))
  assert.equal(workers.get('1'), before.get('1'))
  await write(tenants.other, 'watched')
  assert.equal((await next).value.object.metadata.name, 'watched')
  await waitForObject(tenants.mate, 'acknowledged')

  await waitForReason(manager.host, names.culprit, 'FirstStrike')
  assert.match((await readCondition(manager.host, names.culprit))!.message, /worker 0/)
  assert.equal(await readCondition(manager.host, names.mate), undefined)
  assert.match(await manager.scrape(), /^tenantry_worker_exits_total\{worker="0",cause="Crash"\} 1$/m)
  const event = await eventually('the Lease has an event', async () => {
    const { items } = await manager.host.client.list(resources.events)
    return items.find((one) => one['reason'] === 'WorkerExited' && one['involvedObject'].kind === 'Lease')
  })
  assert.match(event['message'], new RegExp(`^worker 0 .* the suspects are ${at.namespace}/${names.culprit}$`))
})

test('a repeat reaches only the suspect, which then gets a worker of its own', async () => {
  const before = manager.listWorkers()
  await waitForObject(tenants.culprit, 'settings')
  await write(tenants.culprit, 'isolated')
  await sendFault(tenants.culprit, 'crash')
  const workers = await manager.waitForWorkers('0', '1', `${at.namespace}/${names.culprit}`)
  assert.deepEqual([workers.get('0'), workers.get('1')], [before.get('0'), before.get('1')])
  await waitForReason(manager.host, names.culprit, 'Isolated')
  await waitForObject(tenants.culprit, 'isolated')
})

test('a cluster returns to its shard with its writes when the quarantine is lifted', async () => {
  await write(tenants.culprit, 'quarantined')
  await liftQuarantine(manager.host, names.culprit)
  await manager.waitForWorkers('0', '1')
  await waitForObject(tenants.culprit, 'quarantined')
  await running(tenants.culprit, 2)
})

test('the workers end with a killed supervisor, and one process continues on their data', async () => {
  const workers = manager.listWorkers()
  await write(tenants.other, 'last')
  await manager.restart('--processes 1')
  await eventually('the workers have exited', () => !workers.values().some(isRunning))
  assert.equal(manager.listWorkers().size, 0)
  await waitForObject(tenants.other, 'last')
})

test('a stop ends all workers, and no pod has restarted', async () => {
  await manager.restart('--processes 2', 'SIGTERM')
  for (const tenant of Object.values(tenants)) await running(tenant, 2)
  const workers = manager.listWorkers()
  assert.equal(await end(manager.child, 'SIGTERM'), 0)
  assert.deepEqual([...workers.values()].filter(isRunning), [])
  assert.deepEqual(await manager.host.listSyncedObjects(), synced)
})
