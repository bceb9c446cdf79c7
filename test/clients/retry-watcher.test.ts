/** client-go's RetryWatcher, on which Argo CD's cache is built, must resume or learn that its version has expired. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { skipWithoutClientGo } from '../support/client-go-load.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { goProgram } from '../support/programs.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { runChecks } from './checks.ts'

const [SURVIVOR, HOLDER] = ['127.0.0.2', '127.0.0.3']
const skip = skipWithoutClientGo() || skipWithoutPostgres()

test('a RetryWatcher resumes or expires', { skip }, async (t) => {
  await using server = await PostgresServer.start()
  await using set = await ReplicaSet.create(server, '--lease-duration 6')
  using cli = new Tenantry()
  const { host } = set
  const [, holder] = await Promise.all([set.start(2), set.start(3)])
  await set.balanced(2)
  const name = await set.findName(HOLDER, 'watched')
  await host.create(name)
  await host.phase(name, 'Running')
  const kubeconfig = host.path('watched.kubeconfig')
  writeFileSync(kubeconfig, await set.readKubeconfig(name, SURVIVOR))
  const checkAcross = (restart: () => Promise<void>) =>
    runChecks({ kubeconfig, restart }, goProgram('client-go')!, ['-run', 'retry_watcher_from_before_a_restart'])

  await t.test('across a takeover from a replica that has crashed', () =>
    checkAcross(async () => {
      await end(holder.child, 'SIGKILL')
      await eventually(
        'the survivor holds the cluster',
        async () => (await host.get(name)).status!.replica === SURVIVOR,
      )
    }),
  )

  await t.test('across a wake', () =>
    checkAcross(async () => {
      const setSleep = (sleep: object | null) =>
        host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { sleep } } }, at)
      await setSleep({ afterIdle: '1s' })
      await host.phase(name, 'Sleeping')
      await setSleep({ afterIdle: '1h' })
    }),
  )

  await t.test('across a restore', () =>
    checkAcross(async () => {
      const backup = host.path('watched.backup')
      for (const words of [`backup ${name} -o ${backup}`, `restore ${backup}`]) {
        const { code, stderr } = await cli.run(`${words} --kubeconfig ${host.path('kubeconfig-2')}`)
        assert.equal(code, 0, stderr)
      }
    }),
  )
})
