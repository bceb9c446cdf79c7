/** A manager in a real cgroup of 1 GiB, with default settings. The kernel kills it if a tenant can make it use more. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { buildSecret, connectTenant, fill, findCondition, MIB, waitForPressure } from '../support/filling.ts'
import { ManagedHost } from '../support/managers.ts'
import { MemoryCgroup, skipWithoutCgroups } from '../support/memory-cgroup.ts'
import { IS_MACHINE_IDLE } from '../support/promised-times.ts'

const inDefault = { namespace: 'default' }
const LARGE = 1.25 * MIB
/** On a busy machine, the requests of more writers time out. */
const WRITERS = IS_MACHINE_IDLE ? 32 : 16
const ENGINES = { a: 'packed', b: 'packed', c: 'packed', d: 'dedicated', e: 'dedicated', quiet: 'packed' }

test(
  'a manager in 1 GiB survives five tenants that fill up, and its restart',
  { skip: skipWithoutCgroups() },
  async (t) => {
    await using host = await ManagedHost.start()
    await using cgroup = new MemoryCgroup(1024 * MIB)
    await using stack = new AsyncDisposableStack()
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    const args = ['manager', '--kubeconfig', host.path('kubeconfig'), '--data-dir', host.path('data')]
    await cgroup.startTenantry(args)
    const start = async (name: keyof typeof ENGINES) => {
      await host.create(name, { spec: { engine: ENGINES[name] } })
      return stack.adopt(await connectTenant(host, name), (client) => client.close())
    }
    const [a, b, c, d, e, quiet] = await Promise.all([
      start('a'),
      start('b'),
      start('c'),
      start('d'),
      start('e'),
      start('quiet'),
    ])

    // The first tenant reaches its own limit, and the next four share the rest of the budget.
    const first = await fill(a, { bytes: LARGE, most: 205, writers: WRITERS })
    assert.match(first.message, /exceeded store limit: .* stores 25\d(\.\d)?Mi of its limit of 256Mi/)
    const others = await Promise.all(
      [b, c, d, e].map((one) => fill(one, { bytes: LARGE, most: 100, writers: WRITERS / 4 })),
    )
    for (const { message } of others) assert.match(message, /exceeded the manager's memory budget/)
    await quiet.create(resources.secrets, buildSecret('before', LARGE), inDefault)
    await waitForPressure(host, 'a', 'LimitReached')
    await waitForPressure(host, 'b', 'BudgetExhausted')
    assert.equal(findCondition(await host.get('quiet'), 'StorePressure'), undefined)

    await cgroup.killAll()
    await cgroup.startTenantry(args)
    for (const [i, client] of [a, b, c, d, e].entries()) {
      const { metadata } = await eventually('the tenant serves again', () =>
        client.list(resources.secrets, { ...inDefault, limit: 1 }),
      )
      assert.ok(metadata.remainingItemCount! + 1 >= [first, ...others][i]!.count, 'every accepted Secret is there')
    }
    await assert.rejects(a.create(resources.secrets, buildSecret('after', LARGE), inDefault), { code: 403 })
    await eventually('the quiet tenant serves again', () => quiet.get(resources.secrets, 'before', inDefault))
    await quiet.create(resources.secrets, buildSecret('after', LARGE), inDefault)

    await a.delete(resources.secrets, 'fill-0', inDefault)
    t.diagnostic(
      `accepted ${[first, ...others].map(({ count }) => count).join(', ')} Secrets; peak ${cgroup.peakBytes >> 20} MiB`,
    )
    assert.equal(cgroup.oomKills, 0)
  },
)
