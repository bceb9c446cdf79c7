/** Virtual clusters through the Cluster API: its own controllers and clusterctl, on real control planes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { kinds } from '../../src/manager/cluster-api/contract.ts'
import { Clusterctl, skipWithoutClusterApi } from '../support/clusterctl.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import {
  findControlPlane,
  findKubectl,
  skipWithout,
  skipWithoutUpgrade,
  UPGRADE_VERSIONS,
} from '../support/kubernetes.ts'
import { Management, type ManagementPrograms } from '../support/management.ts'
import { goProgram } from '../support/programs.ts'
import { Tenantry } from '../support/tenantry.ts'

const kubernetes = findControlPlane()
const kubectl = findKubectl()
const at = { namespace: 'clusters' }
const [OLDER, NEWER] = UPGRADE_VERSIONS
const patient = { timeout: 310_000 }
const APPLICATION = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: main, image: nginx }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
`

const skip =
  skipWithout(kubernetes, 'Kubernetes') ||
  skipWithout(kubectl, 'kubectl') ||
  skipWithoutClusterApi() ||
  skipWithoutUpgrade()

test('the lifecycle of a Cluster, from its template to its deletion', { skip, timeout: 1_800_000 }, async (t) => {
  const programs: ManagementPrograms = {
    kubernetes: kubernetes!,
    kubectl: kubectl!,
    clusterctl: goProgram('clusterctl')!,
    core: goProgram('cluster-api')!,
  }
  using tenantry = new Tenantry()
  using ctl = new Clusterctl(programs, tenantry)
  await using first = await Management.start(programs, ctl, 1)
  await first.kubectl.run(`create namespace ${at.namespace}`)
  await first.kubectl.run('create -f -', {
    stdin: 'apiVersion: node.k8s.io/v1\nkind: RuntimeClass\nmetadata: { name: gvisor }\nhandler: runsc',
  })
  const on = (where: Management) => `--namespace ${at.namespace} --kubeconfig ${where.kubeconfig}`
  const available = (where: Management, name: string) => {
    const check = async () => {
      const { status } = await where.client.get(kinds.clusters, name, at)
      const all = (status?.conditions ?? []) as { readonly type: string; readonly status: string }[]
      if (all.some((one) => one.type === 'Available' && one.status === 'True')) return true
      throw new Error(JSON.stringify(all))
    }
    return eventually(`${name} is available`, check, 300_000)
  }
  const generate = async (name: string, more: string) => {
    const created = await ctl.run(
      `generate cluster ${name} --kubeconfig ${first.kubeconfig} --target-namespace ${at.namespace} --infrastructure tenantry ${more}`,
      { TENANTRY_RUNTIME_CLASS: 'gvisor' },
    )
    await first.kubectl.run('apply -f -', { stdin: created })
    await available(first, name)
  }
  const readVersion = async () => {
    using tenant = new Kubectl(kubectl!, await ctl.run(`get kubeconfig red ${on(first)}`))
    return JSON.parse(await tenant.run('get --raw /version')).gitVersion
  }

  await t.test('clusterctl generate cluster | kubectl apply', async () => {
    await generate('red', `--flavor sandboxed --kubernetes-version ${OLDER}`)
    assert.equal(await readVersion(), OLDER)
    const red = await first.client.get(kinds.clusters, 'red', at)
    assert.equal(red['status'].phase, 'Provisioned')
    assert.ok(red['spec'].controlPlaneEndpoint.port > 0)
  })

  await t.test('an application in it, in its sandbox', async () => {
    using tenant = new Kubectl(kubectl!, await ctl.run(`get kubeconfig red ${on(first)}`))
    await tenant.run('apply -f -', { stdin: APPLICATION })
    await tenant.run('rollout status deployment/web --timeout=300s', patient)
    const addresses = () =>
      tenant.run('get endpointslices -l kubernetes.io/service-name=web -o jsonpath={.items[*].endpoints[*].addresses}')
    await eventually('the Service routes to both pods', async () => (await addresses()).split(' ').length === 2)
    const classes = await first.kubectl.run(
      'get pods -A -l tenantry.dev/managed-by=tenantry -o jsonpath={.items[*].spec.runtimeClassName}',
    )
    assert.equal(classes, 'gvisor gvisor')
  })

  await t.test('its version is raised', async () => {
    const raise = (version: string) =>
      first.kubectl.run([
        'patch',
        'tenantrycontrolplane',
        'red',
        '-n',
        at.namespace,
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { version } }),
      ])
    const rolling = (is: boolean) =>
      first.kubectl.run(`wait -n ${at.namespace} --for=condition=RollingOut=${is} cluster/red --timeout=300s`, patient)
    await raise('v1.38.0')
    await rolling(true)
    await raise(NEWER)
    await rolling(false)
    assert.equal(await readVersion(), NEWER)
  })

  await t.test('one of a ClusterClass', async () => {
    await generate('blue', '--flavor topology --kubernetes-version v1.37.1')
    await first.kubectl.run(`delete cluster blue -n ${at.namespace} --timeout=300s`, patient)
  })

  await t.test('clusterctl move to another management cluster, and back', async () => {
    const { uid } = (await first.client.get(resources.virtualclusters, 'red', at)).metadata
    await using second = await Management.start(programs, ctl, 0)
    const host = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'host', labels: { 'clusterctl.cluster.x-k8s.io/move': '' } },
      type: 'cluster.x-k8s.io/secret',
      stringData: { value: first.plane.kubeconfig },
    }
    await first.client.create(resources.secrets, host, at)
    await first.client.patch(
      kinds.controlPlanes,
      'red',
      { type: 'merge', body: { spec: { host: { kubeconfigSecret: 'host' } } } },
      at,
    )
    await available(first, 'red')
    for (const [from, to] of [
      [first, second],
      [second, first],
    ] as const) {
      await ctl.run(`move ${on(from)} --to-kubeconfig ${to.kubeconfig}`)
      await available(to, 'red')
      assert.deepEqual((await from.client.list(kinds.clusters, at)).items, [])
      assert.equal((await first.client.get(resources.virtualclusters, 'red', at)).metadata.uid, uid)
      using tenant = new Kubectl(kubectl!, await ctl.run(`get kubeconfig red ${on(to)}`))
      assert.equal(await tenant.run('get deployment web -o jsonpath={.status.readyReplicas}'), '2')
    }
    assert.deepEqual((await second.client.list(resources.virtualclusters)).items, [])
  })

  await t.test('deleted, it leaves no trace', async () => {
    await first.kubectl.run(`delete cluster red -n ${at.namespace} --timeout=300s`, patient)
    const left = async () => {
      const marked = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
      const lists = await Promise.all([
        ...Object.values(kinds).map((kind) => first.client.list(kind, at)),
        first.client.list(resources.virtualclusters),
        ...(['namespaces', 'pods', 'services', 'secrets', 'configmaps'] as const).map((kind) =>
          first.client.list(resources[kind], marked),
        ),
        first.client.list(resources.secrets, at),
      ])
      return lists.flatMap(({ items }) => items.map(({ metadata }) => metadata.name!)).sort()
    }
    // The existing objects: the other cluster's class and templates, and the connection to the host.
    await eventually(
      "only the installation's objects remain",
      async () =>
        (await left()).join() === 'host,tenantry,tenantry' || Promise.reject(new Error((await left()).join())),
    )
  })
})
