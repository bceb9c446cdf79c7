/**
 * `tenantry install` and `uninstall` as a host administrator uses them, on the embedded cluster with simulated nodes.
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { createCluster, type HostCluster } from '../../src/index.ts'
import { CLAIM_FINALIZER, setClaimFinalizer } from '../../src/manager/api/deletion.ts'
import { lacksImage } from '../../src/operations/unpublished-image.ts'
import { readOwnVersion } from '../../src/operations/version.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { freePort } from '../support/processes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'tenantry' }

suite('an installation', () => {
  const cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host.kubeconfig')
  let host: HostCluster
  const run = (words: string) => cli.run(`${words} --kubeconfig ${kubeconfig}`)

  before(async () => {
    host = await createCluster({ nodes: 1 })
    writeFileSync(kubeconfig, host.kubeconfig)
  })
  after(async () => {
    await host[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('foreign objects are rejected before anything is created', async () => {
    const other = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'tenantry' } }
    await host.client.create(resources.serviceaccounts, other, { namespace: 'default' })
    const { stderr, code } = await run('install --namespace default')
    assert.equal(code, 1)
    assert.match(
      stderr,
      /: ServiceAccount default\/tenantry exists and is not managed by Tenantry\nDelete or rename it/,
    )
    assert.deepEqual(
      (await host.client.list(resources.clusterroles, { labelSelector: 'tenantry.dev/component' })).items,
      [],
    )
  })

  test('a clone says how to build the image, and installs nothing if the real nodes lack it', async (t) => {
    const images = [{ names: ['docker.io/library/nginx:1'] }]
    await host.client.create(resources.nodes, { metadata: { name: 'real' }, status: { images } })
    t.after(() => host.client.delete(resources.nodes, 'real'))
    const { stderr, code } = await run('install --no-wait')
    assert.equal(code, 2)
    assert.match(stderr, /--image is required: this build is not a release[^]*npm run image/)
    await assert.rejects(host.client.get(resources.namespaces, 'tenantry'), /not found/)

    const printed = await run('install --dry-run')
    assert.equal(printed.code, 0)
    assert.match(printed.stderr, /^warning: this build is not a release/m)

    const body = { status: { images: [{ names: [`docker.io/library/tenantry:${readOwnVersion()}`] }] } }
    await host.client.patch(resources.nodes, 'real', { type: 'merge', body }, { subresource: 'status' })
    assert.equal(await lacksImage(host.client, `tenantry:${readOwnVersion()}`), false)
  })

  test('installs, and prints what it created', async () => {
    const { stderr, code } = await run('install --image registry.example/tenantry:1.2.3')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^Namespace tenantry created$/m)
    assert.match(stderr, /^StatefulSet tenantry\/tenantry created$/m)
    assert.match(stderr, /^tenantry \S+ is ready; next: tenantry create NAME$/m)
    const pod = await host.client.get(resources.pods, 'tenantry-0', at)
    assert.equal(pod['spec'].containers[0].image, 'registry.example/tenantry:1.2.3')
  })

  test('the same again changes nothing', async () => {
    const { stderr, code } = await run('install --image registry.example/tenantry:1.2.3')
    assert.equal(code, 0, stderr)
    assert.doesNotMatch(stderr, / (created|changed|removed)$/m)
  })

  test('an upgrade changes what is another one, and removes what is no longer wanted', async () => {
    const { stderr, code } = await run(
      'install --image registry.example/tenantry:1.3 --set podDisruptionBudget.enabled=false',
    )
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^StatefulSet tenantry\/tenantry changed$/m)
    assert.match(stderr, /^PodDisruptionBudget tenantry\/tenantry removed$/m)
    const pod = await host.client.get(resources.pods, 'tenantry-0', at)
    assert.equal(pod['spec'].containers[0].image, 'registry.example/tenantry:1.3')
  })

  test('there is one installation for all namespaces', async () => {
    const { stderr, code } = await run('install --namespace other')
    assert.equal(code, 1)
    assert.match(
      stderr,
      /belongs to the installation in namespace tenantry\nUpgrade that installation with "tenantry install --namespace tenantry"\.$/m,
    )
    assert.ok(!(await host.client.list(resources.namespaces)).items.some(({ metadata }) => metadata.name === 'other'))
  })

  test('fields that others have changed are left to them', async () => {
    const body = { spec: { template: { spec: { terminationGracePeriodSeconds: 5 } } } }
    const query = { ...at, fieldManager: 'somebody' }
    await host.client.patch(workloads.statefulsets, 'tenantry', { type: 'merge', body }, query)
    const rejected = await run('install')
    assert.equal(rejected.code, 1)
    assert.match(rejected.stderr, /conflict with "somebody".*terminationGracePeriodSeconds\n.*--force-conflicts/)
    const forced = await run('install --force-conflicts')
    assert.equal(forced.code, 0, forced.stderr)
  })

  test("the manager works with its ServiceAccount's permissions", async () => {
    const own = join(cli.home, 'own.kubeconfig')
    writeFileSync(own, await asAccount(host.client, host.kubeconfig, 'tenantry', 'tenantry'))
    const port = await freePort()
    const { child } = await cli.start(`manager --kubeconfig ${own} --store memory --probe-port ${port}`)
    // A slow response from the host makes the manager briefly unready.
    const response = await eventually('the manager is ready', async () => {
      const probe = await fetch(`http://127.0.0.1:${port}/readyz`)
      const text = await probe.text()
      return probe.status === 200 && text
    })
    assert.equal(response, 'ok started\nok host\nok store\n')
    const created = await run('create team-a')
    assert.equal(created.code, 0, created.stderr)
    const rejected = await run('uninstall')
    assert.equal(rejected.code, 1)
    assert.match(rejected.stderr, /a virtual cluster exists: tenantry\/team-a\nDelete them with/)
    await assert.rejects(host.client.delete(resources.namespaces, 'tenantry'), /Remove Tenantry first/)
    const protect = (deletionProtection: boolean) =>
      host.client.patch(
        resources.virtualclusters,
        'team-a',
        { type: 'merge', body: { spec: { deletionProtection } } },
        at,
      )
    await protect(true)
    assert.match((await run('uninstall --delete-virtual-clusters')).stderr, /team-a has deletionProtection, so nothing/)
    await protect(false)
    await setClaimFinalizer(
      host.client,
      await host.client.get(resources.persistentvolumeclaims, 'tenantry-data', at),
      true,
    )
    const { code, stderr } = await run('uninstall --delete-virtual-clusters')
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^virtual cluster tenantry\/team-a deleted$/m)
    assert.match(stderr, /^PersistentVolumeClaim tenantry\/tenantry-data is kept/m)
    assert.equal(await end(child, 'SIGTERM'), 0)
  })

  test('nothing is left but the volume', async () => {
    assert.deepEqual((await host.client.list(workloads.statefulsets, at)).items, [])
    const claims = (await host.client.list(resources.persistentvolumeclaims, at)).items
    assert.equal(claims.length, 1)
    assert.ok(!claims[0]!.metadata.finalizers?.includes(CLAIM_FINALIZER))
    // Another controller still holds a finalizer.
    const body = { metadata: { finalizers: ['example.com/backup'] } }
    await host.client.patch(resources.persistentvolumeclaims, claims[0]!.metadata.name!, { type: 'merge', body }, at)
    assert.equal((await run('uninstall --delete-data')).code, 0)
    assert.equal((await run('uninstall')).code, 3)
  })
})
