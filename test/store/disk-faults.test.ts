/** The store loses no acknowledged write and keeps working when disk writes and syncs fail intermittently. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources, type StatusError } from '../../src/index.ts'
import { sqliteStore } from '../../src/store/sqlite.ts'
import { eventually } from '../support/eventually.ts'
import { freePort } from '../support/processes.ts'
import { checkStrace } from '../support/strace.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const directory = mkdtempSync(join(tmpdir(), 'tenantry-trouble-'))
after(() => rmSync(directory, { recursive: true, force: true }))
const reason = process.env['CI'] === 'true' ? undefined : checkStrace()

/** The faults that strace injects: some calls of each kind succeed and some fail. */
const FAULTS = {
  'syncs fail': 'fsync,fdatasync:error=EIO:when=10..200+7',
  'writes fail': 'pwrite64:error=EIO:when=60..2000+31',
  'the disk is full for a while': 'pwrite64:error=ENOSPC:when=80..90',
}

for (const [name, fault] of Object.entries(FAULTS)) {
  test(name, { skip: reason ?? false }, async () => {
    const script = fileURLToPath(new URL('./kill/troubled.ts', import.meta.url))
    const file = join(directory, `${name}.db`)
    const calls = [
      '-f',
      '-qq',
      '-e',
      'trace=pwrite64,fsync,fdatasync',
      '-e',
      `inject=${fault}`,
      '-e',
      'signal=none',
      '-o',
      '/dev/null',
    ]
    const run = spawnSync('strace', [...calls, process.execPath, script, file], { encoding: 'utf8', timeout: 600_000 })
    const lines = run.stdout
      .trim()
      .split('\n')
      .map((line) => line.split(' '))
    assert.equal(lines.at(-1)?.[2], 'end', run.stderr)
    const codes = lines.slice(0, -1).map(([, , outcome]) => outcome!)
    const rejected = codes.filter((code) => code !== 'well').length
    assert.deepEqual(
      [...new Set(codes)].toSorted(),
      ['failed', 'full', 'well'].filter((code) => codes.includes(code)),
    )
    assert.ok(rejected > 0 && rejected < codes.length / 2, `${rejected} of ${codes.length} writes were refused`)

    const store = await sqliteStore({ file })
    const range = await store.open('one')
    assert.ok(range.revision >= Number(lines.at(-1)![1]))
    for (const key of new Set(lines.slice(0, -1).map(([key]) => key!))) {
      const steps = lines.filter(([of]) => of === key)
      const last = Number(steps.findLast(([, , outcome]) => outcome === 'well')![1])
      const found = Number.parseInt(range.get(key)!.bytes.toString(), 10)
      // A write that failed at the very end may still have been stored.
      assert.ok(found >= last, `${key}: step ${last} was acknowledged, found ${found}`)
    }
    await store.close()
  })
}

test('a manager reports disk failures and recovers when they stop', async () => {
  using cli = new Tenantry()
  await using host = await createCluster({ nodes: 1 })
  const kubeconfig = join(cli.home, 'host')
  writeFileSync(kubeconfig, host.kubeconfig)
  const port = await freePort()
  const { child } = await cli.start(
    `manager --kubeconfig ${kubeconfig} --data-dir ${cli.home}/data --probe-port ${port}`,
  )
  const probe = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    return `${response.status} ${(await response.text()).trim()}`
  }
  /** Limits the manager's file size, so that larger writes fail as on a broken disk. */
  const limit = (bytes: string) =>
    assert.equal(spawnSync('prlimit', ['--pid', `${child.pid}`, `--fsize=${bytes}:unlimited`]).status, 0)
  try {
    assert.equal((await cli.run(`create team-a --kubeconfig ${kubeconfig}`)).code, 0)
    const { stdout } = await cli.run(`connect team-a --print --kubeconfig ${kubeconfig}`)
    const tenant = new HttpsClient(parseKubeconfig(stdout), { retries: 0 })
    const write = (name: string) =>
      tenant.create(resources.configmaps, { metadata: { name } }, { namespace: 'default' }).then(
        () => 'made',
        (error: StatusError) => `${error.code} ${error.message} ${error.status.details?.retryAfterSeconds}`,
      )
    assert.equal(await probe('/livez'), '200 ok store')
    limit('1')
    assert.equal(await write('a'), '503 the store cannot write to its disk; try again later 1')
    await eventually(
      '/livez reports the failing store',
      async () => (await probe('/livez')) === '503 no store: writes are failing',
    )
    assert.match(await probe('/readyz'), /^503 .*no store: writes are failing$/s)
    assert.equal((await tenant.list(resources.namespaces)).items.length, 4)
    limit('unlimited')
    assert.equal(await write('a'), 'made')
    await eventually('/readyz succeeds', async () => (await probe('/readyz')).startsWith('200'))
    await tenant.close()
  } finally {
    assert.equal(await end(child, 'SIGTERM'), 0)
  }
})
