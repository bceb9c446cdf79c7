import assert from 'node:assert/strict'
import { test } from 'node:test'
import { labels } from '../../syncer/identity.ts'
import { SourceCheck } from './sources.ts'

const pod = (tenant, podIP) => ({
  metadata: { labels: tenant && { [labels.cluster]: tenant } },
  spec: { nodeName: 'node' },
  status: { podIP },
})
const CACHED = [pod('a', '10.244.0.2'), pod('b', '10.244.0.3')]
/** The cache has not seen the address of the second pod yet. */
const ON_HOST = [pod(undefined, '10.244.0.4'), pod('b', '10.244.0.5')]

function classify(address, protection, { cached = CACHED, ...host } = {}) {
  const list = async (_, { fieldSelector }) => ({
    items: ON_HOST.filter(({ status }) => fieldSelector === `status.podIP=${status.podIP}`),
  })
  return new SourceCheck({
    host: { list, ...host },
    pods: { byIndex: (_, wanted) => cached.filter(({ status }) => status.podIP === wanted), list: () => cached },
    clock: { after: (_, run) => (setImmediate(run), () => undefined) },
    getHostAddresses: () => ({ pods: ['10.244.0.0/16'], nodes: ['10.244.0.0/31'], own: [] }),
    getServiceRange: () => '10.96.0.0/16',
  }).classify('a', address, protection)
}

test("SourceCheck admits to an isolated cluster what its policies admit: the host's pods, nodes and other networks", async () => {
  const expected = {
    '10.244.0.1': 'allowed',
    '10.244.0.2': 'own',
    '10.244.0.3': 'denied',
    '10.244.0.4': 'allowed',
    '10.244.0.5': 'denied',
    '10.244.0.6': 'denied',
    '198.51.100.7': 'allowed',
  }
  for (const [address, source] of Object.entries(expected)) assert.equal(await classify(address, {}), source, address)
  assert.equal(
    await classify('10.244.0.6', { ingress: [{ from: [{ ipBlock: { cidr: '10.244.0.6/32' } }] }] }),
    'allowed',
  )
})

test('SourceCheck admits other tenants to a cluster without NetworkPolicies', async () => {
  assert.equal(await classify('10.244.0.3', undefined), 'allowed')
})

test('SourceCheck denies an unknown pod if the host cannot identify it and it may be that of a tenant', async () => {
  assert.equal(await classify('10.244.0.4', {}, { list: () => Promise.reject(new Error('away')) }), 'denied')
  assert.equal(await classify('10.244.0.4', {}, { namespaces: ['team'] }), 'allowed')
  assert.equal(await classify('10.244.0.5', {}, { namespaces: ['team'], cached: [pod('b', undefined)] }), 'denied')
})
