/** Tokens of pods that use their own ServiceAccount or request an expiration. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  forkVirtualCluster,
  pauseVirtualCluster,
  resumeVirtualCluster,
  resources,
  type KubeObject,
} from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

const claimsOf = (token: string): KubeObject =>
  JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as KubeObject

for (const mode of ['namespaces', 'single'] as const) {
  suite(`tokens, placement ${mode}`, () => {
    let chain: Chain
    before(async () => (chain = await startChain(mode)))
    after(() => chain[Symbol.asyncDispose]())

    /** The host Secret behind a path of a pod's volumes, and the token there. */
    async function tokenAt(name: string, path: string): Promise<{ secret: KubeObject; token: string } | undefined> {
      const { spec } = await chain.getHostObject(resources.pods, name)
      for (const volume of spec.volumes)
        for (const { secret } of volume.projected?.sources ?? []) {
          if (secret?.items[0].path !== path) continue
          const { items } = await chain.host.client.list(resources.secrets, chain.hostAt)
          const hostObject = items.find(({ metadata }) => metadata.name === secret.name)
          const data = hostObject?.['data'][secret.items[0].key] as string | undefined
          return data === undefined ? undefined : { secret: hostObject!, token: Buffer.from(data, 'base64').toString() }
        }
      return undefined
    }

    async function review(token: string, audiences?: string[]): Promise<KubeObject['status']> {
      const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token, audiences } }
      const path = '/apis/authentication.k8s.io/v1/tokenreviews'
      return (JSON.parse(await chain.tenant.client.raw('POST', path, JSON.stringify(body))) as KubeObject)['status']
    }

    test('the first token that a pod can mount names its node, and the short wait for it gives no warning', async () => {
      const { client } = chain.tenant
      await client.create(resources.serviceaccounts, { metadata: { name: 'agent' } }, at)
      const spec = { serviceAccountName: 'agent', schedulingGates: [{ name: 'example.com/wait' }] }
      await client.create(resources.pods, podOf('gated', spec), at)
      await chain.run('later')
      assert.equal(await tokenAt('gated', 'token'), undefined)
      await client.patch(resources.pods, 'gated', { type: 'merge', body: { spec: { schedulingGates: null } } }, at)
      const pod = await chain.pod('gated', 'runs', ({ status }) => status.phase === 'Running')
      assert.equal(claimsOf((await tokenAt('gated', 'token'))!.token)['kubernetes.io'].node.name, pod['spec'].nodeName)

      const { name, uid } = (await chain.getHostObject(resources.pods, 'gated')).metadata
      const involvedObject = { apiVersion: 'v1', kind: 'Pod', name, uid, ...chain.hostAt }
      const { secret } = (await tokenAt('gated', 'token'))!
      for (const count of [3, 4]) {
        const message = `MountVolume.SetUp failed for volume "v${count}" : secret "${secret.metadata.name}" not found`
        const event = { metadata: { name: `${name}.${count}` }, involvedObject, reason: 'FailedMount', message, count }
        await chain.host.client.create(resources.events, event, chain.hostAt)
      }
      await eventually('a longer wait is reported', async () => (await chain.events('gated')).join().includes('"v4"'))
      assert.equal((await chain.events('gated')).filter((text) => text.startsWith('FailedMount')).length, 1)
    })

    test('a pod whose ServiceAccount was deleted before scheduling says so, and starts once it is back', async () => {
      const { client } = chain.tenant
      await client.create(resources.serviceaccounts, { metadata: { name: 'gone' } }, at)
      const spec = { serviceAccountName: 'gone', schedulingGates: [{ name: 'example.com/wait' }] }
      await client.create(resources.pods, podOf('orphan', spec), at)
      await client.delete(resources.serviceaccounts, 'gone', at)
      await client.patch(resources.pods, 'orphan', { type: 'merge', body: { spec: { schedulingGates: null } } }, at)
      await eventually('the pod has the reason', async () =>
        (await chain.events('orphan')).join().includes('the ServiceAccount gone does not exist: create it'),
      )
      await client.create(resources.serviceaccounts, { metadata: { name: 'gone' } }, at)
      await chain.pod('orphan', 'runs', ({ status }) => status.phase === 'Running')
      assert.equal((await review((await tokenAt('orphan', 'token'))!.token)).authenticated, true)
    })

    test('several tokens in one volume are issued as requested, bound to the pod and its node, and expire with the pod', async () => {
      const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'builder' } }
      await chain.tenant.client.create(resources.serviceaccounts, account, at)
      const sources = [
        { serviceAccountToken: { path: 'api', expirationSeconds: 1200 } },
        { serviceAccountToken: { path: 'join', expirationSeconds: 600, audience: 'join.example' } },
      ]
      const pod = await chain.run('b', {
        serviceAccountName: 'builder',
        volumes: [{ name: 't', projected: { sources } }],
      })
      const { token, secret } = await eventually('the token names the node', async () => {
        const now = await tokenAt('b', 'api')
        return now !== undefined && claimsOf(now.token)['kubernetes.io'].node?.name === pod['spec'].nodeName && now
      })
      const claims = claimsOf(token)
      assert.equal(claims['exp'] - claims['iat'], 1200)
      const { user, authenticated } = await review(token)
      assert.equal(authenticated, true)
      assert.equal(user.username, 'system:serviceaccount:default:builder')
      assert.deepEqual(user.extra['authentication.kubernetes.io/pod-uid'], [pod.metadata.uid])

      const join = (await tokenAt('b', 'join'))!
      assert.equal(join.secret.metadata.name, secret.metadata.name)
      assert.equal(claimsOf(join.token)['exp'] - claimsOf(join.token)['iat'], 600)
      assert.equal((await review(join.token, ['join.example'])).authenticated, true)

      await chain.tenant.client.delete(resources.pods, 'b', at)
      await eventually('the Secret went', async () =>
        (await chain.onHost(resources.secrets)).every(({ metadata }) => metadata.name !== secret.metadata.name),
      )
      assert.notEqual((await review(token)).authenticated, true)
    })
  })
}

test("every version of a pod's token names its node across a pause and a fork, which keep a node that the author chose", async () => {
  await using host = await createCluster({ nodes: 2 })
  await using tenant = await createVirtualCluster({ host, name: 'acme' })
  const nodes: { name?: string; uid?: string }[] = []
  host.client.informer(resources.secrets).onEvent(({ object: { metadata, data } }) => {
    if (metadata.name!.startsWith('tenantry-token-')) nodes.push(claimsOf(atob(data.token))['kubernetes.io'].node ?? {})
  })
  const waitForNodes = (client: typeof tenant.client) =>
    eventually('the pods run', async () => {
      const { items } = await client.list(resources.pods, at)
      return items.every(({ status }) => status.phase === 'Running') && items.map(({ spec }) => spec.nodeName)
    })
  await tenant.client.create(resources.serviceaccounts, { metadata: { name: 'agent' } }, at)
  for (const [name, spec] of Object.entries({ a: { nodeName: 'node-2' }, b: { nodeName: 'node-2' }, free: {} }))
    await tenant.client.create(resources.pods, podOf(name, { serviceAccountName: 'agent', ...spec }), at)
  await waitForNodes(tenant.client)
  await pauseVirtualCluster(tenant)
  await waitForNodes((await resumeVirtualCluster(tenant)).client)
  await using fork = await forkVirtualCluster(tenant, { name: 'copy' })
  assert.deepEqual((await waitForNodes(fork.client)).slice(0, 2), ['node-2', 'node-2'])
  assert.ok(nodes.length >= 6)
  assert.deepEqual(
    nodes.filter(({ name, uid }) => name === undefined || uid === undefined),
    [],
  )
})
