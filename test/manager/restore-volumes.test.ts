/** Only the deletion of a claim, volume, snapshot or cluster removes data from the host. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { formatBindingAdvice } from '../../src/cluster/backup/newer-volumes.ts'
import {
  backupVirtualCluster,
  createCluster,
  createVirtualCluster,
  resources,
  restoreVirtualCluster,
} from '../../src/index.ts'
import {
  SNAPSHOT_API_GROUP,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/syncer/resources/storage/snapshot-api.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { bindHostSnapshot, installSnapshots, snapshotOf } from '../support/snapshots.ts'
import { claimOf, podWithClaim, storageClassOf, toSavedCopy, VolumeUser } from '../support/volumes.ts'

const at = { namespace: 'default' }
const { persistentvolumeclaims: claims, persistentvolumes: volumes, pods } = resources
/** The host binds a claim of this class only for a pod. */
const LATE = { storageClassName: 'late' }

/** Returns the patch of the advice that the restore command prints. */
function readAdvisedPatch(kind, name) {
  const body = /-p '(.*)'/.exec(formatBindingAdvice([{ kind, outcome: 'retained' }]).join('\n'))![1]!
  return { type: 'merge', body: JSON.parse(body.replace('NAMESPACE', 'default').replace(/CLAIM|SNAPSHOT/, name)) }
}

for (const placement of ['namespaces', 'single'] as const)
  suite(`host data, placement ${placement}`, { skip: placement === 'single' && SKIP_VARIANT }, () => {
    const dir = mkdtempSync(join(tmpdir(), 'tenantry-restore-volumes-'))
    let host
    before(async () => {
      host = await createCluster({ nodes: 1 })
      await installSnapshots(host.client)
      await host.client.create(resources.storageclasses, storageClassOf('fast'))
      const late = { ...storageClassOf('late'), volumeBindingMode: 'WaitForFirstConsumer' }
      await host.client.create(resources.storageclasses, late)
      await host.client.create(volumeSnapshotClasses, {
        apiVersion: `${SNAPSHOT_API_GROUP}/v1`,
        kind: 'VolumeSnapshotClass',
        metadata: { name: 'daily' },
        driver: 'simulated.tenantry.dev',
        deletionPolicy: 'Delete',
      })
    })
    after(async () => {
      await host[Symbol.asyncDispose]()
      rmSync(dir, { recursive: true })
    })

    async function start(name, spec = {}) {
      const cluster = await createVirtualCluster({ host, name, placement, ...spec })
      // Admission exempts the in-process client.
      const client = new HttpsClient(parseKubeconfig(cluster.kubeconfig))
      const user = new VolumeUser(client, host.client)
      await eventually('the classes are mirrored', () => client.get(volumeSnapshotClasses, 'daily'))
      const findOnHost = async (resource, { metadata }) =>
        (await host.client.list(resource)).items.find(
          (one) => one.metadata.annotations['tenantry.dev/uid'] === metadata.uid,
        )
      return {
        client,
        user,
        backUp: (file = name) => backupVirtualCluster(cluster, join(dir, file)),
        restore: (options = {}, file = name) => restoreVirtualCluster({ host, from: join(dir, file), ...options }),
        /** Returns the host claim once the syncer has marked it, as a backup of the host would have it. */
        async create(resource, object, namespace = 'default') {
          const created = await eventually('the kind is served', () => client.create(resource, object, { namespace }))
          return eventually('the host object is marked', async () => {
            const found = await findOnHost(resource, created)
            return found?.metadata.annotations['tenantry.dev/host-uid'] !== undefined && found
          })
        },
        async [Symbol.asyncDispose]() {
          await client.close()
          await cluster[Symbol.asyncDispose]()
        },
      }
    }
    const reread = (resource, { metadata: { name, namespace } }) =>
      ignoreNotFound(host.client.get(resource, name, { namespace }))
    const waitForDeletion = (resource, object) =>
      eventually('the host object is deleted', async () => (await reread(resource, object)) === undefined)
    /** Returns the name of the volume or content that retains a host object. */
    async function waitForRetention(resource, object) {
      const now = await eventually('the syncer has decided', async () => {
        const found = await reread(resource, object)
        const { annotations = {}, uid } = found?.metadata ?? {}
        const isRetained = annotations['tenantry.dev/name']?.startsWith('retained ')
        return (found === undefined || (isRetained && annotations['tenantry.dev/host-uid'] === uid)) && { found }
      })
      assert.equal(now.found?.metadata.uid, object.metadata.uid, 'the host object is deleted')
      return now.found.metadata.annotations['tenantry.dev/volume']
    }
    async function bindAsAdvised({ client }, volume, name, spec = {}) {
      await client.patch(volumes, volume, readAdvisedPatch('PersistentVolume', name))
      await client.create(claims, claimOf(name, { volumeName: volume, ...spec }), at)
      await client.create(pods, podWithClaim(name, name), at)
    }

    test('a restore retains newer, replaced, pending and ephemeral claims and snapshots, and the advice binds them', async () => {
      await using it = await start('newer', { isolation: { quota: { persistentvolumeclaims: '6' } } })
      const { client, user } = it
      const first = await it.create(claims, claimOf('replaced'))
      await user.bound('replaced')
      await it.backUp()
      await client.delete(claims, 'replaced', at)
      await waitForDeletion(claims, first)
      await client.create(resources.namespaces, { metadata: { name: 'later' } })
      const pod = podWithClaim('scratch', '')
      pod['spec'].volumes = [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { spec: claimOf('')['spec'] } } }]
      await client.create(pods, pod, at)
      await user.bound('scratch-tmp')
      const onHost = {
        newer: await it.create(claims, claimOf('newer')),
        replaced: await it.create(claims, claimOf('replaced')),
        elsewhere: await it.create(claims, claimOf('elsewhere'), 'later'),
        pending: await it.create(claims, claimOf('pending', LATE)),
        ephemeral: await user.hostClaim('scratch-tmp'),
      }
      await user.bound('newer')
      const snapshot = await it.create(volumeSnapshots, snapshotOf('ready', { persistentVolumeClaimName: 'newer' }))
      const unready = await it.create(volumeSnapshots, snapshotOf('unready', { persistentVolumeClaimName: 'newer' }))
      await bindHostSnapshot(host.client, snapshot.metadata)
      await eventually('the content', async () => (await client.list(volumeSnapshotContents)).items.length === 1)

      await it.restore()
      const retained = {}
      for (const [name, claim] of Object.entries(onHost)) {
        retained[name] = await waitForRetention(claims, claim)
        await user.reachesPhase(retained[name], 'Released')
      }
      const content = await waitForRetention(volumeSnapshots, snapshot)
      await client.get(volumeSnapshotContents, await waitForRetention(volumeSnapshots, unready))
      await assert.rejects(client.create(claims, claimOf('seventh'), at), /exceeded quota/)

      for (const [name, claim] of Object.entries(onHost)) {
        const before = (await reread(claims, claim)).spec.volumeName
        await bindAsAdvised(it, retained[name], `${name}-again`, name === 'pending' ? LATE : {})
        const mounted = await user.mountedVolume(`${name}-again`)
        assert.equal(mounted, before ?? (await reread(claims, claim)).spec.volumeName)
        assert.equal((await user.bound(`${name}-again`)).volume, retained[name])
      }
      await client.patch(volumeSnapshotContents, content, readAdvisedPatch('VolumeSnapshotContent', 'again'))
      await client.create(volumeSnapshots, snapshotOf('again', { volumeSnapshotContentName: content }), at)
      await eventually(
        'the snapshot is ready',
        async () => (await client.get(volumeSnapshots, 'again', at)).status.readyToUse,
      )
    })

    test('deleteNewerVolumes deletes newer data without Retain, and deletions work as usual after any restore', async () => {
      await using it = await start('delete')
      const { client, user } = it
      const old = await it.create(claims, claimOf('old'))
      await it.backUp()
      const retained = await it.create(claims, claimOf('retained'))
      await it.restore()
      const volume = await waitForRetention(claims, retained)
      const [newer, pending] = [
        await it.create(claims, claimOf('newer')),
        await it.create(claims, claimOf('late', LATE)),
      ]
      await user.bound('newer')
      await it.restore({ deleteNewerVolumes: true })
      for (const one of [newer, pending]) await waitForDeletion(claims, one)
      for (const one of [old, retained]) assert.ok(await reread(claims, one))
      await client.delete(claims, 'old', at)
      await client.delete(volumes, volume)
      for (const one of [old, retained]) await waitForDeletion(claims, one)
      await eventually('no volume is left', async () => (await client.list(volumes)).items.length === 0)
    })

    test('a host claim or snapshot that is put back after its deletion is retained, bound or not', async () => {
      await using it = await start('put-back')
      const { client, user } = it
      const originals = [
        [claims, await it.create(claims, claimOf('bound'))],
        [claims, await it.create(claims, claimOf('unbound', LATE))],
        [
          volumeSnapshots,
          await it.create(volumeSnapshots, snapshotOf('saved', { persistentVolumeClaimName: 'bound' })),
        ],
      ]
      for (const [resource, object] of originals) {
        const name = object.metadata.annotations['tenantry.dev/name']
        await client.delete(resource, name, at)
        await waitForDeletion(resource, object)
        const copy = await host.client.create(resource, toSavedCopy(object), { namespace: object.metadata.namespace })
        const volume = await waitForRetention(resource, copy)
        if (resource === volumeSnapshots) await client.delete(volumeSnapshotContents, volume)
        else {
          await user.reachesPhase(volume, 'Released')
          await client.delete(volumes, volume)
        }
        await waitForDeletion(resource, copy)
      }
      const events = (await client.list(resources.events)).items.filter(({ reason }) => reason === 'VolumeRetained')
      assert.match(events.map(({ message }) => message).join(), /default\/bound.*storage\.md#bind/)
    })

    test('a host claim that is put back beside a successor of its name leaves both their data', async () => {
      await using it = await start('successor')
      const first = await it.create(claims, claimOf('data'))
      const { volume } = await it.user.bound('data')
      await it.client.patch(volumes, volume, {
        type: 'merge',
        body: { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
      })
      await it.client.delete(claims, 'data', at)
      await waitForRetention(claims, first)
      const second = await it.create(claims, claimOf('data'))
      await it.client.delete(volumes, volume)
      await waitForDeletion(claims, first)
      const copy = await host.client.create(claims, toSavedCopy(first), { namespace: first.metadata.namespace })
      await it.user.reachesPhase(await waitForRetention(claims, copy), 'Released')
      assert.equal((await it.user.hostClaim('data')).metadata.uid, second.metadata.uid)
    })

    test('a host claim whose name a successor has taken returns under another name, as the restore advises', async () => {
      await using it = await start('taken')
      const { client, user } = it
      const first = await it.create(claims, claimOf('data'))
      await user.bound('data')
      await it.backUp()
      await client.delete(claims, 'data', at)
      await waitForDeletion(claims, first)
      const second = await it.create(claims, claimOf('data'))
      await user.bound('data')
      const { restored } = await it.restore()
      const newer = await waitForRetention(claims, second)
      const where = { namespace: first.metadata.namespace }
      await assert.rejects(host.client.create(claims, toSavedCopy(first), where), /already exists/)

      const advised = /annotation (\S+)=NAME/.exec(restored.bindingAdvice.join('\n'))
      assert.ok(advised, 'the advice names no way back for the earlier claim')
      async function putBack(original, name, resource = claims) {
        const copy = toSavedCopy(original)
        copy.metadata.name = name
        await host.client.create(resource, copy, where)
        const body = { metadata: { annotations: { [advised[1]]: name } } }
        return host.client.patch(resource, name, { type: 'merge', body }, where)
      }
      await client.create(pods, podWithClaim('data', 'data'), at)
      const copy = await putBack(first, 'earlier')
      assert.equal(await user.mountedVolume('data'), (await reread(claims, copy)).spec.volumeName)
      await user.reachesPhase(newer, 'Released')

      // A claim that exists keeps its host claim, and the copy becomes a volume of its own.
      const live = await it.create(claims, claimOf('live'))
      const { hostVolume } = await user.bound('live')
      const restoredVolume = await waitForRetention(claims, await putBack(live, 'a-copy'))
      await user.reachesPhase(restoredVolume, 'Released')
      assert.equal((await user.bound('live')).hostVolume, hostVolume)
      const pending = await it.create(claims, claimOf('pending', LATE))
      await user.reachesPhase(await waitForRetention(claims, await putBack(pending, 'b-copy')), 'Released')
      const snapshot = await it.create(volumeSnapshots, snapshotOf('daily', { persistentVolumeClaimName: 'live' }))
      const snapshotCopy = await putBack(snapshot, 'c-copy', volumeSnapshots)
      await client.get(volumeSnapshotContents, await waitForRetention(volumeSnapshots, snapshotCopy))

      await client.delete(pods, 'data', at)
      await client.delete(claims, 'data', at)
      await waitForDeletion(claims, copy)
      assert.equal((await reread(claims, second)).metadata.uid, second.metadata.uid)
    })

    test('a Lost claim names the recovery, and becomes Bound when its host claim returns, bound or not', async () => {
      await using it = await start('lost')
      const { client, user } = it
      for (const [name, spec] of Object.entries({ bound: {}, unbound: LATE })) {
        const original = await it.create(claims, claimOf(name, spec))
        await client.create(pods, podWithClaim(name, name), at)
        await user.bound(name)
        await client.delete(pods, name, at)
        const where = { namespace: original.metadata.namespace }
        await host.client.delete(claims, original.metadata.name, where)
        const { message } = await eventually('the claim is Lost', async () =>
          (await client.list(resources.events)).items.find(
            ({ involvedObject, reason }) =>
              involvedObject.kind === 'PersistentVolumeClaim' && involvedObject.name === name && reason === 'NotSynced',
          ),
        )
        assert.match(message.split('delete')[0], /#recover-from-the-loss-of-the-host /)
        assert.equal((await client.get(claims, name, at)).status.phase, 'Lost')
        const copy = await host.client.create(claims, toSavedCopy(original), where)
        await eventually('the claim is found', async () => (await client.get(claims, name, at)).status.phase !== 'Lost')
        await client.create(pods, podWithClaim(`${name}-again`, name), at)
        const mounted = await user.mountedVolume(`${name}-again`)
        assert.equal((await user.bound(name)).hostVolume, mounted)
        assert.equal((await user.hostClaim(name)).metadata.uid, copy.metadata.uid)
      }
    })
  })
