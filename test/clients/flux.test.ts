/** Flux's kustomize-controller deploys from a `tenantry up` host into a virtual cluster. The test plays source-controller. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { ignoreNotFound } from '../../src/client/errors.ts'
import { installDefinitions, readDefinitions } from '../../src/client/definitions.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { decodeUserFile } from '../../src/machinery/codec/user-file.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { Processes } from '../support/processes.ts'
import { goModule, goProgram } from '../support/programs.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const program = goProgram('kustomize-controller')

const defineKind = (tool: string, kind: string, resource: string) => ({
  group: `${tool}.toolkit.fluxcd.io`,
  version: 'v1',
  resource,
  kind,
  namespaced: true,
})
const kustomizations = defineKind('kustomize', 'Kustomization', 'kustomizations')
const repositories = defineKind('source', 'GitRepository', 'gitrepositories')
/** The controller starts only if the host serves all of these. */
const SOURCES = [
  repositories,
  defineKind('source', 'OCIRepository', 'ocirepositories'),
  defineKind('source', 'Bucket', 'buckets'),
]

const FLUX = { namespace: 'flux-system' }
const SHOP = { namespace: 'shop' }
const SECRET = 'dev.tenantry'

const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }
const buildMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...SHOP } })
const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', ...SHOP },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'nginx' }] } },
  },
}

describe("Flux's kustomize-controller on the host", { skip: skipWithout(program, 'tools/flux') }, () => {
  const cleanup = new AsyncDisposableStack()
  const artifacts = new Map<string, Buffer>()
  const server = createServer((request, response) => response.end(artifacts.get(request.url)))
  let cli: Tenantry
  let host: HttpsClient
  let tenant: HttpsClient

  const connect = (kubeconfig: string) =>
    cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (client) => client.close())
  const readKubeconfig = async () => atob((await host.get(resources.secrets, SECRET, FLUX)).data.value)
  const hasMap = async (name: string) =>
    (await ignoreNotFound(tenant.get(resources.configmaps, name, SHOP))) !== undefined

  async function run(words: string): Promise<void> {
    const { code, stderr } = await cli.run(words)
    assert.equal(code, 0, stderr)
  }

  /** Installs the CRD and the ClusterRole of Flux's release, and starts the controller with that role. */
  async function startFlux(kubeconfig: string): Promise<void> {
    const sources = goModule('github.com/fluxcd/kustomize-controller', join(import.meta.dirname, '../../tools/flux'))
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const definitions = SOURCES.map(({ group, version, resource, kind }) => ({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${resource}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: resource, kind },
        versions: [{ name: version, served: true, storage: true, schema, subresources: { status: {} } }],
      },
    }))
    const file = join(cli.home, 'sources.yaml')
    writeFileSync(file, definitions.map((one) => JSON.stringify(one)).join('\n---\n'))
    const all = await readDefinitions([file, join(sources, 'config/crd/bases')], assert.fail)
    await installDefinitions(parseKubeconfig(kubeconfig), all, silentLog)

    const [role] = decodeUserFile(readFileSync(join(sources, 'config/rbac/role.yaml'), 'utf8'))
    const metadata = { name: 'kustomize-controller' }
    await host.create(resources.clusterroles, role)
    await host.create(resources.serviceaccounts, { metadata }, FLUX)
    await host.create(resources.clusterrolebindings, {
      metadata,
      subjects: [{ kind: 'ServiceAccount', ...metadata, ...FLUX }],
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role.metadata.name },
    })
    const path = join(cli.home, 'flux.kubeconfig')
    writeFileSync(path, await asAccount(host, kubeconfig, FLUX.namespace, metadata.name))
    const args = [`KUBECONFIG=${path}`, `HOME=${cli.home}`, program, '--metrics-addr=0', '--health-addr=0']
    cleanup.use(new Processes()).start('flux', 'env', ['-i', ...args], join(cli.home, 'flux.log'))
  }

  /** Publishes the objects as a new revision, and waits until Flux reports them as applied and healthy. */
  async function deploy(...objects: object[]): Promise<void> {
    const dir = mkdtempSync(join(cli.home, 'artifact-'))
    writeFileSync(join(dir, 'all.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
    const archive = spawnSync('tar', ['-czf', '-', '-C', dir, 'all.yaml']).stdout
    const hash = createHash('sha256').update(archive).digest('hex')
    const path = `/${hash}.tar.gz`
    artifacts.set(path, archive)
    const revision = `main@sha1:${hash.slice(0, 40)}`
    const url = `http://127.0.0.1:${server.address().port}${path}`
    const artifact = { path, url, revision, digest: `sha256:${hash}`, lastUpdateTime: new Date().toISOString() }
    await host.patch(
      repositories,
      'shop',
      { type: 'merge', body: { status: { artifact } } },
      { ...FLUX, subresource: 'status' },
    )
    await eventually('Flux has applied the revision', async () => {
      const { status } = await host.get(kustomizations, 'shop', FLUX)
      const ready = status.conditions?.find(({ type }) => type === 'Ready')
      const log = readFileSync(join(cli.home, 'flux.log'), 'utf8').slice(-3000)
      assert.deepEqual([ready?.status, status.lastAppliedRevision], ['True', revision], `${ready?.message}\n${log}`)
      return true
    })
  }

  before(async () => {
    cli = cleanup.use(new Tenantry())
    await once(cleanup.use(server).listen(0, '127.0.0.1'), 'listening')
    const { child } = await cli.start('up --port 0')
    cleanup.defer(() => end(child, 'SIGTERM'))
    const kubeconfig = readFileSync(join(cli.home, '.local/share/tenantry/host.kubeconfig'), 'utf8')
    host = connect(kubeconfig)
    await host.create(resources.namespaces, { metadata: { name: FLUX.namespace } })
    await host.create(resources.virtualclusterclasses, {
      apiVersion: 'tenantry.dev/v1alpha1',
      kind: 'VirtualClusterClass',
      metadata: { name: 'preview' },
      spec: {
        rules: { kubeconfigNamespaces: [FLUX.namespace] },
        defaults: { kubeconfigSecrets: [{ name: '{name}.{namespace}', ...FLUX, format: 'flux' }] },
      },
    })
    await run('create dev --class preview')
    tenant = connect(await eventually('the Secret exists', readKubeconfig))
    await startFlux(kubeconfig)
    const create = ({ group, version, kind, ...rest }, spec: object) =>
      host.create(
        { group, version, kind, ...rest },
        { apiVersion: `${group}/${version}`, kind, metadata: { name: 'shop' }, spec },
        FLUX,
      )
    await create(repositories, { interval: '1h', url: 'https://git.example/shop' })
    await create(kustomizations, {
      interval: '1h',
      retryInterval: '1s',
      prune: true,
      wait: true,
      sourceRef: { kind: 'GitRepository', name: 'shop' },
      kubeConfig: { secretRef: { name: SECRET } },
    })
  })
  after(() => cleanup.disposeAsync())

  it('deploys a workload into the virtual cluster, and not into the host', async () => {
    await deploy(namespace, deployment, buildMap('first'))
    const { metadata, status } = await tenant.get(resources.deployments, 'web', SHOP)
    assert.deepEqual([metadata.labels['kustomize.toolkit.fluxcd.io/name'], status.readyReplicas], ['shop', 1])
    assert.equal(await hasMap('first'), true)
    await assert.rejects(host.get(resources.namespaces, 'shop'), /not found/)
  })

  it('prunes an object that leaves the source', async () => {
    await deploy(namespace, deployment, buildMap('second'))
    assert.deepEqual([await hasMap('first'), await hasMap('second')], [false, true])
  })

  it('deploys and prunes after rotate-credentials', async () => {
    const old = await readKubeconfig()
    await run('rotate-credentials dev')
    await eventually('new credentials', async () => (await readKubeconfig()) !== old)
    await assert.rejects(connect(old).list(resources.configmaps), { code: 401 })
    tenant = connect(await readKubeconfig())
    await deploy(namespace, deployment, buildMap('third'))
    assert.deepEqual([await hasMap('second'), await hasMap('third')], [false, true])
  })

  it('removes its objects with the Kustomization', async () => {
    await host.delete(kustomizations, 'shop', FLUX)
    await eventually(
      'the namespace is gone',
      async () => (await ignoreNotFound(tenant.get(resources.namespaces, 'shop'))) === undefined,
    )
  })
})
