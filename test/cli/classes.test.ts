/** Classes on the host of `tenantry up`, with the commands of a user. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { loadKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { end, Tenantry } from '../support/tenantry.ts'

test('an option of create overrides the class, a restored copy keeps the class and its own fields, and import follows the class', async () => {
  await using parts = new AsyncDisposableStack()
  const cli = parts.use(new Tenantry())
  const [data, backup] = [join(cli.home, 'data'), join(cli.home, 'backup')]
  const { child } = await cli.start(`up --nodes 1 --data-dir ${data} --kubernetes-dir ${cli.home}`)
  parts.defer(async () => void (await end(child, 'SIGTERM')))
  const host = new HttpsClient(await loadKubeconfig({ path: join(data, 'host.kubeconfig') }))
  parts.defer(() => host.close())
  const run = async (words: string) => {
    const { code, stdout, stderr } = await cli.run(words)
    assert.equal(code, 0, stderr)
    return stdout
  }

  const pinned = await cli.run('create pinned --kubernetes-version v1.36.1')
  assert.ok(pinned.code === 1 && pinned.stderr.includes(join(cli.home, 'v1.36.1')), pinned.stderr)

  const spec = { defaults: { placement: 'single', nodeView: 'all', weight: 9 }, rules: { ingressClasses: ['public'] } }
  await host.create(resources.virtualclusterclasses, { metadata: { name: 'team' }, spec })
  const created = await cli.run('create a --class team --placement namespaces --sleep-wake-on-traffic')
  assert.equal(created.code, 0, created.stderr)
  assert.match(created.stderr, /^warning: rule ingressClasses: the host cluster has no IngressClass public/m)
  assert.match(created.stderr, /^warning: virtual cluster "a" never sleeps/m)
  const body = {
    apiVersion: 'tenantry.dev/v1alpha1',
    kind: 'VirtualCluster',
    metadata: { name: 'a' },
    spec: { weight: 1 },
  }
  await host.patch(
    resources.virtualclusters,
    'a',
    { type: 'apply', body },
    { namespace: 'tenantry', fieldManager: 'git' },
  )
  await run(`backup a -o ${backup}`)
  assert.match((await cli.run(`restore ${backup} other/a`)).stderr, /has no virtual cluster "other\/a"/)
  await run(`restore ${backup} tenantry/a --as tenantry/b`)
  const status = await run('status b')
  for (const line of [
    /^Class: +team$/m,
    /^Placement: +namespaces$/m,
    /^Weight: +1$/m,
    /^Node view: +all$/m,
    /^Sleep: +wakeOnTraffic: true$/m,
    /^Rules: +ingressClasses: \["public"\]$/m,
  ])
    assert.match(status, line)

  await host.create(resources.virtualclusterclasses, {
    metadata: { name: 'own' },
    spec: { defaults: { nodes: 'own' } },
  })
  const report = await run(
    `import d --class own --from-kubeconfig ${join(data, 'host.kubeconfig')} --exclude-namespaces tenantry --exclude-resources virtualclusterclasses.tenantry.dev -o json`,
  )
  assert.ok(JSON.parse(report).copied['storageclasses.storage.k8s.io'] > 0, report)

  const { code, stderr } = await cli.run('create c --class taem')
  assert.equal(code, 1)
  assert.match(stderr, /spec\.className: there is no VirtualClusterClass "taem"/)
})
