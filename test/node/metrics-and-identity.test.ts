/** Kubelet metrics and workload identity with a real kubelet, for a manager that has only the permissions of an installation. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderObjects } from '../../src/install/objects.ts'
import { mergeSources, resolveOptions } from '../../src/install/values.ts'
import { formatKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { archiveOf, images } from '../support/node/images.ts'
import { adminOf, startManager, tenantryOn } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'
import { PROMETHEUS_IMAGE, prometheusImages, queryPrometheus, skipWithoutPrometheus } from '../support/prometheus.ts'

const guide = readFileSync(new URL('../../docs/operations/monitoring.md', import.meta.url), 'utf8')
const PROMETHEUS_CONFIG = `global: {scrape_interval: 5s}\n${/```yaml\n([^`]+)/.exec(guide)[1]}`
const PATHS = ['metrics/cadvisor', 'metrics/resource', 'stats/summary']
const HOST_WORDS = ['-x-', 'tc-blue', 'tenantry', 'coredns', 'machine_', '\nnode_']
const CLIENT_ID = 'azure.workload.identity/client-id'
const AZURE_LABELS = { 'azure.workload.identity/use': 'true' }
const AUDIENCE = 'api://AzureADTokenExchange'

const apply = (kubectl: Kubectl, ...items: object[]) =>
  kubectl.run('apply --server-side -f -', { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })

function listPermissions(...set: string[]): object[] {
  const place = { namespace: 'tenantry', version: '0.1.0', serves: () => false }
  const objects = renderObjects(resolveOptions(mergeSources({ set })), place)
  return objects.filter(({ kind }) => /Role|^ServiceAccount$|^CustomResourceDefinition$/.test(kind))
}

const podOf = (name: string, container: object, spec: object = {}, labels = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels },
  spec: { terminationGracePeriodSeconds: 0, containers: [{ name, image: images.agnhost, ...container }], ...spec },
})

/** Like the webhook of AKS, it mounts a token of the pod's host account into pods with a label. */
const INJECTOR = [
  {
    kind: 'MutatingAdmissionPolicy',
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: {
        objectSelector: { matchLabels: AZURE_LABELS },
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      },
      mutations: [
        {
          patchType: 'JSONPatch',
          jsonPatch: {
            expression: `[
              JSONPatch{op: 'add', path: '/spec/volumes/-', value: {'name': dyn('cloud'), 'projected': dyn({'sources': [{'serviceAccountToken': {'audience': '${AUDIENCE}', 'path': 'token'}}]})}},
              JSONPatch{op: 'add', path: '/spec/containers/0/volumeMounts/-', value: {'name': 'cloud', 'mountPath': '/cloud'}}]`,
          },
        },
      ],
    },
  },
  { kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: 'injector' } },
].map((object) => ({ apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'injector' }, ...object }))

test('tenants on a real node', { skip: skipWithoutNode() || skipWithoutPrometheus() }, async (t) => {
  await using node = await startNode()
  using host = new Kubectl(join(kubernetesDir(), 'kubectl'), node.kubeconfig)
  // cAdvisor reports single containers only if it finds containerd at the default path when the kubelet starts.
  await node.run('mkdir', ['-p', '/run/containerd'])
  await node.run('ln', ['-s', join(node.logs, 'containerd', 'containerd.sock'), '/run/containerd/'])
  await node.killKubelet()
  node.startKubelet()
  await node.importImage(archiveOf(prometheusImages))
  await host.run('create namespace tenantry')
  await apply(host, ...listPermissions(), ...INJECTOR)
  const { server, ca } = parseKubeconfig(node.podKubeconfig)
  const token = (await host.run('create token tenantry --namespace=tenantry')).trim()
  const kubeconfig = join(node.logs, 'manager.kubeconfig')
  writeFileSync(kubeconfig, formatKubeconfig('manager', { server, ca, token }))
  const rules = { workloadIdentity: { annotations: { [CLIENT_ID]: ['client-of-{name}'] } } }
  await startManager(node, ['--kubeconfig', kubeconfig, '--rules', JSON.stringify(rules)])
  await tenantryOn(node, 'create', 'red', '--placement', 'single', '--engine', 'dedicated')
  await tenantryOn(node, 'create', 'blue')
  using red = await adminOf(node, 'red')
  using blue = await adminOf(node, 'blue')
  for (const [tenant, name] of [
    [red, 'crimson'],
    [blue, 'azure'],
  ] as const) {
    await tenant.run('wait --for=create serviceaccount/default')
    await apply(tenant, podOf(name, {}))
    await tenant.run(`wait --for=condition=Ready pod/${name} --timeout=300s`)
  }
  const scrape = (tenant: Kubectl, path: string) => tenant.run(`get --raw /api/v1/nodes/${node.name}/proxy/${path}`)

  await t.test('kubelet metrics need the installation option', async () => {
    await assert.rejects(scrape(red, PATHS[0]), /kubeletMetrics\.enabled=true/)
    await apply(host, ...listPermissions('kubeletMetrics.enabled=true'))
  })

  await t.test("a tenant's Prometheus has the CPU and memory of its own containers, and of no others", async () => {
    await red.run('create serviceaccount prometheus')
    await red.run('create clusterrole prometheus --verb=get,list,watch --resource=nodes,nodes/proxy')
    await red.run('create clusterrolebinding prometheus --clusterrole=prometheus --serviceaccount=default:prometheus')
    await red.run(['create', 'configmap', 'prometheus', `--from-literal=config=${PROMETHEUS_CONFIG}`])
    const container = {
      image: PROMETHEUS_IMAGE,
      args: ['--config.file=/config/config', '--storage.tsdb.path=/tmp/data'],
      volumeMounts: [{ name: 'config', mountPath: '/config' }],
    }
    const volumes = [{ name: 'config', configMap: { name: 'prometheus' } }]
    await apply(red, podOf('prometheus', container, { serviceAccountName: 'prometheus', volumes }))
    await red.run('wait --for=condition=Ready pod/prometheus --timeout=300s')
    const get = (path: string) => red.run(`exec prometheus -- curl --silent http://127.0.0.1:9090${path}`)
    const list = async (query: string) =>
      (await queryPrometheus(get, query)).map(({ metric }) => `${metric.namespace}/${metric.pod}`).sort()
    const own = ['default/crimson', 'default/prometheus']
    for (const name of ['container_cpu_usage_seconds_total', 'container_memory_working_set_bytes'])
      await eventually(name, async () => {
        assert.deepEqual(await list(`sum by (namespace, pod) (${name}{container!=""}) > 0`), own)
        return true
      })
    assert.deepEqual(await list('count by (namespace, pod) ({job="cadvisor", __name__!~"up|scrape_.*"})'), own)
    const duplicates = (await get('/metrics')).match(/^prometheus_target_scrapes_sample_duplicate_timestamp_total .*/m)
    assert.match(duplicates[0], / 0$/)
  })

  await t.test('no response names another tenant or an object of the host', async () => {
    const uids = (await host.run('get pods --all-namespaces --output=jsonpath={.items[*].metadata.uid}')).split(' ')
    for (const [tenant, own, other] of [
      [red, 'crimson', 'azure'],
      [blue, 'azure', 'crimson'],
    ] as const)
      for (const path of PATHS) {
        const body = await eventually(`${path} has ${own}`, async () => {
          const text = await scrape(tenant, path)
          return text.includes(`"${own}"`) && text
        })
        for (const text of [other, ...HOST_WORDS, node.cgroup, ...uids])
          assert.ok(!body.includes(text), `${path} of ${own} contains ${text}`)
      }
  })

  await t.test("a pod gets the host's token for the cloud, which the host's API server rejects", async () => {
    for (const [tenant, name] of [
      [red, 'red'],
      [blue, 'blue'],
    ] as const) {
      const metadata = { name: 'app', annotations: { [CLIENT_ID]: `client-of-${name}` } }
      await apply(tenant, { apiVersion: 'v1', kind: 'ServiceAccount', metadata })
      await apply(
        tenant,
        podOf('app', { image: images.shell, args: ['sleep', '3600'] }, { serviceAccountName: 'app' }, AZURE_LABELS),
      )
      await tenant.run('wait --for=condition=Ready pod/app --timeout=300s')
      const review = async (file: string, audiences?: string[]) => {
        const spec = { token: await tenant.run(`exec app -- cat ${file}`), audiences }
        const stdin = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec })
        return JSON.parse(await host.run('create -f - --output=json', { stdin })).status.user?.username
      }
      const { annotations } = JSON.parse(await tenant.run('get serviceaccount app --output=json')).metadata
      const [namespace, account] = annotations['tenantry.dev/host-account'].split('/')
      const onHost = JSON.parse(await host.run(`get serviceaccount ${account} --namespace=${namespace} --output=json`))
      assert.equal(onHost.metadata.annotations[CLIENT_ID], `client-of-${name}`)
      assert.equal(await review('/cloud/token', [AUDIENCE]), `system:serviceaccount:${namespace}:${account}`)
      assert.equal(await review('/cloud/token'), undefined)
      assert.equal(await review('/var/run/secrets/kubernetes.io/serviceaccount/token'), undefined)
    }
  })

  await t.test('a running pod keeps its access to its API server when the issuer changes', async () => {
    const patch = JSON.stringify({ spec: { serviceAccountIssuer: 'https://oidc.example/{name}' } })
    await host.run(`patch virtualcluster blue --namespace=tenantry --type=merge --patch=${patch}`)
    await eventually('the issuer has changed', async () =>
      (await blue.run('get --raw /.well-known/openid-configuration')).includes('https://oidc.example/blue'),
    )
    await apply(blue, podOf('later', { image: images.shell, args: ['sleep', '3600'] }, { serviceAccountName: 'app' }))
    await blue.run('wait --for=condition=Ready pod/later --timeout=300s')
    for (const pod of ['app', 'later'])
      assert.match(await blue.run(`exec ${pod} -- kubectl auth whoami`), /system:serviceaccount:default:app/)
  })
})
