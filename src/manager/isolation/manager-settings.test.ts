import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SENSITIVE_RANGES } from '../../apiserver/dial/egress-policy.ts'
import { findWeakerSettings, type ManagerSettings } from './manager-settings.ts'

const PLAIN: ManagerSettings = { isolation: {}, rules: {}, egress: {}, storeLimitBytes: 100, escalationPolicy: true }
const deny = (range: string) => ({ egress: { denied: [...SENSITIVE_RANGES, range] } })

const STRICT_AND_WEAK: [strict: Partial<ManagerSettings>, weak: Partial<ManagerSettings>, fields: string[]][] = [
  [{ isolation: { profile: 'dedicated' } }, {}, ['isolation.nodeSelector', 'isolation.networkPolicy']],
  [{}, { isolation: { profile: 'trusted' } }, ['isolation.podSecurity']],
  [{ isolation: { quota: { pods: '5' } } }, {}, ['isolation.quota.pods']],
  [{ isolation: { profile: 'sandboxed', sandbox: 'gvisor' } }, {}, ['isolation.networkPolicy', '--sandbox-class']],
  // Only the clusters that name the profile `shared` lose their NetworkPolicies.
  [
    { isolation: { profile: 'dedicated', networkPolicy: {} } },
    { isolation: { profile: 'dedicated' } },
    ['isolation.networkPolicy'],
  ],
  [
    { rules: { ingressClasses: ['a'], hostNames: ['a.example'] } },
    { rules: { ingressClasses: ['a'] } },
    ['rules.hostNames'],
  ],
  [deny('10.0.0.0/8'), deny('10.1.0.0/16'), ['--deny-calls']],
  [{}, { egress: { allowed: ['10.0.0.0/8'] } }, ['--allow-calls']],
  [{ egress: { outside: false } }, {}, ['--local-calls']],
  [{ podCidrs: ['198.19.0.0/16'] }, {}, ['--pod-cidr']],
  [{}, { storeLimitBytes: 200 }, ['--store-limit']],
  [{}, { escalationPolicy: false }, ['--no-escalation-policy']],
  [{ namespaces: ['a'] }, {}, ['--namespace']],
]

test('findWeakerSettings names each weaker flag, and nothing when the flags get stricter or stay', () => {
  const compare = (from: object, to: object) =>
    findWeakerSettings({ ...PLAIN, ...from }, { ...PLAIN, ...to }).map(({ field }) => field)
  for (const [strict, weak, fields] of STRICT_AND_WEAK)
    assert.deepEqual([compare(strict, weak), compare(weak, strict), compare(strict, strict)], [fields, [], []])
})
