/** `tenantry explain` on a real host predicts the manager's behaviour from that manager's rules. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import type { Client, Resource } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { selectPod } from '../../src/operations/explain/workload.ts'
import type { Explanation } from '../../src/syncer/explain/explanation.ts'
import { eventually } from '../support/eventually.ts'
import { ManagedHost, running, type RunningManager } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

const gadgets: Resource = {
  group: 'example.com',
  version: 'v1',
  resource: 'gadgets',
  kind: 'Gadget',
  namespaced: true,
}
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'gadgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Gadget', plural: 'gadgets' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}
const customResources = {
  'gadgets.example.com': { kind: 'Gadget', version: 'v1', reads: { 'spec.keyRef.name': 'Secret' } },
}

suite('explain', () => {
  const cli = new Tenantry()
  const file = join(cli.home, 'host')
  const at = { namespace: 'default' }
  let host: ManagedHost
  let manager: RunningManager
  let tenant: Client

  before(async () => {
    host = await ManagedHost.start()
    writeFileSync(file, host.kubeconfig)
    await host.client.create(resources.customresourcedefinitions, definition)
    manager = await host.manager('state', { rules: { annotations: ['*', 'mesh.example/*'], customResources } })
    const { metadata } = await host.create('acme', { spec: { placement: 'single' } })
    tenant = await eventually('the control plane runs', () => manager.manager.controlPlane(metadata.uid!)?.admin)
    await host.phase('acme', 'Running')
    await eventually('the account is there', () => tenant.get(resources.serviceaccounts, 'default', at))
    await run('web', { annotations: { 'mesh.example/in': 'yes', 'other.example/in': 'yes' } })
    await running(tenant, 1)
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  const run = (name: string, metadata: object = {}) =>
    tenant.create(
      resources.pods,
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, ...metadata },
        spec: { containers: [{ name: 'c', image: 'i' }] },
      },
      at,
    )

  async function explained(words: string): Promise<Explanation & Required<Pick<Explanation, 'host'>>> {
    const { stdout, stderr, code } = await cli.run(`explain ${words} -o json --kubeconfig ${file}`)
    assert.equal(code, 0, stderr)
    return JSON.parse(stdout) as Awaited<ReturnType<typeof explained>>
  }

  test('explain -o json has the aliases warnings and blockers', async () => {
    const { told, holds, warnings, blockers } = (await explained('pod/web')) as Explanation & Record<string, unknown>
    assert.deepEqual([warnings, blockers], [told, holds])
  })

  test('a pod that runs is held up by nothing', async () => {
    const { host: place, holds, changed, otherwise, given } = await explained('pod/web')
    const { metadata, spec } = await host.client.get(resources.pods, place.name, { namespace: place.namespace })
    assert.equal(metadata.annotations!['mesh.example/in'], 'yes')
    assert.deepEqual([place.there, holds, otherwise], [true, [], []])
    assert.deepEqual(given, { 'spec.nodeName': spec.nodeName })
    const annotations = changed.filter(({ path }) => path.startsWith('metadata.annotations'))
    assert.deepEqual(
      annotations.map(({ path }) => path),
      ["metadata.annotations['other.example/in']"],
    )
    const account = changed.find(({ path }) => path === 'spec.serviceAccountName')
    assert.deepEqual([account!.from, account!.to], ['default', spec.serviceAccountName])
  })

  test('explain names spec.isolation as the source of a toleration that the pod does not have', async () => {
    const isolation = { tolerations: [{ key: 'pool', operator: 'Exists' }] }
    const { metadata } = await host.create('pooled', { spec: { isolation } })
    await host.phase('pooled', 'Running')
    const pooled = manager.manager.controlPlane(metadata.uid).admin
    const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'c', image: 'i' }] } }
    await eventually('the pod is accepted', () => pooled.create(resources.pods, pod, at))
    await running(pooled, 1)
    const { changed } = await explained('pod/web --cluster pooled')
    assert.match(JSON.stringify(changed.find(({ path }) => path.startsWith('spec.tolerations'))), /spec\.isolation/)
    await host.client.delete(resources.virtualclusters, 'pooled', { namespace: 'tenantry' })
    await eventually(
      'it is deleted',
      async () => (await host.client.list(resources.virtualclusters)).items.length === 1,
    )
  })

  test("explain quotes the host's reason for a rejection", async () => {
    const namespace = 'tenantry'
    const quotas = { ...resources.configmaps, resource: 'resourcequotas', kind: 'ResourceQuota' }
    const quota = { metadata: { name: 'few', namespace }, spec: { hard: { pods: '1' } } }
    await host.client.create(quotas, { apiVersion: 'v1', kind: 'ResourceQuota', ...quota }, { namespace })
    await eventually('the quota counts', async () => {
      const { status } = await host.client.get(quotas, 'few', { namespace })
      return status?.used?.pods === '1'
    })
    await run('more')
    await eventually('the tenant has a warning event', async () => {
      const { items } = await tenant.list(resources.events, at)
      return items.some((event) => event['reason'] === 'SyncError')
    })
    const { holds, host: place } = await explained('po more --cluster acme')
    assert.equal(place.there, false)
    assert.match(holds.join(), /^the host rejects the object: .*exceeded quota: few/)
  })

  test('custom resources that go to the host by a rule', async () => {
    const gadget = { apiVersion: 'example.com/v1', kind: 'Gadget', metadata: { name: 'one' } }
    const spec = { size: 3, keyRef: { name: 'key' } }
    await eventually('the kind is served', () => tenant.create(gadgets, { ...gadget, spec }, at).catch(() => undefined))
    await eventually('the gadget is on the host', async () => (await host.client.list(gadgets)).items.length === 1)
    for (const word of ['gadget/one', 'gadgets one', 'gadgets.example.com/one']) {
      const { kind, host: place, changed, otherwise } = await explained(word)
      assert.deepEqual([kind, place.there, otherwise], ['Gadget', true, []])
      const { spec: there } = await host.client.get(gadgets, place.name, { namespace: place.namespace })
      assert.deepEqual(
        changed.filter(({ path }) => path.startsWith('spec')).map(({ path, from, to }) => [path, from, to]),
        [['spec.keyRef.name', 'key', there.keyRef.name]],
      )
    }
  })

  test('what has nodes of its own waits for them, and not for the host', async () => {
    const { metadata } = await host.create('farm', { spec: { nodes: 'own' } })
    const farm = await eventually('the control plane runs', () => manager.manager.controlPlane(metadata.uid!)?.admin)
    await host.phase('farm', 'Running')
    await eventually('the account is there', () => farm.get(resources.serviceaccounts, 'default', at))
    const containers = [{ name: 'c', image: 'i', envFrom: [{ secretRef: { name: 'key' } }] }]
    await farm.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers } },
      at,
    )
    const of = (words: string) => explained(`${words} --cluster farm`)
    const alone = await of('pod/web')
    assert.deepEqual([alone.host, alone.cluster, alone.changed], [undefined, 'tenantry/farm', []])
    assert.match(alone.holds[0]!, /^no node has joined the virtual cluster yet/)
    assert.equal(alone.holds.at(-1), 'the pod waits for Secret default/key, which does not exist')

    await farm.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'small' } })
    const full = await eventually('the scheduler has looked at the node', async () => {
      const { holds } = await of('pod/web')
      return holds[0]!.startsWith('the virtual cluster cannot schedule the pod: 0/1 nodes') && holds
    })
    assert.equal(full.length, 2)
    const { stdout } = await cli.run(`explain pod/web --cluster farm --kubeconfig ${file}`)
    assert.match(stdout, /^not synced to the host: the virtual cluster has its own nodes$/m)
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'lb' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    }
    await farm.create(resources.services, service, at)
    assert.deepEqual((await of('svc/lb')).holds, ['the virtual cluster has not provisioned a load balancer yet'])
  })

  test('explain leads from Endpoints to their Service, and shows its rejected addresses', async () => {
    const ip = (await tenant.get(resources.services, 'kubernetes', at)).spec.clusterIP
    const ports = [{ port: 5432 }]
    for (const name of ['db', 'other'])
      await tenant.create(resources.services, { metadata: { name }, spec: { ports } }, at)
    await tenant.create(
      resources.endpoints,
      { metadata: { name: 'db' }, subsets: [{ addresses: [{ ip }], ports }] },
      at,
    )
    const warning = await eventually(
      'the Service has a warning',
      async () => (await explained('svc/db --cluster acme')).told[0],
    )
    assert.match(warning, new RegExp(`^EndpointSlice db-\\w+: .*${ip}.*Service CIDR`))
    assert.deepEqual((await explained('svc/other --cluster acme')).told, [])
    const { stderr } = await cli.run(`explain ep/db --cluster acme --kubeconfig ${file}`)
    assert.match(stderr, /tenantry explain service\/NAME/)
  })

  test('explain reports missing objects', async () => {
    const { code, stderr } = await cli.run(`explain svc/web --cluster acme --kubeconfig ${file}`)
    assert.equal(code, 3)
    assert.match(stderr, /the virtual cluster "acme" has no Service "web" in its namespace "default"/)
    const other = await cli.run(`explain role/web --cluster acme --kubeconfig ${file}`)
    assert.equal(other.code, 2)
    assert.match(other.stderr, /kind "role" is not synced to the host\nSynced kinds: pods, services/)
  })

  test('explain on a workload picks the pod that needs attention', async () => {
    const deployment = (name: string, more: object) => {
      const template = { metadata: { labels: { name } }, spec: { containers: [{ name: 'c', image: 'i' }], ...more } }
      const spec = { replicas: 2, selector: { matchLabels: { name } }, template }
      return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec }
    }
    await tenant.create(resources.deployments, deployment('shop', { nodeSelector: { disk: 'none-has-it' } }), at)
    const explanation = await eventually('explain lists the pods', async () => {
      const { stdout, stderr } = await cli.run(`explain deploy/shop --cluster acme --kubeconfig ${file}`)
      return /^pods of Deployment "shop": 2; showing "shop-/m.test(stderr) && { stdout }
    })
    assert.match(explanation.stdout, /^Pod default\/shop-\S+ of the virtual cluster tenantry\/acme$/m)

    await tenant.create(resources.deployments, deployment('bold', { hostNetwork: true }), at)
    await eventually('explain reports why there is no pod', async () => {
      const { code, stderr } = await cli.run(`explain deployment bold --cluster acme --kubeconfig ${file}`)
      return code === 1 && /Deployment "bold" has no pods: .*host/i.test(stderr)
    })
  })

  // This test leaves a pod on the host, so it comes after the one that counts the pods of a quota.
  test('explain names the policy that denies the ReplicaSet of a Deployment', async (t) => {
    const namespace = 'guarded'
    await tenant.create(resources.namespaces, { metadata: { name: namespace } })
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
    const deploy = (name) =>
      tenant.create(
        resources.deployments,
        { metadata: { name }, spec: { selector: { matchLabels: labels }, template } },
        { namespace },
      )
    async function deny(name, names) {
      const matchConstraints = {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
        resourceRules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: names }],
      }
      const validations = [{ expression: "'system:masters' in request.userInfo.groups", message: 'only for masters' }]
      await tenant.create(resources.validatingadmissionpolicies, {
        metadata: { name },
        spec: { matchConstraints, validations },
      })
      const binding = { metadata: { name }, spec: { policyName: name, validationActions: ['Deny'] } }
      await tenant.create(resources.validatingadmissionpolicybindings, binding)
      t.after(() => tenant.delete(resources.validatingadmissionpolicybindings, name))
    }

    await deploy('updated')
    const explainUpdated = () => selectPod(tenant, resources.deployments, { namespace, name: 'updated' })
    await eventually('the first version has a pod', explainUpdated)
    await deny('sets', ['replicasets'])
    const body = { spec: { template: { metadata: { annotations: { version: '2' } } } } }
    await tenant.patch(resources.deployments, 'updated', { type: 'merge', body }, { namespace })
    await eventually('the rollout is explained', async () =>
      /cannot create its ReplicaSet: .*only for masters/.test((await explainUpdated()).blockers.join()),
    )

    // The controller can write neither an event nor the status.
    await deny('all', ['*/*'])
    await deploy('silent')
    const { stderr } = await cli.run(`explain deployment/silent --cluster acme -n ${namespace} --kubeconfig ${file}`)
    assert.match(stderr, /has no pods: Deployment silent cannot create its ReplicaSet: .*only for masters/)
  })

  test('explain gives one warning for the annotations beyond the limit, and blames no rule', async () => {
    await run('wordy', { annotations: Object.fromEntries(Array.from({ length: 1500 }, (_, n) => [`a${n}`, ''])) })
    const { stdout } = await cli.run(`explain pod/wordy --cluster acme --kubeconfig ${file}`)
    assert.match(stdout, /at most 1000 annotations .* lacks 500 of them/)
    assert.doesNotMatch(stdout, /rule annotations/)
  })

  test('explain names the rejection of a change that has only metadata', async () => {
    await host.client.deleteCollection(resources.resourcequotas, { namespace: 'tenantry' })
    await run('grown')
    await eventually('the pod runs', async () => (await tenant.get(resources.pods, 'grown', at))['status'].podIP)
    const body = { metadata: { annotations: { a: 'a'.repeat((256 << 10) - 1) } } }
    await tenant.patch(resources.pods, 'grown', { type: 'merge', body }, at)
    await eventually('the rejection blocks the pod', async () => {
      const { stdout } = await cli.run(`explain pod/grown --cluster acme -o json --kubeconfig ${file}`)
      return /the host rejects the object: .*shorten the annotations/.test(JSON.parse(stdout).blockers.join())
    })
  })
})
