/** Pods get certificates from signers of their own virtual cluster. */
import assert from 'node:assert/strict'
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { after, before, suite, test } from 'node:test'
import { resources as known } from '../../src/client/resources.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { createCa } from '../../src/machinery/pki/certificate.ts'
import { readRequestDer, signRequest } from '../../src/machinery/pki/request.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

const SIGNER = 'example.com/pods'
const HOUR = 3_600_000
const text = (time: number): string => `${new Date(time).toISOString().slice(0, 19)}Z`
const textOf = (secret: KubeObject, key: string): string => Buffer.from(secret['data'][key], 'base64').toString()

suite('certificates of pods', () => {
  let chain: Chain
  before(async () => (chain = await startChain('namespaces')))
  after(() => chain[Symbol.asyncDispose]())

  const podWith = (name: string, podCertificate: object): Promise<KubeObject> => {
    const projected = { sources: [{ podCertificate: { signerName: SIGNER, keyType: 'ECDSAP256', ...podCertificate } }] }
    return chain.tenant.client.create(resources.pods, podOf(name, { volumes: [{ name: 'tls', projected }] }), at)
  }

  const requestFor = (pod: KubeObject, but: readonly string[] = []): Promise<KubeObject> =>
    eventually('the certificate is requested', async () => {
      const { items } = await chain.tenant.client.list(known.podcertificaterequests, at)
      return items.find(({ metadata, spec }) => spec.podUID === pod.metadata.uid && !but.includes(metadata.name!))
    })

  /** What a signer of the tenant does. */
  const respond = async (request: KubeObject, type: string, more: object): Promise<void> => {
    const condition = {
      type,
      status: 'True',
      reason: 'Tested',
      message: 'as configured',
      lastTransitionTime: text(Date.now()),
    }
    const status = { ...more, conditions: [condition] }
    await chain.tenant.client.update(
      known.podcertificaterequests,
      { ...request, status },
      { ...at, subresource: 'status' },
    )
  }

  const issue = async (request: KubeObject): Promise<void> => {
    const now = Math.floor(Date.now() / 1000) * 1000
    const times = { notBefore: now, notAfter: now + HOUR }
    const parsed = readRequestDer(Buffer.from(request['spec'].stubPKCS10Request, 'base64'))
    await respond(request, 'Issued', {
      certificateChain: signRequest(createCa({ commonName: 'ca', now }), parsed, { usages: [], ...times }),
      notBefore: text(times.notBefore),
      notAfter: text(times.notAfter),
      beginRefreshAt: text(now + HOUR / 2),
    })
  }

  /** The Secret that a pod of the host has its certificate from; undefined: it waits for it. */
  const secretOf = async (name: string, items: object[]): Promise<KubeObject | undefined> => {
    const { metadata, spec } = await chain.getHostObject(resources.pods, name)
    const { secret } = spec.volumes.find((volume: { name: string }) => volume.name === 'tls').projected.sources[0]
    assert.deepEqual(secret.items, items)
    const { items: all } = await chain.host.client.list(resources.secrets, { namespace: metadata.namespace! })
    return all.find((one) => one.metadata.name === secret.name)
  }

  const isWhole = (secret: KubeObject): void => {
    const [key, certificates] = [textOf(secret, 'key'), textOf(secret, 'chain')]
    assert.ok(new X509Certificate(certificates).publicKey.equals(createPublicKey(createPrivateKey(key))))
    assert.equal(textOf(secret, 'bundle'), key + certificates)
  }

  test('a certificate is requested as by a kubelet, delivered, renewed and deleted with the pod', async () => {
    const pod = await podWith('web', {
      credentialBundlePath: 'all.pem',
      userAnnotations: { 'example.com/path': '/web' },
      maxExpirationSeconds: 3600,
    })
    const items = [{ key: 'bundle', path: 'all.pem' }]
    const first = await requestFor(pod)
    const { nodeName } = (await chain.tenant.client.get(resources.pods, 'web', at))['spec']
    const node = await chain.tenant.client.get(resources.nodes, nodeName)
    const account = await chain.tenant.client.get(resources.serviceaccounts, 'default', at)
    const { stubPKCS10Request: _proof, ...requested } = first['spec']
    assert.deepEqual(requested, {
      signerName: SIGNER,
      podName: 'web',
      podUID: pod.metadata.uid,
      serviceAccountName: 'default',
      serviceAccountUID: account.metadata.uid,
      nodeName,
      nodeUID: node.metadata.uid,
      maxExpirationSeconds: 3600,
      unverifiedUserAnnotations: { 'example.com/path': '/web' },
    })
    assert.equal(await secretOf('web', items), undefined)
    await issue(first)
    const secret = await eventually('the certificate Secret is on the host', () => secretOf('web', items))
    isWhole(secret)

    const { name, namespace } = secret.metadata as { name: string; namespace: string }
    const [requests, keys] = [new Set([first.metadata.name]), new Set([textOf(secret, 'key')])]
    let polls = 0
    // Its time has come, or a clock that was far ahead has set that time.
    for (const refreshAt of [0, Date.now() + 8 * 365 * 86_400_000]) {
      const stale = { metadata: { annotations: { 'tenantry.dev/certificate-renew': String(refreshAt) } } }
      await chain.host.client.patch(resources.secrets, name, { type: 'merge', body: stale }, { namespace })
      const next = await eventually('a new certificate is requested', async () => {
        // A node change triggers a reconcile of its pods.
        const body = { metadata: { labels: { look: String(polls++) } } }
        await chain.tenant.client.patch(resources.nodes, nodeName, { type: 'merge', body })
        const { items: all } = await chain.tenant.client.list(known.podcertificaterequests, at)
        return all.find((one) => !requests.has(one.metadata.name))
      })
      requests.add(next.metadata.name)
      await issue(next)
      const renewed = await eventually('the new one arrives', async () => {
        const now = await secretOf('web', items)
        return now !== undefined && !keys.has(textOf(now, 'key')) && now
      })
      keys.add(textOf(renewed, 'key'))
      isWhole(renewed)
    }

    await chain.tenant.client.delete(resources.pods, 'web', at)
    await eventually('the certificate Secret is deleted', async () => {
      const { items: all } = await chain.host.client.list(resources.secrets, { namespace })
      return all.every(({ metadata }) => metadata.name !== name)
    })
  })

  test('separate files are delivered, and recreated if deleted on the host', async () => {
    const pod = await podWith('apart', { keyPath: 'tls.key', certificateChainPath: 'tls.crt', keyType: 'ED25519' })
    const items = [
      { key: 'key', path: 'tls.key' },
      { key: 'chain', path: 'tls.crt' },
    ]
    const first = await requestFor(pod)
    await issue(first)
    const { metadata } = await eventually('the certificate Secret is on the host', () => secretOf('apart', items))
    await chain.host.client.delete(resources.secrets, metadata.name!, { namespace: metadata.namespace! })
    await issue(await requestFor(pod, [first.metadata.name!]))
    isWhole(await eventually('the certificate Secret is recreated', () => secretOf('apart', items)))
  })

  test('the pod gets the reason why no certificate was issued', async () => {
    const request = await requestFor(await podWith('denied', { credentialBundlePath: 'all.pem' }))
    await respond(request, 'Denied', {})
    const event = await eventually('the event is recorded', async () =>
      (await chain.events('denied')).find((line) => line.startsWith('NotSynced')),
    )
    assert.equal(
      event,
      `NotSynced: the certificate in volume tls was not issued: PodCertificateRequest ${request.metadata.name} is denied: Tested as configured`,
    )
  })
})
