/** The library's equivalents of the commands, in both entry points. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import * as inProcess from '../../src/index.ts'
import * as published from '../../src/library/index.ts'
import { getEffectiveSpec } from '../../src/manager/api/effective-spec.ts'
import { waitForBackup } from '../support/backups.ts'

const { configmaps } = resources
const inDefault = { namespace: 'default' }
const writeNote = ({ client }, name) => client.create(configmaps, { metadata: { name } }, inDefault)
const readNote = ({ client }, name) => client.get(configmaps, name, inDefault)

async function listPods(kubeconfig: string, resource = resources.pods) {
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  await using _ = { [Symbol.asyncDispose]: () => client.close() }
  return await client.list(resource)
}

for (const [title, library] of Object.entries({ tenantry: published, 'tenantry/in-process': inProcess })) {
  describe(title, () => {
    const warnings: string[] = []
    let host
    before(async () => {
      host = await library.createCluster({ nodes: 1, log: { ...silentLog, warn: (line) => warnings.push(line) } })
    })
    after(() => host[Symbol.asyncDispose]())
    const listNames = async (selection?) =>
      (await library.listVirtualClusters(host, selection)).map(({ metadata }) => metadata.name)

    it('gives hosts and virtual clusters the same client defaults, addUser and close', async () => {
      const tenant = await library.createVirtualCluster({ host, name: 'no' })
      assert.match(tenant.kubeconfig, /^current-context: ['"]no['"]$/m)
      for (const cluster of [host, tenant]) {
        const { client } = cluster
        assert.equal((await client.create(configmaps, { metadata: { name: 'plain' } })).metadata.namespace, 'default')
        const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'plain' }, data: { a: 'b' } }
        await client.patch(configmaps, 'plain', { type: 'apply', body })
        const { metadata } = await client.get(configmaps, 'plain')
        assert.equal(metadata.managedFields.find(({ operation }) => operation === 'Apply').manager, 'tenantry')
        const alice = await cluster.addUser({ name: 'alice' })
        await assert.rejects(alice.client.get(configmaps, 'plain'), { code: 403, message: /"alice".*"default"/ })
        await client.delete(configmaps, 'plain')
      }
      await tenant.close()
      await tenant.close()
      assert.deepEqual(await listNames({ name: 'no' }), [])
      assert.deepEqual(warnings, [])
    })

    it('warns about unknown options at any depth', async () => {
      const options = { host, name: 'typo', tll: '1h', isolation: { podSecurty: 'restricted', quota: { pods: 1 } } }
      await (await library.createVirtualCluster({ ...options, paused: true })).close()
      await listNames({ selector: 'a=b' })
      assert.deepEqual(warnings.splice(0), [
        'the option "tll" is unknown; did you mean "ttl"?',
        'the option "isolation.podSecurty" is unknown; did you mean "isolation.podSecurity"?',
        'the option "selector" is unknown; remove it',
      ])
    })

    it('connects to an existing cluster, and reports unknown options of a host to onWarning', async () => {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-library-'))
      const kubeconfig = join(folder.path, 'kubeconfig')
      writeFileSync(kubeconfig, host.kubeconfig)
      const received: string[] = []
      const existing = await library.createCluster({
        existing: { kubeconfig, contxt: 'a' },
        egress: { alowed: [] },
        reach: { outside: false, denid: [] },
        rules: { serviceAccount: 'a', storageClases: [] },
        onWarning: (message) => received.push(message),
      })
      await using _ = existing
      assert.deepEqual(
        received.map((message) => /did you mean "(.*)"/.exec(message)?.[1]),
        ['existing.context', 'egress.allowed', 'reach.denied', 'rules.storageClasses'],
      )
      await writeNote(existing, 'through-existing')
      await assert.rejects(readNote(await existing.addUser({ name: 'bob' }), 'through-existing'), { code: 403 })
      await assert.rejects(library.createVirtualCluster({ host: existing, name: 'a' }), /has its own manager/)
      await existing.close()
      await readNote(host, 'through-existing')
    })

    it('extends a virtual cluster, limits access to it and rotates its credentials', async () => {
      await using cluster = await library.createVirtualCluster({ host, name: 'a', ttl: '1h', labels: { suite: 'x' } })
      assert.deepEqual(cluster.object.metadata.labels, { suite: 'x' })
      assert.equal(cluster.object.status.expiry.ttl, '1h')
      const time = Date.parse(await library.extendVirtualCluster(cluster, '1d'))
      assert.equal(Math.round((time - Date.parse(cluster.object.metadata.creationTimestamp)) / 3_600_000), 25)
      await library.extendVirtualCluster(cluster, '3d', { fromNow: true })
      const kept = Date.parse(await library.extendVirtualCluster(cluster, '3d', { fromNow: true }))
      assert.equal(Math.round((kept - Date.now()) / 3_600_000), 72)

      const viewer = await library.createLimitedKubeconfig(cluster, {
        clusterRole: 'view',
        expiration: 600,
        tokenExpiration: '2d',
      })
      const { exp, iat } = JSON.parse(Buffer.from(parseKubeconfig(viewer).token.split('.')[1], 'base64url').toString())
      assert.equal(exp - iat, 2 * 86_400)
      assert.match(warnings.splice(0).join(), /^the option "expiration" is unknown/)
      const rotated = await library.rotateCredentials(cluster)
      await assert.rejects(listPods(cluster.kubeconfig), { code: 401 })
      await Promise.all([listPods(viewer), listPods(rotated.kubeconfig), rotated.client.list(resources.secrets)])
      await assert.rejects(listPods(viewer, resources.secrets), { code: 403 })
    })

    it('forks paused, warns about copied host names, and resumes and pauses', async () => {
      await using source = await library.createVirtualCluster({
        host,
        name: 'source',
        rules: { ingressClasses: ['public'] },
      })
      const ingress = {
        metadata: { name: 'web' },
        spec: { ingressClassName: 'public', rules: [{ host: 'shop.example' }] },
      }
      await source.client.create(resources.ingresses, ingress, inDefault)
      await library.createVirtualCluster({ host, name: 'source', upgrade: true, weight: 4 })

      await using paused = await library.forkVirtualCluster(source, { name: 'fork', paused: true })
      assert.deepEqual([paused.object.status.phase, paused.object.spec.weight], ['Paused', 4])
      assert.match(warnings.join(), /the Ingress default\/web has host names of the source \(shop\.example\)/)
      assert.throws(() => paused.client, /"fork" is paused and has no client; use the result of resumeVirtualCluster/)
      const fork = await library.resumeVirtualCluster(paused)
      await fork.client.get(resources.ingresses, 'web', inDefault)
      await writeNote(fork, 'own')
      await library.pauseVirtualCluster(fork)
      await assert.rejects(listPods(fork.kubeconfig))
      await readNote(await library.resumeVirtualCluster(fork), 'own')

      await assert.rejects(library.forkVirtualCluster(source, { name: 'bad', nodes: 'own' }), /needs a source that has/)
      assert.deepEqual(await listNames(), ['fork', 'source'])
    })

    it('gives a fork the weight of the class that its source follows', async () => {
      await host.manager()
      await host.client.create(resources.virtualclusterclasses, {
        metadata: { name: 'heavy' },
        spec: { defaults: { weight: 9 } },
      })
      await using source = await library.createVirtualCluster({ host, name: 'classed', className: 'heavy' })
      await using fork = await library.forkVirtualCluster(source, { name: 'fork' })
      assert.equal(getEffectiveSpec(fork.object).weight, 9)
    })

    it('upgrades, validates, lists and deletes virtual clusters', async () => {
      const options = { host, name: 'pr', upgrade: true, labels: { preview: 'true' } }
      assert.equal((await library.validateVirtualCluster(options)).spec.engine, 'packed')
      assert.equal((await library.validateVirtualCluster(options)).status, undefined)
      await assert.rejects(library.validateVirtualCluster({ ...options, weight: 0 }), { code: 422 })
      assert.deepEqual(await listNames(), [])

      await using first = await library.createVirtualCluster({ ...options, ttl: '1h' })
      await writeNote(first, 'kept')
      assert.equal((await library.validateVirtualCluster({ ...options, weight: 7 })).spec.weight, 7)
      const second = await library.createVirtualCluster({ ...options, storeLimit: '100Mi' })
      const { spec, status } = second.object
      assert.deepEqual([spec.ttl, spec.weight, status.store.limit], [undefined, 1, '100Mi'])
      await readNote(second, 'kept')
      await assert.rejects(library.createVirtualCluster({ host, name: 'pr' }), { code: 409 })

      await using _other = await library.createVirtualCluster({ host, name: 'other' })
      assert.deepEqual(await listNames({ labelSelector: 'preview=true' }), ['pr'])
      await assert.rejects(
        library.deleteVirtualClusters(host, { labelSelector: '' }),
        /needs a name or a labelSelector/,
      )
      assert.equal((await library.deleteVirtualClusters(host, { labelSelector: 'preview=true' })).length, 1)
      assert.deepEqual(await library.deleteVirtualClusters(host, { name: 'pr' }), [])

      await using _successor = await library.createVirtualCluster({ host, name: 'pr', ttl: '1h' })
      await assert.rejects(library.extendVirtualCluster(first, '1h'), /"pr" was deleted/)
      await first[Symbol.asyncDispose]()
      assert.deepEqual(await listNames(), ['other', 'pr'])
    })

    it('restores from a file and from the encrypted backups on a volume', async () => {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-library-'))
      const [file, identity] = [join(folder.path, 'saved.backup'), join(folder.path, 'key')]
      const key = await generateIdentity()
      writeFileSync(identity, key)
      await using cluster = await library.createVirtualCluster({ host, name: 'saved' })
      await writeNote(cluster, 'before')
      await library.backupVirtualCluster(cluster, file)
      await writeNote(cluster, 'after')
      const encryption = { recipients: [await identityToRecipient(key)] }
      const backup = { schedule: '@yearly', storage: { type: 'volume' }, encryption }
      await library.createVirtualCluster({ host, name: 'saved', upgrade: true, backup })
      const { location } = (await waitForBackup(host.client, 'saved')).backup

      const restored = await library.restoreVirtualCluster({ host, from: file })
      assert.deepEqual(restored.restored, { newerVolumes: [], bindingAdvice: [], lostClaims: 0 })
      await readNote(restored, 'before')
      await assert.rejects(readNote(restored, 'after'), { code: 404 })

      const from = dirname(location)
      assert.deepEqual(
        (await library.listBackups({ host, from })).map((one) => one.location),
        [location],
      )
      await assert.rejects(library.restoreVirtualCluster({ host, from }), /encrypted.*: the option identity/)
      await using copy = await library.restoreVirtualCluster({ host, from, identity, as: 'copy' })
      await readNote(copy, 'after')
    })
  })
}
