/** CLI output when the host's manager is not running. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { checkManagerLease } from '../../src/operations/manager-liveness.ts'
import { ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

suite('a host without a manager', () => {
  const cli = new Tenantry()
  const file = join(cli.home, 'host')
  const since = /^no manager has been running since \d{4}-\S+Z \(\w+\): /m
  let host: ManagedHost
  before(async () => {
    host = await ManagedHost.start()
    writeFileSync(file, host.kubeconfig)
  })
  after(async () => {
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('one that works is nothing to speak of; one that has ended, or is not heard of, is', async () => {
    assert.equal(await checkManagerLease(host.client), undefined)
    {
      await using _ = await host.manager('state')
      await host.create('a')
      await host.phase('a', 'Running')
      assert.equal(await checkManagerLease(host.client), undefined)
      assert.match((await checkManagerLease(host.client, Date.now() + 300_000))!, /\(5m\w*\)/)
    }
    const listed = await cli.run(`list --kubeconfig ${file}`)
    assert.match(listed.stdout, /^a +tenantry +Running/m)
    assert.match(listed.stderr, since)
    assert.match((await cli.run(`status a --kubeconfig ${file}`)).stderr, since)
  })

  test('create reports why it is waiting and what to check', async () => {
    const { code, stderr } = await cli.run(`create b --timeout 10 --kubeconfig ${file}`)
    assert.equal(code, 4)
    assert.match(stderr, since)
    assert.match(stderr, /\nwaiting for virtual cluster "b": no manager has reconciled it yet\n/)
    assert.match(
      stderr,
      /timed out after 10 s waiting for virtual cluster "b": no manager has reconciled it yet\nSee "tenantry status b --kubeconfig \S+" for details\.\n$/,
    )
    assert.match((await cli.run(`status b --kubeconfig ${file}`)).stdout, /\nNo manager has reconciled it yet\.\n$/)
  })

  test('status warns of a Lease that has just expired', async () => {
    const { items } = await host.client.list(resources.leases, { fieldSelector: 'metadata.name=tenantry-manager' })
    const { name, namespace } = items[0].metadata
    const renewTime = new Date(Date.now() - 2000).toISOString().replace('Z', '000Z')
    const body = { spec: { holderIdentity: 'killed', leaseDurationSeconds: 1, renewTime } }
    await host.client.patch(resources.leases, name, { type: 'merge', body }, { namespace })
    assert.match((await cli.run(`status a --kubeconfig ${file}`)).stderr, /no manager has .*stale/)
  })
})
