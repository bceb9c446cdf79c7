/** Host data through a pause, lost data and another API server. restore-volumes.test.ts guards the same faults in the gate. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, KUBERNETES_VERSION, skipWithout } from '../support/kubernetes.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'
import { claimOf, storageClassOf, toSavedCopy, VolumeUser } from '../support/volumes.ts'

const { persistentvolumeclaims: claims, persistentvolumes: volumes } = resources

for (const [title, spec, skip] of [
  ['a dedicated cluster', { engine: 'dedicated', placement: 'single' }, false],
  ['kube-apiserver', { kubernetes: { version: KUBERNETES_VERSION } }, skipWithout(findControlPlane(), 'Kubernetes')],
] as const)
  test(
    `on ${title}, volumes outlast a paused restore and lost data, and a condition counts Lost claims`,
    { skip },
    async () => {
      await using stack = new AsyncDisposableStack()
      const cli = stack.use(new Tenantry())
      const host = stack.use(await ManagedHost.start())
      writeFileSync(host.path('host'), host.kubeconfig)
      await host.client.create(resources.storageclasses, storageClassOf('fast'))
      const setup = 'kubernetes' in spec && {
        programs: { directory: dirname(findControlPlane()!) },
        memoryLimitBytes: 4 * 2 ** 30,
      }
      let manager = await host.manager('first', { ...setup })
      stack.defer(() => manager[Symbol.asyncDispose]())
      const run = async (words) => {
        const { code, stderr } = await cli.run(`${words} --timeout 300 --kubeconfig ${host.path('host')}`)
        assert.equal(code, 0, stderr)
        return stderr
      }
      const connect = async () => {
        await host.phase('red', 'Running')
        const { data } = await host.client.get(resources.secrets, 'red-kubeconfig', at)
        const client = new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString()))
        stack.defer(() => client.close())
        return { client, user: new VolumeUser(client, host.client) }
      }
      const readLostClaims = async () =>
        (await host.get('red')).status.conditions.find(({ type }) => type === 'ClaimsLost')?.message

      await host.create('red', { spec })
      let { client, user } = await connect()
      await run(`backup red -o ${host.path('empty')}`)
      const paused = await user.bind(claimOf('paused'))
      await run('pause red')
      assert.match(await run(`restore ${host.path('empty')}`), new RegExp(`retained[^]*${paused.volume}`))
      await run('resume red')
      ;({ client, user } = await connect())
      await user.reachesPhase(paused.volume, 'Released')

      const unsaved = await user.bind(claimOf('unsaved'))
      await manager[Symbol.asyncDispose]()
      manager = await host.manager('second', { ...setup })
      await host.phase('red', 'Waiting')
      await run(`restore ${host.path('empty')}`)
      ;({ client, user } = await connect())
      for (const [name, retained] of Object.entries({ paused, unsaved })) {
        await user.reachesPhase(retained.volume, 'Released')
        const claimRef = { namespace: 'default', name, uid: null }
        await client.patch(volumes, retained.volume, { type: 'merge', body: { spec: { claimRef } } })
        assert.deepEqual(await user.bind(claimOf(name, { volumeName: retained.volume })), retained)
      }

      const original = await user.hostClaim('unsaved')
      const where = { namespace: original.metadata.namespace }
      await host.client.delete(claims, original.metadata.name, where)
      assert.match(await eventually('the condition', readLostClaims), /^1 claim is Lost; .*#recover-from-the-loss/)
      assert.match(manager.runtime.registry.render(), /^tenantry_syncer_lost_claims 1$/m)
      await host.client.create(claims, toSavedCopy(original), where)
      assert.equal((await user.bound('unsaved')).volume, unsaved.volume)
      await eventually('the condition is removed', async () => (await readLostClaims()) === undefined)
      assert.match(manager.runtime.registry.render(), /^tenantry_syncer_lost_claims 0$/m)
    },
  )
