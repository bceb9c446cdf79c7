import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PRIVATE_CIDRS } from '../../syncer/policy/network-isolation.ts'
import type { DnsSpec, DnsStatus } from '../api/dns.ts'
import { checkDnsServer, type DnsServerPolicy } from './dns-server-policy.ts'
import { DEFAULT_DNS, resolveDns } from './dns-settings.ts'
import { parseClusterDnsAddresses } from './resolv-conf.ts'

const POLICY: DnsServerPolicy = {
  egress: {},
  host: { pods: ['10.244.0.0/16'], nodes: [], own: ['10.96.0.0/16', '203.0.113.9/32'] },
  reserved: ['198.51.100.10'],
  portRanges: [{ first: 11_000, last: 19_999 }],
  isolation: undefined,
}

/** Returns why a forwarder is left out, or an empty string. Nothing is dialled. */
const check = (server: string, policy: Partial<DnsServerPolicy> = {}): string =>
  resolveDns({ forwarders: [server] }, undefined, (one) => checkDnsServer(one, { ...POLICY, ...policy })).denied.join()

test('resolveDns has no settings for a spec that only names the defaults', () => {
  assert.equal(resolveDns({ clusterDomain: 'cluster.local', forwarders: [], hosts: [] }), DEFAULT_DNS)
})

test('resolveDns parses servers with and without a port', () => {
  assert.deepEqual(resolveDns({ forwarders: ['192.0.2.1:5353', '2001:DB8::53', '[2001:db8::1]:54'] }).settings, {
    forwarders: [
      { address: '192.0.2.1', port: 5353 },
      { address: '2001:db8::53', port: 53 },
      { address: '2001:db8::1', port: 54 },
    ],
  })
})

test('resolveDns keeps the last four former domains', () => {
  let status: DnsStatus | undefined
  for (const clusterDomain of ['a', 'b', 'c', 'c', 'd', 'cluster.local', 'e', 'f', 'd', undefined])
    status = resolveDns({ clusterDomain }, status).status
  assert.deepEqual(status, { clusterDomain: 'cluster.local', formerDomains: ['d', 'f', 'e', 'c'] })
})

test('resolveDns names the invalid field', () => {
  const zone = { zone: 'corp.example', servers: ['192.0.2.1'] }
  const cases: [DnsSpec, RegExp][] = [
    [{ clusterDomain: 'blue.svc.cluster.local' }, /clusterDomain .* without the labels svc, pod and arpa/],
    [{ forwarders: ['dns.example'] }, /forwarders\[0\] must be an IP address/],
    [{ forwarders: ['192.0.2.1:0'] }, /forwarders\[0\] must be/],
    [{ forwarders: ['192.0.02.1'] }, /forwarders\[0\] must be/],
    [{ stubZones: [zone, zone] }, /stubZones\[1\]\.zone: corp\.example is listed twice/],
    [{ clusterDomain: 'example', stubZones: [zone] }, /stubZones\[0\]\.zone: .* is in the cluster domain example/],
    [{ stubZones: [{ ...zone, zone: 'a'.repeat(64) }] }, /is not a DNS name/],
    [{ hosts: [{ ip: 'db', hostnames: ['a'] }] }, /hosts\[0\]\.ip must be/],
    [{ hosts: [{ ip: '192.0.2.1', hostnames: ['a.cluster.local'] }] }, /hosts\[0\]\.hostnames\[0\]: .* cluster domain/],
  ]
  for (const [spec, message] of cases) assert.throws(() => resolveDns(spec), message)
})

test("checkDnsServer denies the host's addresses and the zones' ports, whatever --allow-calls lists", () => {
  const egress = { allowed: ['0.0.0.0/0', '::/0'] }
  const hosts = ['10.96.0.10', '10.244.3.4', '203.0.113.9', '198.51.100.10', '::ffff:10.96.0.10', '64:ff9b::a60:a']
  for (const server of hosts) assert.match(check(server, { egress }), /an address of the host cluster/, server)
  assert.match(check('127.0.0.1:11000', { egress }), /the ports 11000-19999 serve the zones/)
})

test("checkDnsServer applies the manager's egress policy", () => {
  for (const server of ['192.0.2.53', '10.0.0.53:5353', '2001:db8::53']) assert.equal(check(server), '')
  for (const server of ['127.0.0.53', '::1', '0.0.0.0', '169.254.20.10', 'fd00:ec2::254', '::ffff:127.0.0.1'])
    assert.match(check(server), /^spec\.dns\.forwarders\[0\]: .* egress policy denies it/, server)
  assert.match(check('192.0.2.53', { egress: { denied: ['192.0.2.0/24'] } }), /egress policy/)
  assert.match(check('192.0.2.53', { egress: { outside: false } }), /egress policy/)
})

test('checkDnsServer needs --allow-calls for a private address while the pod network is unknown', () => {
  const host = { ...POLICY.host, pods: PRIVATE_CIDRS }
  assert.match(check('10.0.0.53', { host }), /pod network is unknown/)
  assert.equal(check('10.0.0.53', { host, egress: { allowed: ['10.0.0.53/32'] } }), '')
})

test("checkDnsServer applies the tenant's network isolation", () => {
  const allow = (...ports: object[]) => ({
    isolation: { egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/24' } }], ports }] },
  })
  assert.equal(check('192.0.2.53', { isolation: {} }), '')
  for (const policy of [allow(), allow({ protocol: 'UDP', port: 53 })]) assert.equal(check('10.0.0.53', policy), '')
  for (const policy of [{ isolation: {} }, allow({ port: 53 }), allow({ protocol: 'UDP', port: 54 })])
    assert.match(check('10.0.0.53', policy), /network isolation blocks it/)
  assert.match(check('192.0.2.53', { isolation: { publicEgress: { enabled: false } } }), /network isolation/)
})

test('parseClusterDnsAddresses finds the name servers only in a pod', () => {
  const servers = 'nameserver 10.96.0.10\n'
  assert.deepEqual(parseClusterDnsAddresses(`search a.svc.k8s svc.k8s k8s\n${servers}`), ['10.96.0.10'])
  assert.deepEqual(parseClusterDnsAddresses(`search corp.example\n${servers}`), [])
})
