/** Whatever keeps an object off the host is reported on the object and on its top-level owner. */
import assert from 'node:assert/strict'
import { after, afterEach, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway, type InjectedFault } from '../support/gateway.ts'
import { ManagedHost, type RunningManager } from '../support/managers.ts'

const rejection = (code: number, message: string): InjectedFault => ({
  code,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', code, message }),
})

suite('objects that are not on the host', () => {
  let host: ManagedHost
  let gateway: Gateway
  let manager: RunningManager
  let tenant: Client

  before(async () => {
    host = await ManagedHost.start()
    gateway = new Gateway(host.kubeconfig)
    await gateway.start()
    manager = await host.manager('state', { route: gateway.kubeconfig })
    const { metadata } = await host.create('acme')
    tenant = await eventually('the control plane runs', () => manager.manager.controlPlane(metadata.uid!)?.admin)
  })
  afterEach(() => {
    gateway.fault = () => undefined
    gateway.hold = () => undefined
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await gateway?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  async function createNamespace(namespace: string): Promise<{ namespace: string }> {
    await tenant.create(resources.namespaces, { metadata: { name: namespace } })
    await eventually('the account exists', () => tenant.get(resources.serviceaccounts, 'default', { namespace }))
    return { namespace }
  }

  function createDeployment(namespace: string, replicas: number, metadata: object = {}): Promise<KubeObject> {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: podOf('').spec }
    const spec = { replicas, selector: { matchLabels: labels }, template }
    return tenant.create(resources.deployments, { metadata: { name: 'web', ...metadata }, spec }, { namespace })
  }

  async function listWarnings(namespace: string, kind: string): Promise<string[]> {
    const fieldSelector = `type=Warning,involvedObject.kind=${kind}`
    const { items } = await tenant.list(resources.events, { namespace, fieldSelector })
    return items.map((event) => `${event['reason']}: ${event['message']}`)
  }

  const warned = (namespace: string, kind: string, pattern: RegExp, count = 1) =>
    eventually(`${count} ${kind} events match ${pattern.source}`, async () => {
      const found = (await listWarnings(namespace, kind)).filter((line) => pattern.test(line))
      return found.length >= count && found
    })

  const runs = (namespace: string, name: string) =>
    eventually(`${name} runs`, async () => {
      return (await tenant.get(resources.pods, name, { namespace }))['status'].phase === 'Running'
    })

  const fail = (request: RegExp, fault: InjectedFault) => {
    gateway.fault = (observed) => (request.test(observed) ? fault : undefined)
  }

  test('a rejected namespace is reported on the pod, which starts once the host accepts it', async () => {
    const at = await createNamespace('rejected')
    fail(/^POST \/api\/v1\/namespaces$/, rejection(403, 'a label is missing'))
    await tenant.create(resources.pods, podOf('web'), at)
    await warned('rejected', 'Pod', /^SyncError: a label is missing$/)
    gateway.fault = () => undefined
    await runs('rejected', 'web')
  })

  test('rejected replicas give one event on the custom resource that owns their Deployment', async () => {
    const at = await createNamespace('owned')
    const apps = { group: 'example.com', version: 'v1', resource: 'apps', kind: 'App', namespaced: true }
    const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }
    await tenant.create(resources.customresourcedefinitions, {
      metadata: { name: 'apps.example.com' },
      spec: { group: apps.group, scope: 'Namespaced', names: { plural: 'apps', kind: 'App' }, versions: [version] },
    })
    const type = { apiVersion: 'example.com/v1', kind: 'App' }
    const app = await eventually('App is served', () => tenant.create(apps, { ...type, metadata: { name: 'a' } }, at))
    fail(/^POST .*-owned-.*\/pods$/, rejection(403, 'the image is not signed'))
    const ownerReferences = [{ ...type, name: 'a', uid: app.metadata.uid, controller: true }]
    await createDeployment('owned', 5, { ownerReferences })
    await warned('owned', 'Pod', /^SyncError: the image is not signed$/, 5)
    assert.equal((await warned('owned', 'App', /^SyncError: Pod web-\S+: the image is not signed$/)).length, 1)
  })

  test('a failing host is reported on the pod and its Deployment', async () => {
    await createNamespace('failing')
    fail(/^POST .*-failing-.*\/pods$/, rejection(500, 'failed calling webhook'))
    await createDeployment('failing', 1)
    for (const kind of ['Pod', 'Deployment']) await warned('failing', kind, /^SyncDelayed: .*failed calling webhook/)
  })

  test('a host that does not respond is reported on the pod and its Deployment', async () => {
    await createNamespace('hanging')
    const { promise, resolve } = Promise.withResolvers<void>()
    gateway.hold = (request) => (/^POST .*-hanging-.*\/pods$/.test(request) ? promise : undefined)
    try {
      await createDeployment('hanging', 1)
      for (const kind of ['Pod', 'Deployment']) await warned('hanging', kind, /^SyncDelayed: .*has not answered/)
    } finally {
      resolve()
    }
  })

  test('a rejected token Secret is reported on the pod that mounts it', async () => {
    const at = await createNamespace('tokens')
    fail(/^POST .*-tokens-.*\/secrets$/, rejection(403, 'exceeded quota'))
    await tenant.create(resources.pods, podOf('web'), at)
    await warned('tokens', 'Pod', /^SyncError: the pod's service account token is not on the host: exceeded quota/)
    const { items } = await tenant.list(resources.events, at)
    assert.equal(items.find(({ reason }) => reason === 'SyncError')!['action'], 'ProjectVolume')
  })

  test('a pod that names a missing scheduler is reported', async () => {
    await tenant.create(resources.pods, podOf('web', { schedulerName: 'typo' }), await createNamespace('scheduler'))
    await warned('scheduler', 'Pod', /^SyncDelayed: the pod waits for the scheduler typo/)
  })

  /** Creates a Service and removes its copy from the host, as after a restore. */
  async function loseService(namespace: string, interfere: () => void): Promise<void> {
    const service = { metadata: { name: 'db' }, spec: { ports: [{ port: 80 }] } }
    await tenant.create(resources.services, service, { namespace })
    interfere()
    const { items } = await host.client.list(resources.services, { fieldSelector: 'metadata.name=db' })
    const copy = items.find(({ metadata }) => metadata.annotations!['tenantry.dev/namespace'] === namespace)!
    await host.client.delete(resources.services, 'db', { namespace: copy.metadata.namespace! })
    await warned(namespace, 'Service', /^Sync/)
  }

  test('a pod waits for an older Service, and starts when the Service is on the host', async () => {
    const at = await createNamespace('ordered')
    const { promise, resolve } = Promise.withResolvers<void>()
    try {
      await loseService('ordered', () => {
        gateway.hold = (request) => (/^POST .*-ordered-.*\/services$/.test(request) ? promise : undefined)
      })
      await tenant.create(resources.pods, podOf('web'), at)
      await warned('ordered', 'Pod', /^SyncDelayed: the object waits for Service ordered\/db/)
      assert.ok(!gateway.requests.some((request) => /^POST .*-ordered-.*\/pods$/.test(request)))
    } finally {
      resolve()
    }
    await runs('ordered', 'web')
  })

  test('a pod starts with a warning when the host rejects an older Service', async () => {
    const at = await createNamespace('skipped')
    await loseService('skipped', () => fail(/^POST .*-skipped-.*\/services$/, rejection(403, 'exceeded quota')))
    await tenant.create(resources.pods, podOf('web'), at)
    await runs('skipped', 'web')
    await warned('skipped', 'Pod', /^NotCarried: the pod starts without the environment variables .*: db;/)
  })

  test('annotations of a mounted Secret cause no warning', async () => {
    const at = await createNamespace('mounted')
    const annotations = { 'cert-manager.io/issuer-name': 'ca' }
    await tenant.create(resources.secrets, { metadata: { name: 'tls', annotations } }, at)
    await tenant.create(resources.pods, podOf('web', { volumes: [{ name: 'v', secret: { secretName: 'tls' } }] }), at)
    await runs('mounted', 'web')
    assert.deepEqual(
      (await listWarnings('mounted', 'Secret')).filter((line) => line.startsWith('NotCarried')),
      [],
    )
  })
})
