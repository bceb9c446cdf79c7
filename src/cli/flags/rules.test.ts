import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPolicyFlags } from './rules.ts'

const isolationOf = async (isolation: string) =>
  (await readPolicyFlags({ options: { isolation }, words: [] } as unknown as Parameters<typeof readPolicyFlags>[0]))
    .isolation

test('--isolation accepts a profile name, or YAML with a quota', async () => {
  assert.deepEqual(await isolationOf('shared'), { profile: 'shared' })
  assert.deepEqual(await isolationOf('dedicated'), { profile: 'dedicated' })
  assert.deepEqual(await isolationOf('{profile: trusted, quota: {pods: 50}}'), {
    profile: 'trusted',
    quota: { pods: '50' },
  })
  for (const [given, message] of [
    ['open', /--isolation: unknown profile "open": it must be one of shared, sandboxed, dedicated, trusted/],
    [
      '{quotas: {}}',
      /--isolation: unknown field "quotas": the fields are profile, podSecurity, quota, limits, networkPolicy/,
    ],
    ['{quota: {pods: x}}', /--isolation: quota\[pods\]: "x" is not a quantity/],
  ] as const)
    await assert.rejects(isolationOf(given), message)
})
