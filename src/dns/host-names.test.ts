import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { ZoneOptions } from './contract.ts'
import { createZoneCluster, type ZoneCluster } from './fixture.ts'
import { parseName } from './name.ts'
import { CODE, TYPE } from './record.ts'
import type { ZoneService } from './contract.ts'
import { ClusterView } from './view.ts'
import { Zone } from './zone.ts'

let cluster: ZoneCluster
let view: ClusterView
const peer = { name: 'peer', port: 2380, protocol: 'TCP' }

before(async () => {
  cluster = await createZoneCluster()
  await cluster.service('db', { clusterIP: 'None', ports: [peer] })
  await cluster.slice('db', ['db-0=10.3.0.1', 'db-1=10.3.0.2'], [peer])
  const hostNameOf = ({ metadata }: ZoneService) => `${metadata.name}-x-${metadata.namespace}.kube-public`
  view = new ClusterView(cluster.open(), () => 0, hostNameOf)
})
after(async () => {
  await view.close()
  await cluster[Symbol.asyncDispose]()
})

/** Returns the IPv4 addresses of a name, 'NXDOMAIN', or 'forwarded' if the name belongs to another server. */
function resolve(text: string, options: ZoneOptions = {}): string {
  const [zone, question] = [new Zone(options), { name: parseName(text)!, type: TYPE.A }]
  const answer = zone.mayAnswer(question) ? zone.answer(question, view) : undefined
  if (answer === undefined) return 'forwarded'
  if (answer.code === CODE.NO_NAME) return 'NXDOMAIN'
  return answer.answers.map((record) => ('address' in record ? record.address.join('.') : '')).join()
}

test('Zone resolves the host-side names of its own Services and endpoints only', () => {
  assert.equal(resolve('db-1.db-x-default.kube-public.svc.cluster.local'), '10.3.0.2')
  assert.equal(resolve('db-x-default.kube-public.svc.cluster.local'), '10.3.0.1,10.3.0.2')
  assert.equal(resolve('db-2.db-x-default.kube-public.svc.cluster.local'), 'NXDOMAIN')
  assert.equal(resolve('db-x-default.other.svc.cluster.local'), 'NXDOMAIN')
  const name = parseName('_peer._tcp.db-x-default.kube-public.svc.cluster.local')!
  assert.equal(new Zone().answer({ name, type: TYPE.SRV }, view)?.answers.length, 2)
})

test("Zone resolves host-side names under the host's cluster domain", () => {
  const options = { hostDomains: ['host.example'] }
  assert.equal(resolve('db-0.db-x-default.kube-public.svc.host.example', options), '10.3.0.1')
  assert.equal(resolve('db.default.svc.host.example', options), 'forwarded')
  assert.equal(resolve('db-0.db-x-default.kube-public.svc.host.example'), 'forwarded')
})

test("Zone prefers the tenant's own Service to a host-side name", async () => {
  await cluster.service('web', { clusterIP: '10.96.3.4', ports: [peer] })
  assert.equal(resolve('web-x-default.kube-public.svc.cluster.local'), '10.96.3.4')
  await cluster.service('web-x-default', { clusterIP: '10.96.3.5', ports: [peer] }, 'kube-public')
  assert.equal(resolve('web-x-default.kube-public.svc.cluster.local'), '10.96.3.5')
})

test('Zone resolves kube-dns to itself unless the tenant has such a Service', async () => {
  const [name, addresses] = ['kube-dns.kube-system.svc.cluster.local', ['10.96.0.53']]
  assert.equal(resolve(name, { addresses }), '10.96.0.53')
  await cluster.service('kube-dns', { clusterIP: '10.96.0.10', ports: [peer] }, 'kube-system')
  assert.equal(resolve(name, { addresses }), '10.96.0.10')
  assert.equal(resolve(name, { addresses, ownsKubeDns: true }), '10.96.0.53')
})
