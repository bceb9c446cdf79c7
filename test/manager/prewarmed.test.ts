/** Dedicated control planes in prewarmed processes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { getLinkSocket, startProcess } from '../../src/manager/engines/launchers/child/processes.ts'
import { systemClock } from '../../src/client/clock.ts'
import { buildSpec } from '../../src/manager/engines/engine.suite.ts'
import { Link } from '../../src/manager/engines/remote/link.ts'
import { eventually } from '../support/eventually.ts'
import { findChildByTitle } from '../support/process-title.ts'

const spare = () => eventually('a process waits', () => findChildByTitle('tenantry spare'))

test('the second virtual cluster gets the prewarmed process, without any earlier state', async () => {
  {
    await using host = await createCluster({ nodes: 1 })
    await using _first = await createVirtualCluster({ host, name: 'first', engine: 'dedicated' })
    const waiting = await spare()
    await using second = await createVirtualCluster({ host, name: 'second', engine: 'dedicated' })
    assert.equal(findChildByTitle('tenantry cluster tenantry/second'), waiting)
    const at = { namespace: 'default' }
    const { items } = await second.client.list(resources.configmaps, at)
    assert.deepEqual(
      items.map(({ metadata }) => metadata.name),
      ['kube-root-ca.crt'],
    )
    const spec = { containers: [{ name: 'c', image: 'web:1' }] }
    await second.client.create(resources.pods, { metadata: { name: 'web' }, spec }, at)
    await eventually('the pod runs', async () =>
      (await second.client.get(resources.pods, 'web', at))['status'].phase === 'Running' ? true : undefined,
    )
    assert.notEqual(await spare(), waiting)
  }
  await eventually('the process exits with its manager', () =>
    findChildByTitle('tenantry spare') === undefined ? true : undefined,
  )
})

for (const prewarmed of [false, true])
  test(`a process exits if its manager dies ${prewarmed ? 'right after' : 'before'} sending its configuration`, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'tenantry-'))
    const child = startProcess(dir, true)
    t.after(() => {
      child.kill('SIGKILL')
      rmSync(dir, { recursive: true, force: true })
    })
    const link = new Link(getLinkSocket(child), systemClock, 'pipe')
    const local = { grant: { workingBytes: 1 << 30 }, auditDir: dir }
    if (prewarmed) link.notify('start', { spec: buildSpec('dedicated'), settings: {}, port: 443, local })
    link.end()
    child.disconnect()
    assert.deepEqual(await once(child, 'exit'), [0, null])
  })
