/** `tenantry import` from a real control plane with CRDs and a Helm release, into a virtual cluster of `tenantry up`. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { promisify } from 'node:util'
import { loadAll } from 'js-yaml'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { forEachLimited } from '../../src/controllers/batches.ts'
import { discover } from '../../src/controllers/discovery.ts'
import { startCluster } from '../../src/operations/import/steps.ts'
import { realServer } from '../clients/servers.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'
import { Processes } from '../support/processes.ts'
import { goProgram } from '../support/programs.ts'
import { bin, end, Tenantry } from '../support/tenantry.ts'

const CHART = join(import.meta.dirname, '../clients/charts/shop')
const DATABASES = {
  group: 'example.com',
  version: 'v1alpha1',
  resource: 'databases',
  kind: 'Database',
  namespaced: true,
}
const IMPORTER = 'system:serviceaccount:default:importer'
/** More than one page. */
const CONFIG_MAPS = 510
const [inData, inShop, onHost] = [{ namespace: 'data' }, { namespace: 'shop' }, { namespace: 'tenantry' }]

const helmProgram = goProgram('helm4')
const skip = skipWithout(findControlPlane(), 'a control plane') || skipWithout(helmProgram, 'helm4')

suite('import from kube-apiserver', { skip }, () => {
  const cleanup = new AsyncDisposableStack()
  const cli = cleanup.use(new Tenantry())
  const file = (name, text) => {
    if (text !== undefined) writeFileSync(join(cli.home, name), text)
    return join(cli.home, name)
  }
  const connect = (kubeconfig) => cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
  const helm = async (kubeconfig, words) => {
    const env = { PATH: process.env['PATH'], HOME: cli.home, KUBECONFIG: kubeconfig }
    return (await promisify(execFile)(helmProgram, [...words.split(' '), '--namespace=shop'], { env })).stdout
  }
  const runImport = (words) => cli.run(`import ${words} --from-kubeconfig ${file('importer')}`)
  const namesOf = async (client, resource, where) =>
    (await client.list(resource, where)).items.map(({ metadata }) => metadata.name)
  let source, host, tenant, result, report

  async function connectTenant(name) {
    const { data } = await host.get(resources.secrets, `${name}-kubeconfig`, onHost)
    return connect(readFileSync(file(name, Buffer.from(data.kubeconfig, 'base64')), 'utf8'))
  }

  async function fillSource(kubeconfig) {
    const served = (await discover(source)).resources
    const apply = (object) =>
      source.patch(
        served.find(({ kind }) => kind === object.kind) ?? DATABASES,
        object.metadata.name,
        { type: 'apply', body: object, force: true },
        { namespace: object.metadata.namespace, fieldManager: 'test' },
      )
    for (const object of loadAll(readFileSync(join(import.meta.dirname, 'import/source.yaml'), 'utf8')))
      await apply(object)
    await Promise.all([
      helm(kubeconfig, `install web ${CHART} --create-namespace --timeout=170s`),
      forEachLimited([...Array(CONFIG_MAPS).keys()], (index) =>
        source.create(resources.configmaps, { metadata: { name: `many-${index}` } }, { namespace: 'default' }),
      ),
    ])
    const database = await eventually('the CRD is served', () =>
      source.create(DATABASES, { metadata: { name: 'orders' }, spec: { size: 1 } }, inData),
    )
    await source.update(DATABASES, { ...database, status: { externalId: 'db-17' } }, { subresource: 'status' })
    const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }) => [{ apiVersion, kind, name, uid }]
    const password = { metadata: { name: 'password', ownerReferences: ownedBy(database) }, stringData: { a: 'b' } }
    await source.create(resources.secrets, password, inData)
    const set = await source.get(resources.statefulsets, 'db', inData)
    await source.create(resources.configmaps, { metadata: { name: 'of-set', ownerReferences: ownedBy(set) } }, inData)
    await eventually('the claim is bound and the token is issued', async () => {
      const claim = await source.get(resources.persistentvolumeclaims, 'data-db-0', inData)
      return claim.status.phase === 'Bound' && (await source.get(resources.secrets, 'token', inData)).data?.token
    })
    // Neither webhook has a server, as in a copy whose pods have not started.
    const service = { namespace: 'data', name: 'public', port: 80 }
    await apply({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'strict' },
      webhooks: [
        {
          name: 'strict.example.com',
          clientConfig: { service },
          namespaceSelector: { matchLabels: { team: 'data' } },
          rules: [
            {
              apiGroups: ['*'],
              apiVersions: ['*'],
              operations: ['CREATE', 'UPDATE'],
              resources: ['configmaps', 'statefulsets', 'databases'],
            },
          ],
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    })
    const conversion = { strategy: 'Webhook', webhook: { clientConfig: { service }, conversionReviewVersions: ['v1'] } }
    await source.patch(resources.customresourcedefinitions, 'databases.example.com', {
      type: 'merge',
      body: { spec: { conversion } },
    })
  }

  before(async () => {
    const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata', users: [IMPORTER] }] }
    const audit = [`--audit-policy-file=${file('policy', JSON.stringify(policy))}`, `--audit-log-path=${file('audit')}`]
    const server = cleanup.use(await realServer({ apiserver: audit }))
    const nodes = [bin, 'nodes', '--kubeconfig', server.kubeconfig, '--nodes', '1']
    cleanup.use(new Processes()).start('nodes', process.execPath, nodes, file('nodes.log'))
    const { child } = await cli.start('up --store memory --port 0')
    cleanup.defer(() => end(child, 'SIGTERM'))
    host = connect(readFileSync(join(cli.home, '.local/share/tenantry/host.kubeconfig'), 'utf8'))
    const kubeconfig = readFileSync(server.kubeconfig, 'utf8')
    source = connect(kubeconfig)
    await fillSource(server.kubeconfig)
    file('importer', await asAccount(source, kubeconfig, 'default', 'importer'))

    result = await runImport('shop -o json')
    assert.equal(result.code, 0, result.stderr + result.stdout)
    report = JSON.parse(result.stdout)
    tenant = await connectTenant('shop')
  })
  after(() => cleanup.disposeAsync())

  test('the command shows progress, says that volume data is not copied, and reports what it skipped', () => {
    assert.match(result.stderr, /^reading resources: (\d+)\/\1$/m)
    assert.match(result.stderr, /^copying workloads: 4\/4$/m)
    assert.match(result.stderr, /^volume data is not copied/m)
    assert.deepEqual(report.failed, [])
    const reasonOf = (resource, name) =>
      report.skipped.find((one) => one.resource === resource && (!name || one.objects.includes(name)))?.reason
    assert.match(reasonOf('pods', 'data/db-0'), /controller creates them again/)
    assert.match(reasonOf('persistentvolumes'), /volume data/)
    assert.match(reasonOf('nodes'), /nodes of the source/)
    assert.match(reasonOf('clusterroles.rbac.authorization.k8s.io', 'cluster-admin'), /has its own/)
    assert.match(reasonOf('serviceaccounts', 'kube-system/deployment-controller'), /control plane/)
  })

  test('lists of several pages are copied whole', async () => {
    const names = await namesOf(tenant, resources.configmaps, { namespace: 'default' })
    assert.equal(names.filter((name) => name.startsWith('many-')).length, CONFIG_MAPS)
  })

  test('custom resources keep their status, although their conversion webhook has no server', async () => {
    const { spec, status } = await tenant.get(DATABASES, 'orders', inData)
    assert.deepEqual({ spec, status }, { spec: { size: 1 }, status: { externalId: 'db-17' } })
  })

  test('owner references name the copies of their owners', async () => {
    for (const [resource, name, ownerResource, ownerName, where] of [
      [resources.secrets, 'password', DATABASES, 'orders', inData],
      [resources.configmaps, 'of-set', resources.statefulsets, 'db', inData],
      [
        resources.replicasets,
        (await namesOf(source, resources.replicasets, inShop))[0],
        resources.deployments,
        'web',
        inShop,
      ],
    ]) {
      const { ownerReferences } = (await tenant.get(resource, name, where)).metadata
      const owner = await tenant.get(ownerResource, ownerName, where)
      assert.deepEqual(
        ownerReferences.map(({ uid }) => uid),
        [owner.metadata.uid],
        name,
      )
    }
  })

  test('workloads run each pod once, and a finished Job starts none', async () => {
    const pods = await eventually('four pods run', async () => {
      const { items } = await tenant.list(resources.pods)
      return items.filter(({ status }) => status.phase === 'Running').length >= 4 && items
    })
    const names = pods.map(({ metadata }) => metadata.name.replace(/^web-\w+-\w+$/, 'web')).toSorted()
    assert.deepEqual(names, ['bare', 'db-0', 'web', 'web'])
    for (const resource of [resources.replicasets, resources.controllerrevisions])
      assert.deepEqual(await namesOf(tenant, resource), await namesOf(source, resource))
    const [job, original] = await Promise.all(
      [tenant, source].map((one) => one.get(resources.jobs, 'web-pre-install', inShop)),
    )
    assert.equal(job.spec.suspend, false)
    assert.deepEqual(job.status.conditions, original.status.conditions)
  })

  test('Services get addresses of the host, and claims get new volumes', async () => {
    const { spec } = await tenant.get(resources.services, 'public', inData)
    assert.notEqual(spec.clusterIP, '10.96.200.200')
    assert.equal((await tenant.get(resources.services, 'db', inData)).spec.clusterIP, 'None')
    const original = await source.get(resources.persistentvolumeclaims, 'data-db-0', inData)
    const claim = await eventually('the claim is bound', async () => {
      const now = await tenant.get(resources.persistentvolumeclaims, 'data-db-0', inData)
      return now.status.phase === 'Bound' && now
    })
    assert.notEqual(claim.spec.volumeName, original.spec.volumeName)
  })

  test('a token Secret gets a token of the virtual cluster, and the default account keeps its pull secrets', async () => {
    const token = await eventually(
      'a token',
      async () => (await tenant.get(resources.secrets, 'token', inData)).data?.token,
    )
    assert.notEqual(token, (await source.get(resources.secrets, 'token', inData)).data.token)
    assert.deepEqual((await tenant.get(resources.serviceaccounts, 'default', inData)).imagePullSecrets, [
      { name: 'registry' },
    ])
  })

  test('a webhook without a server does not block the import, and is in force afterwards', async () => {
    await assert.rejects(
      tenant.create(resources.configmaps, { metadata: { name: 'late' } }, inData),
      /strict\.example\.com/,
    )
  })

  test('helm upgrade and helm rollback work on the imported release', async () => {
    await helm(file('shop'), `upgrade web ${CHART} --set message=moved,replicas=3 --wait=watcher --timeout=170s`)
    assert.equal((await tenant.get(resources.configmaps, 'web', inShop)).data.message, 'moved')
    assert.equal((await tenant.get(resources.deployments, 'web', inShop)).spec.replicas, 3)
    await helm(file('shop'), 'rollback web 1')
    assert.equal((await tenant.get(resources.configmaps, 'web', inShop)).data.message, 'hello')
  })

  test('an import never writes into another virtual cluster', async () => {
    const { code, stderr } = await runImport('shop')
    assert.equal(code, 1)
    assert.match(stderr, /already exists in namespace "tenantry"\nAn import never changes another virtual cluster/)
    assert.equal((await tenant.get(resources.configmaps, 'web', inShop)).data.revision, '1')
  })

  test('rejected objects fail the import, which continues once the cause is fixed, and only then adds initial content', async () => {
    const inline = ['web', 'added']
      .map((name) =>
        JSON.stringify({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name, ...inShop },
          data: { message: 'initial' },
        }),
      )
      .join('\n---\n')
    // The chart is never installed, because the source has its release.
    const init = { manifests: [{ inline }], charts: [{ name: 'web', ...inShop, archive: 'AAAA' }] }
    const values = file('small.yaml', JSON.stringify({ init, kubeconfigSecrets: [{ name: 'for-gitops' }] }))
    const words = `small -f ${values} --exclude-namespaces default,data --set isolation.quota.services=0`
    const readReasons = async () => {
      const { conditions } = (await host.get(resources.virtualclusters, 'small', onHost)).status
      return ['Initialized', 'KubeconfigsWritten']
        .map((type) => conditions.find((one) => one.type === type)?.reason)
        .join()
    }
    const first = await runImport(words)
    assert.equal(first.code, 1, first.stderr)
    assert.match(first.stdout, /^FAILED .*\nservices +1 .*exceeded quota.*\(shop\/web\)$/m)
    assert.match(first.stderr, /Run the same command again/)
    const body = { spec: { isolation: { quota: { services: '5' } } } }
    const { metadata } = await host.patch(resources.virtualclusters, 'small', { type: 'merge', body }, onHost)
    await eventually('the quota applies', async () => {
      const { status } = await host.get(resources.virtualclusters, 'small', onHost)
      return status.observedGeneration === metadata.generation
    })
    assert.equal(await readReasons(), 'Importing,Importing')
    assert.ok(!(await namesOf(host, resources.secrets, onHost)).includes('for-gitops'))
    const second = await runImport(words)
    assert.equal(second.code, 0, second.stderr + second.stdout)
    const small = await connectTenant('small')
    assert.deepEqual(await namesOf(small, resources.services, inShop), ['web'])
    assert.ok(!(await namesOf(small, resources.namespaces)).includes('data'))
    assert.doesNotMatch(second.stdout, /exist with other values/)
    await eventually('the hold ends', async () => (await readReasons()) === 'Applied,Written')
    assert.equal((await small.get(resources.configmaps, 'web', inShop)).data.message, 'hello')
    assert.equal((await small.get(resources.configmaps, 'added', inShop)).data.message, 'initial')
    assert.ok(!(await namesOf(small, resources.configmaps, { namespace: 'kube-system' })).includes('tenantry-imported'))
  })

  test('a missing StorageClass fails a dry run, and an import before it creates the virtual cluster', async () => {
    const spec = {
      storageClassName: 'gp2',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    }
    await source.create(resources.persistentvolumeclaims, { metadata: { name: 'late' }, spec }, inShop)
    for (const words of ['blocked --dry-run', 'blocked']) {
      const { code, stdout, stderr } = await runImport(words)
      assert.equal(code, 1, stderr)
      assert.match(stdout, /^persistentvolumeclaims +1 .*no StorageClass "gp2" \(it has: standard\)/m)
    }
    assert.ok(!(await namesOf(host, resources.virtualclusters)).includes('blocked'))
  })

  test('a kind that the Kubernetes version lacks fails a dry run and an import, also under a class', async () => {
    await source.create(resources.deviceclasses, { metadata: { name: 'gpu' }, spec: {} })
    const spec = { defaults: { kubernetes: { version: 'v1.33' } } }
    await host.create(resources.virtualclusterclasses, { metadata: { name: 'older' }, spec })
    const unserved = /^deviceclasses\.resource\.k8s\.io +1 .*does not serve this resource/m
    for (const flags of ['--set kubernetes.version=v1.33 --dry-run', '--class older --dry-run', '--class older']) {
      const { code, stdout, stderr } = await runImport(`older ${flags}`)
      assert.equal(code, 1, stderr)
      assert.match(stdout, unserved)
    }
    assert.doesNotMatch((await runImport('older --set kubernetes.version=v1.34 --dry-run')).stdout, unserved)
    assert.ok(!(await namesOf(host, resources.virtualclusters)).includes('older'))
  })

  test('an import and its dry run fail for a missing class, and create nothing', async () => {
    for (const words of ['classless --class nope --dry-run', 'classless --class nope']) {
      const { code, stderr } = await runImport(words)
      assert.equal(code, 1, stderr)
      assert.match(stderr, /there is no VirtualClusterClass "nope"/)
    }
    assert.ok(!(await namesOf(host, resources.virtualclusters)).includes('classless'))
  })

  test('an import forks nothing, also if the class is unknown until the virtual cluster exists', async () => {
    assert.match((await runImport('forked --set from.name=shop')).stderr, /spec\.from: an import needs an empty/)
    const spec = { defaults: { from: { name: 'shop' } } }
    await host.create(resources.virtualclusterclasses, { metadata: { name: 'forks' }, spec })
    const metadata = { name: 'forked', ...onHost, annotations: { 'tenantry.dev/importing-from': 'a' } }
    const object = {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualCluster',
      metadata,
      spec: { className: 'forks' },
    }
    await assert.rejects(
      startCluster({ client: host, notify() {}, again: String }, object, 60),
      /the class "forks" forks/,
    )
    await eventually('it is deleted', async () => !(await namesOf(host, resources.virtualclusters)).includes('forked'))
  })

  test('a virtual cluster can be the source, and a dry run creates nothing', async () => {
    const { code, stdout, stderr } = await cli.run(`import again --from-kubeconfig ${file('shop')} --dry-run`)
    assert.equal(code, 0, stderr + stdout)
    assert.match(stdout, /^databases\.example\.com +1$/m)
    assert.match(stdout, /^storageclasses\.storage\.k8s\.io +\d+ +they mirror objects of the host/m)
    assert.ok(!(await namesOf(host, resources.virtualclusters)).includes('again'))
  })

  test('the audit log of the source has only reads', () => {
    const events = readFileSync(file('audit'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    assert.deepEqual(new Set(events.map(({ verb }) => verb)), new Set(['get', 'list']))
    assert.ok(events.some(({ requestURI }) => /configmaps\?.*continue=/.test(requestURI)))
  })
})
