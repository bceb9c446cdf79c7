/** The syncer fails closed for objects that it cannot update, and loses nothing while it reads a large cluster. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

let chain: Chain
let syncer, client

before(async () => {
  chain = await startChain('namespaces')
  client = chain.tenant.client
  syncer = (await chain.host.manager()).syncer
})
after(() => chain[Symbol.asyncDispose]())

const change = (resource, name, body) => client.patch(resource, name, { type: 'merge', body }, at)

test('a NetworkPolicy past the budget allows no traffic until it is corrected', async () => {
  const ingress = [{ from: [{ ipBlock: { cidr: '8.8.8.0/24' } }] }]
  const spec = { podSelector: { matchLabels: { app: 'web' } }, ingress }
  await client.create(resources.networkpolicies, { metadata: { name: 'web' }, spec }, at)
  const read = () => chain.getHostObject(resources.networkpolicies, 'web')
  const before = await read()
  const { ingress: allowed, ...closed } = before['spec']
  const from = [{ ipBlock: { cidr: '8.0.0.0/8', except: Array(32_000).fill('8.8.8.0/24') } }]
  // The second correction sends the same patch as the first.
  for (let round = 0; round < 2; round++) {
    await change(resources.networkpolicies, 'web', { spec: { ingress: [{ from }] } })
    await eventually('the host policy has no rules', async () => (await read())['spec'].ingress === undefined)
    assert.deepEqual((await read())['spec'], closed)
    await change(resources.networkpolicies, 'web', { spec: { ingress } })
    assert.deepEqual(await eventually('the rules are back', async () => (await read())['spec'].ingress), allowed)
  }
  assert.equal((await read()).metadata.uid, before.metadata.uid)
  assert.match((await chain.events('web')).join(), /WorkBudgetExceeded/)
})

test('an Ingress that is too large for the host is removed from it', async () => {
  await chain.host.client.create(resources.ingressclasses, {
    metadata: { name: 'edge' },
    spec: { controller: 'example.com/c' },
  })
  await client.create(resources.services, { metadata: { name: 's' }, spec: { ports: [{ port: 80 }] } }, at)
  await chain.getHostObject(resources.services, 's')
  const rules = { ingressClasses: ['edge'] }
  await syncer.add({ ...syncer.known().next().value, rules })
  const backend = { service: { name: 's', port: { number: 80 } } }
  await client.create(
    resources.ingresses,
    { metadata: { name: 'site' }, spec: { ingressClassName: 'edge', defaultBackend: backend } },
    at,
  )
  await chain.getHostObject(resources.ingresses, 'site')
  // The tenant's API server accepts this size, and the syncer's own annotations exceed it.
  await change(resources.ingresses, 'site', { metadata: { annotations: { note: 'x'.repeat(256 * 1024 - 4) } } })
  await eventually('the host has no Ingress', async () => (await chain.onHost(resources.ingresses)).length === 0)
})

test('a session whose replay takes several steps keeps the objects that its last pod needs', async () => {
  await client.create(resources.secrets, { metadata: { name: 'key' } }, at)
  const env = [{ name: 'PADDING', value: 'x'.repeat(550_000) }]
  for (const name of ['a', 'b']) await chain.run(name, { containers: [{ name: 'c', image: 'c', env }] })
  await chain.run('last', { volumes: [{ name: 'v', secret: { secretName: 'key' } }] })
  await chain.getHostObject(resources.secrets, 'key')
  const listUids = async () =>
    [...(await chain.onHost(resources.secrets)), ...(await chain.onHost(resources.pods))].map(
      ({ metadata }) => metadata.uid,
    )
  const before = await listUids()
  await syncer.add(syncer.known().next().value)
  await syncer.settled(chain.uid)
  assert.deepEqual(await listUids(), before)
  await change(resources.secrets, 'key', { data: { a: 'YQ==' } })
  await eventually(
    'the change is on the host',
    async () => (await chain.getHostObject(resources.secrets, 'key'))['data'],
  )
})
