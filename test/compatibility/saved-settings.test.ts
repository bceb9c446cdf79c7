/** A backup with a class, namespace labels and settings, between this release and one that knows none of them. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { extractCommit } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { ManagedHost } from '../support/managers.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const EARLIER_COMMIT = 'c46d4b524721ceaf8de1ed162ae623c0efe322fd'
const FILE = join(import.meta.dirname, '../../src/cluster/backup/testdata/with-settings.backup')
const STATE_ID = 'cff52244-8c3c-41e6-8ec8-ad7b4610d31b'
const where = { namespace: 'finance' }

test('an earlier release reads the backup and serves the recreated cluster, and gets no weaker restore', async () => {
  using cli = new Tenantry()
  using earlier = new Tenantry(join(extractCommit(EARLIER_COMMIT, join(cli.home, 'earlier')), 'bin/tenantry.js'))
  await using host = await ManagedHost.start()
  const { client } = host
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const onHost = `--kubeconfig ${host.path('kubeconfig')}`
  async function startManager(program, flags = '') {
    const { child } = await program.start(`manager ${onHost} --data-dir ${host.path('data')}${flags}`)
    return { [Symbol.asyncDispose]: () => end(child, 'SIGTERM') }
  }
  const restore = (program) => program.run(`restore ${FILE} ${onHost} --timeout 600`)
  {
    await using _manager = await startManager(earlier)
    const refused = await restore(cli)
    assert.match(refused.stderr, /manager is of an earlier release.*isolation.networkPolicy.*isolation.quota.pods/)
    assert.equal(refused.code, 1)
    await eventually(
      'no cluster is left',
      async () => (await client.list(resources.virtualclusters)).items.length === 0,
    )
  }
  {
    await using _manager = await startManager(cli, ' --isolation {"networkPolicy":{},"quota":{"pods":5}}')
    const { code, stderr } = await restore(cli)
    assert.equal(code, 0, stderr)
  }
  await using _manager = await startManager(earlier)
  const saved = await earlier.run(`backup bank -n finance ${onHost} -o ${host.path('again')} --timeout 600`)
  assert.equal(saved.code, 0, saved.stderr)
  const { code, stderr } = await restore(earlier)
  assert.equal(code, 0, stderr)
  const { metadata, status } = await client.get(resources.virtualclusters, 'bank', where)
  assert.deepEqual([metadata.annotations['tenantry.dev/state'], status.phase], [STATE_ID, 'Running'])
})
