import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Attributes } from '../contract.ts'
import { policyEvaluator, readAuditPolicy, unknownIn } from './policy.ts'

const policy = (rules: string) =>
  `apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules:\n${rules}`

const attributesOf = (more: Partial<Attributes>): Attributes => ({
  user: { name: 'u', groups: ['g'] },
  verb: 'get',
  ...more,
})

test('the first rule that matches counts', () => {
  const level = policyEvaluator(
    readAuditPolicy(
      policy(`- {level: None, users: [quiet]}
- {level: Request, userGroups: [loud], verbs: [create]}
- {level: RequestResponse, resources: [{group: "", resources: [secrets], resourceNames: [one]}], omitManagedFields: true}
- {level: Metadata, resources: [{group: apps}, {group: "*", resources: ["*/status", "pods/*"]}], omitStages: [Panic]}
- {level: Request, namespaces: [a]}
- {level: Metadata, nonResourceURLs: ["/api*", /version]}`),
    ),
  )
  const cases: [Partial<Attributes>, string][] = [
    [{ user: { name: 'quiet', groups: [] }, resource: 'secrets', name: 'one' }, 'None'],
    [{ user: { name: 'u', groups: ['x', 'loud'] }, verb: 'create', path: '/nope' }, 'Request'],
    [{ resource: 'secrets', name: 'one' }, 'RequestResponse'],
    [{ resource: 'secrets', name: 'two' }, 'None'],
    [{ group: 'apps', resource: 'deployments', subresource: 'scale' }, 'Metadata'],
    [{ group: 'x', resource: 'things', subresource: 'status' }, 'Metadata'],
    [{ group: '', resource: 'pods', subresource: 'log' }, 'Metadata'],
    [{ group: '', resource: 'pods' }, 'Metadata'],
    [{ group: '', resource: 'nodes', namespace: 'a' }, 'Request'],
    [{ path: '/apis/apps' }, 'Metadata'],
    [{ path: '/versions' }, 'None'],
  ]
  for (const [attributes, expected] of cases)
    assert.equal(level(attributesOf(attributes)).level, expected, JSON.stringify(attributes))
  assert.deepEqual([...level(attributesOf({ group: 'apps', resource: 'x' })).omitStages], ['RequestReceived', 'Panic'])
  assert.equal(level(attributesOf({ resource: 'secrets', name: 'one' })).omitManagedFields, true)
})

test('invalid policies are rejected with upstream’s messages', () => {
  const cases: [string, RegExp][] = [
    ['apiVersion: v1\nkind: Policy\nrules: []', /^unknown group version field "v1", Kind="Policy" in policy$/],
    [policy('  []'), /^loaded illegal policy with 0 rules$/],
    [policy('- {}'), /^rules\[0\]\.level: Required value$/],
    [policy('- {level: All}'), /supported values: "None", "Metadata", "Request", "RequestResponse"$/],
    [policy('- {level: None, nonResourceURLs: [x]}'), /must begin with a '\/' character$/],
    [policy('- {level: None, nonResourceURLs: ["/a*b"]}'), /must be the final character of the rule$/],
    [
      policy('- {level: None, nonResourceURLs: [/a], namespaces: [b]}'),
      /both regular resources and non-resource URLs$/,
    ],
    [
      policy('- {level: None, resources: [{resourceNames: [a]}]}'),
      /using resourceNames requires at least one resource$/,
    ],
    [policy('- {level: None, resources: [{group: a/v1}]}'), /^rules\[0\]\.resources\.group: Invalid value: "a\/v1": /],
    [policy('- {level: None, omitStages: [Later]}'), /allowed stages are RequestReceived,ResponseStarted,/],
    [policy('- {level: None, users: 5}'), /^failed decoding: /],
    [policy('- {}\n'.repeat(5000)), /rules\[999\]\.level: Required value, and more\]$/],
    [policy(`- {level: None, nonResourceURLs: [${'a,'.repeat(5000)}]}`), /URLs\[999\]: [^[]*, and more\]$/],
    ['{', /^failed decoding: /],
  ]
  for (const [text, message] of cases) assert.throws(() => readAuditPolicy(text), { name: 'AuditPolicyError', message })
})

test('unknown policy fields are reported, because a misspelt field would log too much or too little', () => {
  const typed = policy('- {level: Metadata, namspaces: [a], resources: [{group: apps, resource: [x]}]}')
  assert.deepEqual(unknownIn(readAuditPolicy(typed)), ['rules[0].namspaces', 'rules[0].resources[0].resource'])
  assert.deepEqual(unknownIn(readAuditPolicy(policy('- {level: None, omitStages: [Panic]}'))), [])
})
