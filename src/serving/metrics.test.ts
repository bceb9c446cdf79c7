import assert from 'node:assert/strict'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { after, before, suite, test } from 'node:test'
import { systemClock } from '../client/clock.ts'
import { resources } from '../client/resources.ts'
import { createCluster, type HostCluster } from '../index.ts'
import { serveGuardedMetrics } from './metrics.ts'

/** Sends a request as Prometheus does. */
function scrape(port: number, token?: string): Promise<readonly [number, string]> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  return new Promise((resolve, reject) => {
    const outgoing = request(
      { port, path: '/metrics', headers, rejectUnauthorized: false, agent: false },
      (response) => {
        let text = ''
        response.on('data', (piece: Buffer) => (text += piece.toString()))
        response.on('end', () => resolve([response.statusCode!, text]))
      },
    )
    outgoing.on('error', reject)
    outgoing.end()
  })
}

suite('serveGuardedMetrics', () => {
  let host: HostCluster
  before(async () => {
    host = await createCluster({ nodes: 0 })
  })
  after(() => host[Symbol.asyncDispose]())
  const serve = async (token?: string) => {
    const server = await serveGuardedMetrics({
      port: 0,
      host: host.client,
      clock: systemClock,
      render: () => ['up', ' 1\n'],
      ...(token !== undefined && { token }),
    })
    return { port: (server.address() as AddressInfo).port, [Symbol.dispose]: () => void server.close() }
  }
  const account = async (name: string): Promise<string> => {
    const at = { namespace: 'default' }
    await host.client.create(resources.serviceaccounts, { metadata: { name, ...at } })
    const outgoing = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
    const created = await host.client.create(resources.serviceaccounts, outgoing, { ...at, name, subresource: 'token' })
    return created['status'].token as string
  }

  test('serves users who may get /metrics on the host', async () => {
    using server = await serve()
    const [stranger, prometheus] = [await account('stranger'), await account('prometheus')]
    const rules = [{ nonResourceURLs: ['/metrics'], verbs: ['get'] }]
    await host.client.create(resources.clusterroles, { metadata: { name: 'scrapes' }, rules })
    await host.client.create(resources.clusterrolebindings, {
      metadata: { name: 'scrapes' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'scrapes' },
      subjects: [{ kind: 'ServiceAccount', name: 'prometheus', namespace: 'default' }],
    })
    assert.deepEqual(await scrape(server.port, prometheus), [200, 'up 1\n'])
    assert.equal((await scrape(server.port))[0], 401)
    assert.equal((await scrape(server.port, 'made-up'))[0], 401)
    const [code, why] = await scrape(server.port, stranger)
    assert.deepEqual(
      [code, why],
      [403, 'system:serviceaccount:default:stranger may not get the nonResourceURL /metrics in the host cluster\n'],
    )
  })

  test('accepts only the configured token if there is one', async () => {
    using server = await serve('secret')
    assert.equal((await scrape(server.port, 'secret'))[0], 200)
    assert.equal((await scrape(server.port, 'other'))[0], 401)
  })
})
