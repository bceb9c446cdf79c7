/** The syncer bounds what one tenant object costs the manager and the host. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

let chain: Chain
let syncer, client

before(async () => {
  chain = await startChain('namespaces')
  client = chain.tenant.client
  syncer = (await chain.host.manager()).syncer
})
after(() => chain[Symbol.asyncDispose]())

const merge = (body) => ({ type: 'merge', body })
const waitForEvent = (name, pattern) =>
  eventually(`${name} has the event ${pattern}`, async () =>
    (await chain.events(name)).some((one) => pattern.test(one)),
  )

test('a pod past the budget gets an event, is not retried, and neither restarts nor delays another pod', async () => {
  const term = { topologyKey: 'a', namespaceSelector: { matchLabels: { team: 'a' } } }
  const preferred = Array.from({ length: 2000 }, () => ({ weight: 1, podAffinityTerm: term }))
  const spec = { affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } } }
  await chain.run('early', spec)
  const { uid } = (await chain.getHostObject(resources.pods, 'early')).metadata
  for (let i = 0; i < 50; i++)
    await client.create(resources.namespaces, {
      metadata: { name: `team-with-a-long-name-${i}`, labels: { team: 'a' } },
    })
  await client.create(resources.pods, podOf('late', spec), at)
  await client.patch(resources.pods, 'early', merge({ metadata: { labels: { edited: 'yes' } } }), at)
  for (const name of ['early', 'late']) await waitForEvent(name, /^WorkBudgetExceeded: .* spec\.affinity.*; use fewer/)
  await chain.run('other')
  await syncer.settled(chain.uid)
  assert.ok(syncer.budgetsExceeded >= 2)
  assert.equal((await chain.getHostObject(resources.pods, 'early')).metadata.uid, uid)
  assert.equal((await chain.onHost(resources.pods)).length, 2)

  await client.deleteCollection(resources.pods, at)
  await eventually('the host has no pod', async () => (await chain.onHost(resources.pods)).length === 0)
})

test('the syncer keeps shared tokens within the quota, exempts ordinary ones, and deletes both when the pod ends', async () => {
  // The tenant's API server has no quota here, so it stores anything.
  const [tenant] = syncer.known()
  await syncer.add({ ...tenant, isolation: { ...tenant.isolation, quota: { secrets: '2' } } })
  const mounting = (expirationSeconds, audiences) => {
    const sources = audiences.map((audience) => ({
      serviceAccountToken: { path: audience, audience, expirationSeconds },
    }))
    return { volumes: [{ name: 'v', projected: { sources } }] }
  }
  const waitForSecrets = (count) =>
    eventually(`the host has ${count} Secrets`, async () => (await chain.onHost(resources.secrets)).length === count)
  await client.create(resources.pods, podOf('greedy', mounting(3607, ['a', 'b', 'c', 'd', 'e'])), at)
  await waitForEvent('greedy', /service account token is not on the host: .*secrets: 1 requested, 2 of 2 used/)
  await chain.run('ordinary', mounting(600, ['mesh']))
  // Two audiences, the default token, and the Secret of the second pod.
  await waitForSecrets(4)

  for (const name of ['greedy', 'ordinary'])
    await client.patch(resources.pods, name, merge({ status: { phase: 'Failed' } }), { ...at, subresource: 'status' })
  await waitForSecrets(0)
})
