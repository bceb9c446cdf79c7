/** A paused virtual cluster runs nothing and loses no data. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

suite('pause and resume', () => {
  const cli = new Tenantry()
  const file = join(cli.home, 'host')
  let host: ManagedHost
  let manager: RunningManager
  before(async () => {
    host = await ManagedHost.start()
    writeFileSync(file, host.kubeconfig)
    manager = await host.manager('state')
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  const served = (name: string) =>
    eventually(
      `${name} is served`,
      async () => manager.manager.controlPlane((await host.get(name)).metadata.uid!)?.admin,
    )
  const kinds = async () => new Set((await host.listSyncedObjects()).map((line) => line.split(' ')[0]))

  for (const engine of ['packed', 'dedicated'] as const) {
    test(engine, async () => {
      await host.create(engine, { spec: { engine } })
      await deploy(await served(engine))
      const before = await kinds()
      assert.ok(before.has('pods'))
      const { code, stderr } = await cli.run(`pause ${engine} --kubeconfig ${file}`)
      assert.equal(code, 0, stderr)
      assert.match(stderr, /is paused; resume it with "tenantry resume \w+ --kubeconfig \S+"\n$/)
      await eventually('no pod is left', async () => !(await kinds()).has('pods'))
      assert.deepEqual(new Set([...(await kinds()), 'pods']), before)
      assert.match(
        (await cli.run(`connect ${engine} --kubeconfig ${file}`)).stderr,
        /is Paused, not Running\nResume it with "tenantry resume/,
      )
      // The cluster stays paused after a manager restart.
      await manager[Symbol.asyncDispose]()
      manager = await host.manager('state')
      await host.phase(engine, 'Paused')
      assert.equal(manager.manager.controlPlane((await host.get(engine)).metadata.uid!), undefined)
      assert.equal((await cli.run(`resume ${engine} --kubeconfig ${file}`)).code, 0)
      const tenant = await served(engine)
      await running(tenant, 2)
      const { data } = await tenant.get(resources.configmaps, 'settings', { namespace: 'default' })
      assert.deepEqual(data, { mode: 'fast' })
      assert.equal((await cli.run(`delete ${engine} --kubeconfig ${file}`)).code, 0)
      assert.deepEqual(await host.listSyncedObjects(), [])
    })
  }
})
