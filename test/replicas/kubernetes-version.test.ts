/** A virtual cluster on kube-apiserver, with two replicas on PostgreSQL. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { createCluster } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, KUBERNETES_VERSION, skipWithout } from '../support/kubernetes.ts'
import { at, deploy, running } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'
import { Writes } from '../support/writes.ts'

const programs = findControlPlane()
const skip = skipWithout(programs, 'Kubernetes') || skipWithoutPostgres()
const where = { namespace: 'default' }
const [LEAVING, STAYING] = ['127.0.0.2', '127.0.0.3']

const defineResource = (group) => ({ group, version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true })
const [IMPORTED, INITIAL] = [defineResource('imported.example.com'), defineResource('initial.example.com')]
const buildWidget = ({ group }) => ({ apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: 'first' } })
const buildCrd = ({ group }) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `widgets.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
})

test('a virtual cluster on kube-apiserver with two replicas', { skip }, async (t) => {
  await using server = await PostgresServer.start()
  await using set = await ReplicaSet.create(server)
  const { host } = set
  set.flags = `--lease-duration 60 --memory-limit 4Gi --audit-dir ${host.path('audit')} --kubernetes-dir ${dirname(programs!)}`
  await set.start(2)
  await set.start(3)
  await set.balanced(2)
  const name = await set.findName(LEAVING, 'red')
  const assertUpstream = async (client) => assert.match(await client.raw('GET', '/version'), /"compiler": "gc"/)
  const waitForAuditEvent = (object) =>
    eventually(`the creation of ${object} is audited`, () =>
      readFileSync(host.path(`audit/${at.namespace}.${name}.log`), 'utf8')
        .split('\n')
        .some((line) => line.includes('"verb":"create"') && line.includes(`"name":"${object}"`)),
    )
  let tenant

  await t.test('import copies built-in and custom objects into it', async () => {
    await using source = await createCluster({ nodes: 1 })
    await deploy(source.client)
    await source.client.create(
      resources.services,
      { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } },
      where,
    )
    await source.client.create(resources.customresourcedefinitions, buildCrd(IMPORTED))
    await eventually('the CRD is served', () => source.client.create(IMPORTED, buildWidget(IMPORTED), where))
    const inline = [buildWidget(INITIAL), buildCrd(INITIAL)].map((one) => JSON.stringify(one)).join('\n---\n')
    const spec = {
      kubernetes: { version: KUBERNETES_VERSION },
      init: { manifests: [{ inline }] },
      audit: { policy: { rules: [{ level: 'Metadata', resources: [{ resources: ['secrets'] }] }] } },
    }
    writeFileSync(host.path('source'), source.kubeconfig)
    writeFileSync(host.path('spec.json'), JSON.stringify(spec))
    const { code, stderr } = await set.cli.run(
      `import ${name} --from-kubeconfig ${host.path('source')} -f ${host.path('spec.json')} --timeout 300 --kubeconfig ${host.path('kubeconfig')}`,
    )
    assert.equal(code, 0, stderr)
    tenant = await set.connect(name, STAYING)
    await assertUpstream(tenant)
    await tenant.get(IMPORTED, 'first', where)
    await tenant.get(resources.services, 'web', where)
    await running(tenant, 2)
  })

  await t.test('its initial content is applied', async () => {
    await eventually('the content is applied', async () =>
      (await host.get(name)).status.conditions.some(({ type, status }) => type === 'Initialized' && status === 'True'),
    )
    await tenant.get(INITIAL, 'first', where)
  })

  await t.test('a handover under writes keeps the data, the pods and the audit log', async () => {
    await tenant.create(resources.secrets, { metadata: { name: 'before' } }, where)
    const listPods = async () => (await host.client.list(resources.pods)).items.map(({ metadata }) => metadata.uid)
    const pods = await listPods()
    await using writes = new Writes(tenant, 'handover')
    await writes.waitForMore()
    assert.equal(await end(set.replicas.get(LEAVING)!.child, 'SIGTERM'), 0)
    await set.balanced(1)
    await writes.waitForMore()
    await writes.check()
    await assertUpstream(tenant)
    await tenant.patch(resources.deployments, 'web', { type: 'merge', body: { spec: { replicas: 3 } } }, where)
    await running(tenant, 3)
    assert.ok(new Set(await listPods()).isSupersetOf(new Set(pods)))
    await tenant.create(resources.secrets, { metadata: { name: 'after' } }, where)
    for (const secret of ['before', 'after']) await waitForAuditEvent(secret)
  })

  await t.test('the death of its replica under writes loses no acknowledged write', async () => {
    await set.start(2)
    await set.balanced(2)
    const { replica } = (await host.get(name)).status
    const [holder, survivor] = replica.includes(LEAVING) ? [LEAVING, STAYING] : [STAYING, LEAVING]
    tenant = await set.connect(name, survivor)
    await using writes = new Writes(tenant, 'failover')
    await writes.waitForMore()
    await end(set.replicas.get(holder)!.child, 'SIGKILL')
    await set.balanced(1)
    await writes.waitForMore()
    await writes.check()
    await assertUpstream(tenant)
    await running(tenant, 3)
  })
})
