/** With delayed host watch events, no host object is orphaned or left stale. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createFairQueue } from '../../src/client/fair-queue.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources as known } from '../../src/client/resources.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { createCa } from '../../src/machinery/pki/certificate.ts'
import { readRequestDer, signRequest } from '../../src/machinery/pki/request.ts'
import { Syncer } from '../../src/syncer/syncer.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'

suite('a host whose watch events are delayed', () => {
  const ends = new AsyncDisposableStack()
  let chain: Chain
  let gateway: Gateway

  before(async () => {
    chain = ends.use(await startChain('namespaces'))
    const { host, tenant, uid, place } = chain
    gateway = ends.use(new Gateway(host.kubeconfig))
    await gateway.start()
    gateway.late = 1500
    const client = ends.adopt(new HttpsClient(parseKubeconfig(gateway.kubeconfig)), (one) => one.close())
    const manager = await host.manager()
    manager.syncer.remove(uid)
    // Without scans, which would find it later.
    const options = { host: client, newQueue: () => createFairQueue<never>(), scanInterval: 0 }
    const syncer = ends.adopt(new Syncer(options), (one) => one.stop())
    await syncer.start()
    const plane = manager.controlPlane(uid)!
    const { namespace, name } = tenant.object.metadata as { namespace: string; name: string }
    const mine = { uid, namespace, name, client: plane.client, placement: place, api: plane.endpoint }
    await syncer.add({ ...mine, nodeView: 'needed', weight: 1 })
  })
  after(() => ends.disposeAsync())

  const secrets = async (): Promise<readonly KubeObject[]> => chain.onHost(resources.secrets)

  test("a pod's dependencies are deleted with it, even if they were just created", async () => {
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { mode: 'fast' } }
    await chain.tenant.client.create(resources.configmaps, settings, at)
    const volumes = [{ name: 'v', configMap: { name: 'settings' } }]
    await chain.tenant.client.create(resources.pods, podOf('short', { volumes }), at)
    await chain.getHostObject(resources.configmaps, 'settings')
    await eventually('the token Secret is on the host', async () => (await secrets()).length === 1)
    await chain.tenant.client.delete(resources.pods, 'short', { ...at, gracePeriodSeconds: 0 })
    await eventually('no ConfigMap or Secret remains', async () => {
      const left = [...(await chain.onHost(resources.configmaps)), ...(await secrets())]
      return left.length === 0
    })
  })

  test('a token names the node that its pod was bound to in the meantime', async () => {
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'builder' } }
    await chain.tenant.client.create(resources.serviceaccounts, account, at)
    const { spec } = await chain.run('bound', { serviceAccountName: 'builder' })
    const claims = await eventually('the token names a pod', async () => {
      const [secret] = await secrets()
      const [token] = Object.values((secret?.['data'] ?? {}) as Record<string, string>)
      const part =
        Buffer.from(token ?? '', 'base64')
          .toString()
          .split('.')[1] ?? ''
      const { 'kubernetes.io': all } = JSON.parse(Buffer.from(part, 'base64url').toString()) as KubeObject
      return all.node !== undefined && all
    })
    assert.equal(claims.node.name, spec.nodeName)
  })

  test('a pod gets its certificate with one request', async () => {
    const { client } = chain.tenant
    const podCertificate = { signerName: 'example.com/pods', keyType: 'ECDSAP256', credentialBundlePath: 'all.pem' }
    const volumes = [{ name: 'tls', projected: { sources: [{ podCertificate }] } }]
    const pod = await client.create(resources.pods, podOf('certified', { volumes }), at)
    const requests = async () =>
      (await client.list(known.podcertificaterequests, at)).items.filter(
        (one) => one['spec'].podUID === pod.metadata.uid,
      )
    const request = await eventually('the certificate is requested', async () => (await requests())[0])
    const now = Math.floor(Date.now() / 1000) * 1000
    const [notBefore, beginRefreshAt, notAfter] = [0, 0.5, 1].map((hours) => now + hours * 3_600_000) as [
      number,
      number,
      number,
    ]
    const text = (time: number): string => `${new Date(time).toISOString().slice(0, 19)}Z`
    const parsed = readRequestDer(Buffer.from(request['spec'].stubPKCS10Request, 'base64'))
    const status = {
      certificateChain: signRequest(createCa({ commonName: 'ca', now }), parsed, { usages: [], notBefore, notAfter }),
      notBefore: text(notBefore),
      notAfter: text(notAfter),
      beginRefreshAt: text(beginRefreshAt),
      conditions: [{ type: 'Issued', status: 'True', reason: 'Tested', message: '', lastTransitionTime: text(now) }],
    }
    await client.update(known.podcertificaterequests, { ...request, status }, { ...at, subresource: 'status' })
    await eventually('the host has it', async () => (await secrets()).some(({ data }) => data.bundle !== undefined))
    // A node change triggers a reconcile of its pods, until well after the host's events have arrived.
    const { nodeName } = (await client.get(resources.pods, 'certified', at))['spec']
    for (let poll = 0; poll < 20; poll++) {
      const body = { metadata: { labels: { look: String(poll) } } }
      await client.patch(resources.nodes, nodeName, { type: 'merge', body })
      await sleep(100)
    }
    assert.equal((await requests()).length, 1)
  })

  test("a host event that arrives before its pod's watch event reaches the tenant", async () => {
    const known = await chain.getHostObject(resources.pods, 'bound')
    const { promise, resolve } = Promise.withResolvers<void>()
    gateway.hold = (request) => (request === 'GET /api/v1/pods' ? promise : undefined)
    for (const watch of gateway.watches) if (watch.url.startsWith('/api/v1/pods?')) watch.end()
    await chain.tenant.client.create(resources.pods, podOf('unlucky', { nodeSelector: { no: 'node' } }), at)
    const { metadata } = await chain.getHostObject(resources.pods, 'unlucky')
    const where = { namespace: metadata.namespace! }
    const event = (name: string, { metadata: { uid, name: of } }: KubeObject) => {
      const involvedObject = { apiVersion: 'v1', kind: 'Pod', ...where, name: of!, uid: uid! }
      const body = { apiVersion: 'v1', kind: 'Event', metadata: { name }, involvedObject, reason: name, message: name }
      return chain.host.client.create(resources.events, { ...body, type: 'Normal' } as unknown as KubeObject, where)
    }
    await event('early', { metadata })
    await event('next', known)
    const hasEvent = async (name: string, what: string) => (await chain.events(name)).includes(`${what}: ${what}`)
    await eventually('the one after it comes', () => hasEvent('bound', 'next'))
    assert.equal(await hasEvent('unlucky', 'early'), false)
    resolve()
    await eventually('the early event is copied too', () => hasEvent('unlucky', 'early'))
  })
})
