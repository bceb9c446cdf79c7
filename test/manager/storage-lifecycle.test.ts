/** Volumes and Service addresses through restarts, pauses and restores. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from '../support/eventually.ts'
import { ManagedHost, type RunningManager } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'
import { claimOf, storageClassOf, VolumeUser } from '../support/volumes.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'

const at = { namespace: 'default' }
const { persistentvolumeclaims: claims, persistentvolumes: volumes, services } = resources

const serviceOf = (name: string, spec: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { ports: [{ port: 80 }], ...spec },
})

for (const engine of ['packed', 'dedicated'] as const)
  suite(
    `the storage and addresses of a ${engine} virtual cluster`,
    { skip: engine === 'dedicated' && SKIP_VARIANT },
    () => {
      const cli = new Tenantry()
      const file = join(cli.home, 'red.backup')
      let host: ManagedHost
      let manager: RunningManager
      before(async () => {
        host = await ManagedHost.start()
        writeFileSync(join(cli.home, 'host'), host.kubeconfig)
        await host.client.create(resources.storageclasses, storageClassOf('fast'))
        manager = await host.manager('one')
        await host.create('red', { spec: { engine } })
      })
      after(async () => {
        await manager[Symbol.asyncDispose]()
        await host[Symbol.asyncDispose]()
        cli[Symbol.dispose]()
      })

      async function run(words: string): Promise<string> {
        const { code, stderr } = await cli.run(`${words} --kubeconfig ${cli.home}/host`)
        assert.equal(code, 0, stderr)
        return stderr
      }
      async function connect(name: string): Promise<{ client: Client; user: VolumeUser }> {
        const client = await eventually(
          `${name} is served`,
          async () => manager.manager.controlPlane((await host.get(name)).metadata.uid!)?.admin,
        )
        return { client, user: new VolumeUser(client, host.client) }
      }
      const listWarnings = async (client: Client) =>
        (await client.list(resources.events)).items
          // The claim `pending` names a missing class on purpose.
          .filter(({ type, involvedObject }) => type === 'Warning' && involvedObject.name !== 'pending')
          .map(({ message }) => message)
      const clearClaimRef = (client: Client, volume: string) =>
        client.patch(volumes, volume, { type: 'merge', body: { spec: { claimRef: null } } })

      test('a retained volume survives a pause and a restart of the manager', async () => {
        const retained = await (await connect('red')).user.retain('paused')
        await run('pause red')
        await manager[Symbol.asyncDispose]()
        manager = await host.manager('one')
        await run('resume red')
        const { client, user } = await connect('red')
        await clearClaimRef(client, retained.volume)
        assert.deepEqual(await user.bind(claimOf('resumed', { volumeName: retained.volume })), retained)
      })

      test('a restore shrinks no claim and gives up no retained volume', async () => {
        let { client, user } = await connect('red')
        const grown = await user.bind(claimOf('grown'))
        const deleted = await user.bind(claimOf('deleted'))
        await client.create(claims, claimOf('pending', { storageClassName: 'missing' }), at)
        const bound = (await client.list(claims)).items.length - 1
        assert.match(await run(`backup red -o ${file}`), new RegExp(`lacks the volume data of ${bound} bound claims`))
        const larger = { spec: { resources: { requests: { storage: '3Gi' } } } }
        await client.patch(claims, 'grown', { type: 'merge', body: larger }, at)
        await eventually(
          'the volume grows',
          async () => (await client.get(claims, 'grown', at))['status'].capacity.storage === '3Gi',
        )
        await client.patch(volumes, deleted.volume, {
          type: 'merge',
          body: { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
        })
        await client.delete(claims, 'deleted', at)
        await user.reachesPhase(deleted.volume, 'Released')
        const newer = await user.retain('newer')

        await run(`restore ${file}`)
        ;({ client, user } = await connect('red'))
        assert.deepEqual(await user.bound('grown'), grown)
        assert.equal((await client.get(claims, 'grown', at))['spec'].resources.requests.storage, '3Gi')
        assert.deepEqual(await user.bound('deleted'), deleted)
        assert.equal((await client.get(volumes, deleted.volume))['spec'].persistentVolumeReclaimPolicy, 'Retain')
        await clearClaimRef(client, newer.volume)
        assert.deepEqual(await user.bind(claimOf('newer', { volumeName: newer.volume })), newer)
        await client.delete(claims, 'pending', at)
        assert.deepEqual(await listWarnings(client), [])
      })

      test("a copy requests none of the original's addresses or volumes", async () => {
        const original = await connect('red')
        const balanced = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', loadBalancerIP: '192.0.2.7' }
        const { spec } = await original.client.create(services, serviceOf('balanced', balanced), at)
        await original.client.create(services, serviceOf('headless', { clusterIP: 'None' }), at)
        await original.user.retain('not-copied')
        await run(`backup red -o ${file}.2`)
        await run(`restore ${file}.2 --as blue`)
        const { client, user } = await connect('blue')
        const copy = await eventually('the Service has addresses', async () => {
          const now = (await client.get(services, 'balanced', at))['spec']
          return now.clusterIP !== undefined && now
        })
        assert.notEqual(copy.clusterIP, spec.clusterIP)
        assert.ok(copy.ports[0].nodePort > 0 && copy.ports[0].nodePort !== spec.ports[0].nodePort)
        assert.ok(copy.healthCheckNodePort > 0 && copy.healthCheckNodePort !== spec.healthCheckNodePort)
        assert.equal(copy.loadBalancerIP, undefined)
        assert.equal((await client.get(services, 'headless', at))['spec'].clusterIP, 'None')
        const bound = []
        for (const { metadata } of (await client.list(claims)).items)
          bound.push((await user.bound(metadata.name!)).volume)
        assert.deepEqual(
          (await client.list(volumes)).items.map(({ metadata }) => metadata.name),
          bound.sort(),
        )
        assert.deepEqual(await listWarnings(client), [])
      })
    },
  )
