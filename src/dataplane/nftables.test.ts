import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import fc from 'fast-check'
import { getRuleKey, type Rule, type Rules } from './contract.ts'
import { diffRules } from './diff.ts'
import { renderNftables, renderNftablesDiff } from './nftables.ts'

const rule = (address: string, endpoints: readonly string[], more: Partial<Rule> = {}): Rule => ({
  address,
  protocol: 'tcp',
  port: 80,
  endpoints,
  sticky: false,
  ...more,
})
const rulesOf = (...rules: Rule[]): Rules => new Map(rules.map((one) => [getRuleKey(one), one]))

test('renderNftables emits a map element and a chain for each Service port', () => {
  const rules = rulesOf(
    rule('10.96.0.1', ['10.0.0.1 8080', '10.0.0.2 8080']),
    rule('fd00::1', ['fd01::1 53'], { protocol: 'udp', port: 53 }),
    rule('10.96.0.2', []),
  )
  const text = renderNftables(rules, 'pod')
  assert.equal(
    text.slice(text.indexOf('	chain tcp_')),
    `	chain tcp_10.96.0.1_80 {
		meta l4proto tcp dnat ip to numgen random mod 2 map { 0 : 10.0.0.1 . 8080, 1 : 10.0.0.2 . 8080 }
	}
	chain udp_fd00__1_53 {
		meta l4proto udp dnat ip6 to numgen random mod 1 map { 0 : fd01::1 . 53 }
	}
	chain tcp_10.96.0.2_80 {
		reject
	}
}
add element inet tenantry services4 { 10.96.0.1 . tcp . 80 : goto tcp_10.96.0.1_80, 10.96.0.2 . tcp . 80 : goto tcp_10.96.0.2_80 }
add element inet tenantry services6 { fd00::1 . udp . 53 : goto udp_fd00__1_53 }
`,
  )
})

test('renderNftablesDiff touches only the rules that changed', () => {
  const stays = rule('10.96.0.1', ['10.0.0.1 8080'])
  const from = rulesOf(stays, rule('10.96.0.2', ['10.0.0.2 80']), rule('10.96.0.3', []))
  const to = rulesOf(stays, rule('10.96.0.2', []), rule('10.96.0.4', []))
  assert.equal(
    renderNftablesDiff(diffRules(from, to)!, 'pod'),
    `flush chain inet tenantry tcp_10.96.0.2_80
add chain inet tenantry tcp_10.96.0.4_80
add rule inet tenantry tcp_10.96.0.2_80 reject
add rule inet tenantry tcp_10.96.0.4_80 reject
add element inet tenantry services4 { 10.96.0.4 . tcp . 80 : goto tcp_10.96.0.4_80 }
delete element inet tenantry services4 { 10.96.0.3 . tcp . 80 : goto tcp_10.96.0.3_80 }
delete chain inet tenantry tcp_10.96.0.3_80
`,
  )
})

test('session affinity spreads clients and keeps them in place when other endpoints are removed', () => {
  const endpoints = ['10.0.0.1 80', '10.0.0.2 80', '10.0.0.3 80']
  const chosen = (of: readonly string[], client: string): string =>
    /0 : (\S+)/.exec(renderNftables(rulesOf(rule('10.96.0.1', of, { sticky: true })), client))![1]!
  const clients = Array.from({ length: 300 }, (_, index) => `pod-${index}`)
  for (const endpoint of endpoints) {
    const own = clients.filter((client) => endpoint.startsWith(`${chosen(endpoints, client)} `))
    assert.ok(own.length > 50, `${endpoint}: ${own.length}`)
    const without = endpoints.filter((one) => one !== endpoint)
    for (const client of clients)
      if (!own.includes(client)) assert.equal(chosen(without, client), chosen(endpoints, client))
  }
})

/** Returns the kernel's ruleset after applying the inputs, normalized for order and kernel-assigned numbers. */
function inKernel(texts: readonly string[]): string[] {
  const script = texts.map((text) => `nft -f - <<'END' || exit\n${text}END\nnft -j list ruleset\n`).join('')
  const { status, stdout, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', script], { encoding: 'utf8' })
  assert.equal(status, 0, stderr)
  return stdout
    .trim()
    .split('\n')
    .map((line) => {
      const { nftables: all } = JSON.parse(line) as { nftables: { map?: { elem?: unknown[] } }[] }
      for (const { map } of all) if (map?.elem) map.elem = map.elem.map((one) => JSON.stringify(one)).toSorted()
      return all
        .map((one) => JSON.stringify(one).replace(/"handle": ?\d+,?/g, ''))
        .toSorted()
        .join('\n')
    })
}

const able = process.platform === 'linux' && spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0

const some = fc
  .uniqueArray(
    fc.record({
      address: fc.constantFrom('10.96.0.1', '10.96.0.2', 'fd00::1', 'fd00::1:80'),
      protocol: fc.constantFrom('tcp' as const, 'udp' as const, 'sctp' as const),
      port: fc.constantFrom(80, 443),
      count: fc.integer({ min: 0, max: 3 }),
      sticky: fc.boolean(),
    }),
    { selector: getRuleKey },
  )
  .map((all) =>
    rulesOf(
      ...all.map(({ count, ...one }) => {
        const network = one.address.includes(':') ? 'fd01::' : '10.0.0.'
        return { ...one, endpoints: Array.from({ length: count }, (_, last) => `${network}${last + 1} 8080`) }
      }),
    ),
  )

test(
  'applying diffs leaves the same ruleset in the kernel as applying the full table',
  { skip: !able && 'needs root and nft' },
  () => {
    fc.assert(
      fc.property(some, some, (from, to) => {
        const change = diffRules(from, to)
        const [, changed, whole] = inKernel([
          renderNftables(from, 'pod'),
          change === undefined ? '' : renderNftablesDiff(change, 'pod'),
          renderNftables(to, 'pod'),
        ])
        assert.equal(changed, whole)
      }),
      { numRuns: 25 },
    )
  },
)
