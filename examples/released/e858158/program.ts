/** The exports and types that commit e858158 added. Never adapt this file to a change. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCluster, createVirtualCluster, defaultRules, resources } from 'tenantry'
import type { AddedUser, Client, HostCluster, HostRules, List, Log, User } from 'tenantry'
import * as inProcess from 'tenantry/in-process'

/** As client libraries declare it: no index signature, everything optional. */
interface Pod {
  metadata?: { name?: string; creationTimestamp?: Date }
  spec?: { containers: { name: string; image?: string }[] }
}

const at = { namespace: 'default' }
const createPod = <T extends object>(client: Client, pod: T): Promise<T> => client.create(resources.pods, pod, at)

const require = createRequire(import.meta.url)
assert.equal(typeof require('tenantry').createCluster, 'function')
assert.equal(require('tenantry/in-process').createCluster, inProcess.createCluster)

const folder = mkdtempSync(join(tmpdir(), 'tenantry-released-'))
const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true }
writeFileSync(
  join(folder, 'widgets.yaml'),
  `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`,
)
const rules: Partial<HostRules> = { annotations: [...defaultRules.annotations, 'example.com/*'] }
const log: Log = { debug() {}, info() {}, warn() {}, error() {} }
const host: HostCluster = await createCluster({ nodes: 1, crds: [folder], rules, log })
const { client, close, kubeconfig } = { ...host }
await client.create(widgets, { metadata: { name: 'a' } }, at)

const typed: Pod = { metadata: { name: 'typed' }, spec: { containers: [{ name: 'c', image: 'i' }] } }
const inferred = await client.create(resources.pods, typed, { ...at, dryRun: true })
assert.ok(inferred.metadata?.creationTimestamp satisfies Date | undefined)
await createPod(client, typed)
await client.update<{ metadata: { name?: string } }>(widgets, await client.get(widgets, 'a', at))
const literal = await client.create(
  resources.pods,
  { metadata: { name: 'literal' }, spec: { containers: [{ name: 'c', image: 'i' }] } },
  at,
)
assert.deepEqual([literal.metadata.name.length, ...literal.spec.containers.map(({ name }) => name)], [7, 'c'])
const pods: List<Pod> = await client.list<Pod>(resources.pods, at)
assert.equal(pods.items.length, 2)

const tenant = await createVirtualCluster({
  host,
  name: 'a',
  crds: folder,
  isolation: { profile: 'shared', quota: { pods: '5' } },
})
const allowed: string | undefined = tenant.object.spec.isolation?.quota?.['pods']
assert.equal(allowed, '5')
const alice: User = { name: 'alice', groups: ['readers'] }
const added: AddedUser = await tenant.addUser(alice)
await assert.rejects(added.client.list(widgets, at), /User "alice" cannot list/)
await tenant.close()

writeFileSync(join(folder, 'config'), kubeconfig)
const existing = await createCluster({ existing: { kubeconfig: join(folder, 'config') } })
assert.equal((await existing.client.list(widgets, at)).items.length, 1)
await existing.close()
await close()
rmSync(folder, { recursive: true })

await using local: inProcess.HostCluster = await inProcess.createCluster({ nodes: 0, rules: inProcess.defaultRules })
assert.ok(local instanceof inProcess.HostCluster)
await using virtual = await inProcess.createVirtualCluster({ host: local, name: 'a' })
await assert.rejects(virtual.client.get(inProcess.resources.pods, 'absent', at), inProcess.StatusError)
