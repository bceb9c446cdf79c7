import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseHostDomains } from './resolv-conf.ts'

test("parseHostDomains separates the host's cluster domain from the node's search domains", () => {
  const text = 'search tenantry.svc.k8s.example svc.k8s.example k8s.example corp.example\nnameserver 10.96.0.10\n'
  assert.deepEqual(parseHostDomains(text), { cluster: ['k8s.example'], search: ['corp.example'] })
})

test('parseHostDomains finds no cluster domain outside a pod', () => {
  assert.deepEqual(parseHostDomains('nameserver 192.0.2.1\nsearch corp.example svc.corp.example\n'), {
    cluster: [],
    search: ['corp.example', 'svc.corp.example'],
  })
  assert.deepEqual(parseHostDomains(''), { cluster: [], search: [] })
})

test('parseHostDomains uses the last search line and only names that a pod spec accepts', () => {
  const text = 'search old.example\r\nsearch\tCorp.Example. . a_b.example corp.example lab.example # comment\r\n'
  assert.deepEqual(parseHostDomains(text).search, ['corp.example', 'lab.example'])
})
