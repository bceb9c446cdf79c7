/** The backups of a lost host, and new hosts to restore them on. */
import assert from 'node:assert/strict'
import { createWriteStream, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { gunzipSync, gzipSync } from 'node:zlib'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { restoreBackup, selectBackups } from '../../src/operations/backup/restore.ts'
import { saveBackup } from '../../src/operations/backup/save.ts'
import { asAccount } from './account.ts'
import { eventually } from './eventually.ts'
import { saveVolumes } from './host-backup-tool.ts'
import { at, ManagedHost } from './managers.ts'
import { claimOf, podWithClaim, storageClassOf, VolumeUser } from './volumes.ts'

const { virtualclusters, virtualclusterclasses: classes, persistentvolumeclaims: claims, namespaces } = resources
export const STATE = 'tenantry.dev/state'
const STRICT = { networkPolicy: {}, quota: { pods: '5' } }
export const GOLD = {
  namespaceSelector: { matchLabels: { tier: 'gold' } },
  defaults: { isolation: { podSecurity: 'restricted' } },
}
const dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-host-loss-'))
export const files = { shop: join(dir.path, 'shop'), bank: join(dir.path, 'bank') }
/** What the lost host had. */
export const lost = {}

export async function startSite(isolation = STRICT) {
  const host = await ManagedHost.start()
  const { client } = host
  await client.create(resources.storageclasses, storageClassOf('fast'))
  let running = await host.manager('data', { isolation })
  const lines = []
  const access = {
    client,
    connection: parseKubeconfig(host.kubeconfig),
    again: (words) => `tenantry ${words}`,
    notify: (line) => lines.push(line),
  }
  const serve = (name, where = at) =>
    eventually(`${name} is served`, async () => {
      const { metadata, status } = await client.get(virtualclusters, name, where)
      return status?.phase === 'Running' && running.manager.controlPlane(metadata.uid)?.admin
    })
  return {
    host,
    client,
    lines,
    serve,
    async restart() {
      await running[Symbol.asyncDispose]()
      running = await host.manager('data', { isolation })
    },
    async save(name, file, where = at) {
      const out = createWriteStream(file)
      await saveBackup(access, await client.get(virtualclusters, name, where), out, 60)
      await finished(out.end())
    },
    async restore(file, settings = {}, user = client) {
      const [backup] = await selectBackups(file, file, [])
      return restoreBackup({ ...access, client: user }, backup, { timeoutSeconds: 60, ...settings })
    },
    async remove(name, where = at) {
      await client.delete(virtualclusters, name, where).catch((error) => assert.equal(error.code, 404))
      await eventually(`${name} is gone`, async () =>
        (await client.list(virtualclusters, where)).items.every(({ metadata }) => metadata.name !== name),
      )
    },
    findVolume: async () => new VolumeUser(await serve('shop'), client).mountedVolume('db'),
    listClaims: async () =>
      (await client.list(claims)).items.map(({ metadata }) => [metadata.uid, metadata.deletionTimestamp]),
    async [Symbol.asyncDispose]() {
      await running[Symbol.asyncDispose]()
      await host[Symbol.asyncDispose]()
    },
  }
}

const readLines = (file) => gunzipSync(readFileSync(file)).toString().split('\n')
export const readHeader = (file) => JSON.parse(readLines(file)[0])

/** Returns a file with a changed header. */
export function edit(file, change) {
  const head = readHeader(file)
  change(head)
  writeFileSync(`${file}.edited`, gzipSync(readLines(file).with(0, JSON.stringify(head)).join('\n')))
  return `${file}.edited`
}

/** Fills `files` and `lost`. */
export async function loseHost() {
  await using site = await startSite()
  lost.id = (await site.host.create('shop')).metadata.uid
  await site.client.create(namespaces, { metadata: { name: 'finance', labels: { tier: 'gold' } } })
  const annotations = { 'tenantry.dev/is-default-class': 'true' }
  const apiVersion = 'tenantry.dev/v1alpha1'
  const gold = { apiVersion, kind: 'VirtualClusterClass', metadata: { name: 'gold', annotations }, spec: GOLD }
  await site.client.create(classes, gold)
  const bank = { apiVersion, kind: 'VirtualCluster', metadata: { name: 'bank' }, spec: { className: 'gold' } }
  await site.client.create(virtualclusters, bank, { namespace: 'finance' })
  const shop = await site.serve('shop')
  await eventually('the class is mirrored', () => shop.get(resources.storageclasses, 'fast'))
  await new VolumeUser(shop, site.client).bind(claimOf('data'))
  await eventually('a pod is admitted', () =>
    shop.create(resources.pods, podWithClaim('db', 'data'), { namespace: 'default' }),
  )
  lost.volume = await site.findVolume()
  await site.serve('bank', { namespace: 'finance' })
  await site.save('shop', files.shop)
  await site.save('bank', files.bank, { namespace: 'finance' })
  lost.volumes = await saveVolumes(site.client)
}

export const removeFiles = () => dir.remove()

/** Returns the client of a user who manages virtual clusters and may read neither Leases nor classes. */
export async function createUser({ client, host }, t) {
  const rules = [
    { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['*'] },
    { apiGroups: [''], resources: ['secrets', 'namespaces'], verbs: ['get'] },
  ]
  const metadata = { name: 'user' }
  await client.create(resources.serviceaccounts, { metadata }, at)
  await client.create(resources.clusterroles, { metadata, rules })
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'user' }
  const subjects = [{ kind: 'ServiceAccount', name: 'user', ...at }]
  await client.create(resources.clusterrolebindings, { metadata, roleRef, subjects })
  const user = new HttpsClient(parseKubeconfig(await asAccount(client, host.kubeconfig, at.namespace, 'user')))
  t.after(() => user.close())
  await eventually('the binding applies', () => user.list(virtualclusters))
  return user
}
