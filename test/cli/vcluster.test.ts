/** `tenantry create -f vcluster.yaml` and `tenantry convert` against the CRDs, policies and manager of `tenantry up`. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { loadAll } from 'js-yaml'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resourcePath } from '../../src/client/path.ts'
import { resources } from '../../src/client/resources.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const VALUES = join(import.meta.dirname, '../../src/operations/vcluster/testdata/vcluster.yaml')
const RBAC = 'rbac.authorization.k8s.io'
const at = { namespace: 'tenantry' }
const cleanup = new AsyncDisposableStack()
const cli = cleanup.use(new Tenantry())
const connect = (kubeconfig) => cleanup.adopt(new HttpsClient(parseKubeconfig(kubeconfig)), (one) => one.close())
let host, userKubeconfig

function write(name, text) {
  writeFileSync(join(cli.home, name), text)
  return join(cli.home, name)
}

async function succeed(words) {
  const result = await cli.run(words)
  assert.equal(result.code, 0, result.stderr)
  return result
}

before(async () => {
  const { child } = await cli.start('up --store memory --port 0')
  cleanup.defer(() => end(child, 'SIGTERM'))
  const kubeconfig = readFileSync(join(cli.home, '.local/share/tenantry/host.kubeconfig'), 'utf8')
  host = connect(kubeconfig)
  const metadata = { name: 'user' }
  const rules = [
    { apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['create', 'get', 'list', 'watch'] },
  ]
  const subjects = [{ kind: 'ServiceAccount', name: 'user', namespace: 'tenantry' }]
  await host.create(resources.serviceaccounts, { metadata }, at)
  await host.create(resources.clusterroles, { metadata, rules })
  await host.create(resources.clusterrolebindings, {
    metadata,
    subjects,
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'user' },
  })
  userKubeconfig = write('user', await asAccount(host, kubeconfig, 'tenantry', 'user'))
})
after(() => cleanup.disposeAsync())

test('create -f vcluster.yaml reports each key, and the converted settings take effect', async () => {
  const { stderr } = await succeed(
    `create shop -f ${VALUES} --set isolation.quota.count/pods=7,policies.podSecurityStandard=baseline`,
  )
  assert.match(stderr, /^ {2}mapped: sync\.toHost\.ingresses\.enabled: the rule ingressClasses/m)
  assert.match(stderr, /^ {2}unnecessary: controlPlane\.backingStore: /m)
  assert.match(stderr, /Secret vc-NAME is not written/)
  assert.doesNotMatch(stderr, /password/)
  const { status } = await host.get(resources.virtualclusters, 'shop', at)
  assert.deepEqual([status.isolation.podSecurity, status.isolation.quota['count/pods']], ['baseline', '7'])

  await host.create(resources.ingressclasses, {
    metadata: { name: 'edge', labels: { tier: 'public' } },
    spec: { controller: 'example.com/edge' },
  })
  const { data } = await host.get(resources.secrets, 'shop-kubeconfig', at)
  const tenant = connect(Buffer.from(data.kubeconfig, 'base64').toString())
  const metadata = { name: 'web', namespace: 'default' }
  const containers = [
    { name: 'a', image: 'nginx:1' },
    { name: 'b', image: 'nginx:2', workingDir: '/b' },
  ]
  await eventually('the pod is accepted', () => tenant.create(resources.pods, { metadata, spec: { containers } }))
  await tenant.create(resources.ingresses, {
    metadata,
    spec: { ingressClassName: 'edge', rules: [{ host: 'web.example' }] },
  })
  const onHost = async (resource) =>
    (await eventually(`the host has the ${resource.kind}`, async () => (await host.list(resource)).items[0])).spec
  const pod = await onHost(resources.pods)
  assert.deepEqual(
    pod.containers.map(({ image }) => image),
    ['mirror.example/nginx:1', 'nginx:2'],
  )
  assert.deepEqual(
    pod.containers.map(({ workingDir }) => workingDir),
    [undefined, '/value'],
  )
  assert.equal(pod.containers[0].resources.limits.memory, '512Mi')
  assert.ok(pod.tolerations.some(({ key }) => key === 'pool'))
  assert.equal((await onHost(resources.ingresses)).rules[0].host, 'shop-web.example')
})

test('create -f skips a pinned version in a HelmRelease, and vc-NAME has the new address', async () => {
  const values = `{controlPlane: {distro: {k8s: {version: v1.20.0}}}, exportKubeConfig: {server: 'https://old.vcluster-old.svc'}}`
  const file = write('release.yaml', `{kind: HelmRelease, spec: {values: ${values}}}`)
  await succeed(`create flux -f ${file} --skip-unsupported`)
  const { data } = await eventually('the Secret exists', () => host.get(resources.secrets, 'vc-flux', at))
  const kubeconfig = Buffer.from(data.config, 'base64').toString()
  assert.doesNotMatch(kubeconfig, /vcluster-old/)
  await connect(kubeconfig).get(resources.namespaces, 'default')
})

test('keys that grant more on the host need the permissions of their equivalents', async () => {
  const create = (name, yaml) =>
    cli.run(`create ${name} -f ${write(`${name}.yaml`, yaml)} --kubeconfig ${userKubeconfig} --dry-run=server`)
  const cases = [
    ['policies: {podSecurityStandard: privileged}', /podSecurity.*escalate/],
    [
      `sync: {fromHost: {secrets: {enabled: true, mappings: {byName: {'tenantry/*': 'default/*'}}}}}`,
      /rules.*escalate/,
    ],
    ['controlPlane: {service: {spec: {type: LoadBalancer}}}', /expose\.loadBalancer/],
  ]
  for (const [index, [yaml, denial]] of cases.entries()) {
    const { code, stderr } = await create(`denied-${index}`, yaml)
    assert.equal(code, 1, stderr)
    assert.match(stderr.slice(stderr.indexOf('tenantry: cannot create')), denial)
  }
  const stricter = await create(
    'stricter',
    'policies: {podSecurityStandard: restricted, resourceQuota: {enabled: true}}',
  )
  assert.equal(stricter.code, 0, stricter.stderr)
})

test('convert prints a class and a VirtualCluster that the host accepts, for users of one namespace only', async () => {
  const { stdout } = await succeed(`convert ${VALUES} --name moved`)
  const [virtualClass, cluster] = loadAll(stdout)
  const [joined] = loadAll((await succeed(`create -f ${write('moved.yaml', stdout)} --dry-run=server`)).stdout)
  assert.deepEqual([joined.spec.className, joined.spec.rules.schedulers], [undefined, ['volcano']])
  assert.deepEqual(new Set(Object.keys(cluster.spec)), new Set(['className', 'placement', 'dns', 'expose']))
  const createStrictly = (client, resource, object) =>
    client.raw(
      'POST',
      `${resourcePath(resource, object.metadata.namespace)}?fieldValidation=Strict`,
      JSON.stringify(object),
    )
  await createStrictly(host, resources.virtualclusterclasses, virtualClass)
  const user = connect(readFileSync(userKubeconfig, 'utf8'))
  await eventually('the class admits the user', () => createStrictly(user, resources.virtualclusters, cluster))
  const elsewhere = { ...cluster, metadata: { name: 'moved', namespace: 'default' } }
  await assert.rejects(createStrictly(user, resources.virtualclusters, elsewhere), /namespace/)
  const { status } = await eventually('the cluster runs', async () => {
    const now = await host.get(resources.virtualclusters, 'moved', at)
    return now.status?.phase === 'Running' && now
  })
  assert.deepEqual([status.isolation.podSecurity, status.rules.schedulers], ['privileged', ['volcano']])
})

test('an unsupported key creates nothing, and convert can skip it and look up custom resources', async () => {
  const resource = 'virtualclusterclasses.tenantry.dev'
  const file = write(
    'plugin.yaml',
    `{plugins: {hooks: {image: a}}, sync: {fromHost: {customResources: {${resource}: {enabled: true}}}}}`,
  )
  const { code, stderr } = await cli.run(`create rejected -f ${file}`)
  assert.equal(code, 1)
  assert.match(
    stderr,
    /^ {2}unsupported: plugins: use the rules patches.*\ntenantry: the vcluster\.yaml has 1 unsupported key$/m,
  )
  await assert.rejects(host.get(resources.virtualclusters, 'rejected', at), /not found/)
  const { items } = JSON.parse((await succeed(`convert ${file} --skip-unsupported -o json`)).stdout)
  assert.deepEqual(items[0].spec.rules, { fromHost: [{ resource, kind: 'VirtualClusterClass', version: 'v1alpha1' }] })
})
