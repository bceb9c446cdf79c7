/** The options of an installation across upgrades, failures, printed manifests and `uninstall`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { createCluster, type HostCluster } from '../../src/index.ts'
import { applyAll } from '../../src/install/apply.ts'
import { getInstalledKind } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions, toValues, type ChosenOptions } from '../../src/install/values.ts'
import { applyInstallation } from '../../src/operations/install.ts'
import { readInstalledOptions } from '../../src/operations/installed-options.ts'
import { uninstall } from '../../src/operations/uninstall.ts'
import { readOwnVersion } from '../../src/operations/version.ts'
import { Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'tenantry' }
const version = readOwnVersion()
/** The CRDs and their policies take most of the time of an installation. */
const QUICK = { 'crd.install': false, 'dns.replicas': 0 }
const OPTIONS = { ...QUICK, 'database.existingSecret': 'db', replicas: 3, extraArgs: ['--isolation=dedicated'] }

suite('the options of an installation', () => {
  const cli = new Tenantry()
  const kubeconfig = join(cli.home, 'host.kubeconfig')
  let host: HostCluster
  let labeled
  const messages: string[] = []
  before(async () => {
    host = await createCluster({ nodes: 0 })
    labeled = { client: host.client, label: 'the host', notify: (text: string) => messages.push(text) }
    writeFileSync(kubeconfig, host.kubeconfig)
  })
  after(async () => {
    await host[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  const run = async (words: string) => {
    const result = await cli.run(`install --no-wait ${words} --kubeconfig ${kubeconfig}`)
    assert.equal(result.code, 0, result.stderr)
    return result
  }
  const install = (chosen: ChosenOptions, more = {}) => {
    const namespaceObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'tenantry' } }
    const request = { namespaceObject, version, chosen, dryRun: false, force: false, ...more }
    return applyInstallation(labeled, resolveOptions(toValues(chosen)), request)
  }
  /** Applies the objects as the builds that stored no options did. */
  const installAsEarlierBuild = (chosen: ChosenOptions) =>
    applyAll(
      host.client,
      renderObjects(resolveOptions(toValues(chosen)), { ...at, version, serves: () => false }),
      [],
      { force: true },
    )
  const read = async () => (await readInstalledOptions(labeled, 'tenantry', false))?.options
  const getManager = () => host.client.get(workloads.statefulsets, 'tenantry', at)
  const remove = () => uninstall(labeled, { ...at, timeoutSeconds: 60, deletesClusters: false, deletesData: true })

  test('an upgrade that names only the image keeps the others, and prints the difference', async () => {
    await install(OPTIONS)
    const { stderr } = await run('--image registry.example/tenantry:2')
    assert.match(stderr, /^option image\.tag: "" -> "2"$/m)
    assert.match(stderr, /^option database\.existingSecret: "db" \(kept\)$/m)
    const { replicas, template } = (await getManager())['spec']
    const [{ image, args }] = template.spec.containers
    assert.deepEqual([replicas, image], [3, 'registry.example/tenantry:2'])
    assert.ok(args.includes('--store=postgres') && args.includes('--isolation=dedicated'), args.join(' '))
  })

  test('printed manifests have the stored options, and store their own once kubectl applies them', async () => {
    const { stdout } = await run('--dry-run -o json --unset image,replicas --set networkPolicy.enabled=true')
    assert.equal((await read())!['replicas'], 3)
    for (const body of JSON.parse(stdout).items.slice(1)) {
      const query = { fieldManager: 'kubectl', ...(body.metadata.namespace && at) }
      await host.client.patch(
        getInstalledKind(body).resource,
        body.metadata.name,
        { type: 'apply', body, force: true },
        query,
      )
    }
    const { replicas: _, ...others } = OPTIONS
    assert.deepEqual(await read(), { ...others, 'networkPolicy.enabled': true })
  })

  test('a server dry run and a rejected upgrade store nothing', async () => {
    await install(OPTIONS, { force: true })
    await install({ ...OPTIONS, replicas: 2 }, { dryRun: true })
    await assert.rejects(install({ ...OPTIONS, tolerations: [{ operator: 'Sometimes' }] }), /Sometimes/)
    assert.deepEqual(await read(), OPTIONS)
  })

  test('the objects count after an earlier build has changed them, without what others have added', async () => {
    const changed = { ...QUICK, 'database.existingSecret': 'other', replicas: 3, podLabels: { own: 'yes' } }
    await installAsEarlierBuild(changed)
    const metadata = { labels: { added: 'yes' } }
    await host.client.patch(
      workloads.statefulsets,
      'tenantry',
      { type: 'merge', body: { metadata, spec: { template: { metadata } } } },
      at,
    )
    assert.deepEqual(await read(), changed)
    assert.match(messages.at(-2)!, /^warning: .* option extraArgs: \["--isolation=dedicated"\] -> \[\]$/)
  })

  test('podCIDRs outlives a rollback to a build without that option, but not an interrupted removal', async () => {
    const podCIDRs = ['198.19.0.0/16']
    await install({ ...OPTIONS, podCIDRs }, { force: true })
    const { data } = await host.client.get(resources.secrets, 'tenantry-options', at)
    await installAsEarlierBuild(OPTIONS)
    assert.deepEqual(await read(), { ...OPTIONS, podCIDRs })

    await install(OPTIONS)
    await host.client.patch(resources.secrets, 'tenantry-options', { type: 'merge', body: { data } }, at)
    assert.deepEqual(await read(), OPTIONS)
    await host.client.delete(resources.secrets, 'tenantry-options', at)
  })

  test('uninstall keeps the options, also those that only the objects had, until --reset-values', async () => {
    await installAsEarlierBuild(OPTIONS)
    await remove()
    assert.deepEqual(await read(), OPTIONS)
    const { stderr } = await run('--reset-values --set crd.install=false,dns.replicas=0')
    assert.match(stderr, /^option database\.existingSecret: "db" -> ""$/m)
    assert.deepEqual(await read(), QUICK)
  })

  test('an installation with neither stored options nor a StatefulSet is rejected with the flags to repeat', async () => {
    await install({ ...QUICK, 'networkPolicy.enabled': true })
    await host.client.delete(resources.secrets, 'tenantry-options', at)
    await host.client.delete(workloads.statefulsets, 'tenantry', at)
    await assert.rejects(read(), { hint: /tenantry install --reset-values --set 'networkPolicy\.enabled=true'$/ })
  })

  test('the first format of the Secret stays readable', async () => {
    const text = '{"version":"0.1.0","options":{"database.existingSecret":"db","resources":{"limits":null}}}'
    const secret = { metadata: { name: 'tenantry-options' }, stringData: { 'options.json': text } }
    await host.client.create(resources.secrets, secret, at)
    assert.deepEqual(await read(), { 'database.existingSecret': 'db', resources: { limits: null } })
  })
})
