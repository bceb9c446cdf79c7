import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { after, before, beforeEach, test } from 'node:test'
import { ignoreNotFound, ignoreReasons } from '../../src/client/errors.ts'
import { resources } from '../../src/client/resources.ts'
import { ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'
import { runOnTerminal, skipWithoutTerminal as skip } from '../support/terminal.ts'

const inDefault = { namespace: 'default' }
const cleanup = new AsyncDisposableStack()
const cli = cleanup.use(new Tenantry())
let host, running, file, flags

const connect = async () => running.manager.controlPlane((await host.get('prod')).metadata.uid).admin
const hasWrite = async () =>
  (await ignoreNotFound((await connect()).get(resources.configmaps, 'later', inDefault))) !== undefined

before(async () => {
  host = cleanup.use(await ManagedHost.start())
  running = cleanup.use(await host.manager('one'))
  writeFileSync(host.path('host'), host.kubeconfig)
  mkdirSync(host.path('tmp'))
  flags = `--kubeconfig ${host.path('host')}`
  file = host.path('prod.backup')
  await host.create('prod')
  await host.phase('prod', 'Running')
  assert.equal((await cli.run(`backup prod -o ${file} ${flags}`)).code, 0)
})
beforeEach(async () => {
  const later = { metadata: { name: 'later' } }
  await (await connect()).create(resources.configmaps, later, inDefault).catch(ignoreReasons('AlreadyExists'))
})
after(() => cleanup.disposeAsync())

test('restore shows the plan with --dry-run and --list, and lists a file without a host', async () => {
  for (const flag of ['--dry-run', '--list']) {
    const { code, stdout } = await cli.run(`restore ${file} ${flag} ${flags}`)
    assert.match(stdout, /tenantry\/prod +\S+ +replace\n[^]*configmaps\/default\/later/)
    assert.equal(code, 0)
  }
  assert.match((await cli.run(`restore ${file} --list`)).stdout, /tenantry\/prod +20\S+ +unknown/)
  assert.equal(await hasWrite(), true)
})

for (const [words, answer, isAsked, isKept] of [
  ['restore FILE', '\n', true, true],
  ['cat FILE | restore -', '\x03', true, true],
  ['cat FILE | restore -', 'y\n', true, false],
  ['restore FILE prod', 'n\n', false, false],
  ['restore FILE --yes', 'n\n', false, false],
  ['restore FILE < /dev/null', 'n\n', false, false],
] as const)
  test(
    `on a terminal, "${words}" ${isAsked ? `obeys ${JSON.stringify(answer)}` : 'does not ask'}`,
    { skip },
    async () => {
      const line = words.replace('restore', `'${process.execPath}' '${cli.bin}' restore ${flags}`).replace('FILE', file)
      const { code, output, ...result } = await runOnTerminal(line, answer, { ...cli.env, TMPDIR: host.path('tmp') })
      assert.deepEqual([result.isAsked, await hasWrite(), code !== 0], [isAsked, isKept, isKept], output)
      if (isAsked) assert.match(output, /default\/later[^]*Replace the data of 1 virtual cluster \(tenantry\/prod\)/)
      assert.deepEqual(readdirSync(host.path('tmp')), [])
    },
  )
