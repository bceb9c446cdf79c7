/** Starting and stopping local clusters, and how commands and kubeconfigs follow them. */
import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { loadKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { end, Tenantry, withoutWaits } from '../support/tenantry.ts'

suite('up and down', () => {
  const cli = new Tenantry()
  after(async () => {
    for (const name of ['one', 'two']) await cli.run(`down --data-dir ${join(cli.home, name)}`)
    cli[Symbol.dispose]()
  })
  const up = (name: string) => cli.run(`up --detach --store memory --nodes 1 --data-dir ${join(cli.home, name)}`)

  test('up keeps running in the background, and down stops it', async () => {
    const { code, stdout, stderr } = await up('one')
    assert.deepEqual([code, stderr], [0, 'stop it with "tenantry down"\n'])
    assert.match(stdout, /^tenantry is ready: host https:/)
    // The README's manifests are applied to this host.
    const host = new HttpsClient(await loadKubeconfig({ path: join(cli.home, 'one', 'host.kubeconfig') }))
    assert.equal((await host.get(resources.namespaces, 'tenantry')).kind, 'Namespace')
    await host.close()
  })

  test('commands mean the up that was started last, and the one before when that has ended', async () => {
    assert.equal((await up('two')).code, 0)
    assert.match((await cli.run('list')).stderr, /^host: \S+ \(tenantry up, \S+two\)/)
    assert.equal((await cli.run('down')).code, 0)
    const demo = await cli.run('demo --once --nodes 1')
    assert.deepEqual([demo.code, withoutWaits(demo.stderr)], [0, ''])
    assert.match(demo.stdout, /"green" is a fork of "red"[^]*"green": 4 of 4 pods running/)
    assert.match((await cli.run('list')).stderr, /^host: \S+ \(tenantry up, \S+one\)/)
    assert.equal((await cli.run('down')).code, 0)
    assert.equal((await cli.run('list')).code, 5)
    assert.deepEqual(await cli.run('down'), { code: 0, stdout: '', stderr: '"tenantry up" is not running\n' })
  })

  test('up keeps the log of earlier runs, and reports only its own error', async () => {
    const readLog = () => readFileSync(join(cli.home, 'one', 'up.log'), 'utf8')
    assert.equal((await up('one')).code, 0)
    const second = await up('one')
    assert.notEqual(second.code, 0)
    assert.match(second.stderr, /^tenantry: /)
    assert.doesNotMatch(second.stderr, /tenantry is ready/)
    assert.equal(readLog().match(/^tenantry is ready/gm)?.length, 2)
    assert.equal((await cli.run('down')).code, 0)
  })

  test('what goes wrong behind a command is its error', async () => {
    writeFileSync(join(cli.home, 'file'), '')
    const { code, stderr } = await up('file/data')
    assert.equal(code, 1)
    assert.match(stderr, /^tenantry: .*ENOTDIR/)
  })
})

suite('a cluster writes its kubeconfig', () => {
  const cli = new Tenantry()
  after(() => cli[Symbol.dispose]())

  test('into a file that is there, whose other contexts stay', async () => {
    const file = join(cli.home, '.kube', 'config')
    mkdirSync(join(cli.home, '.kube'))
    writeFileSync(file, 'contexts: [{name: prod, context: {cluster: c, user: u}}]\ncurrent-context: prod\n')
    chmodSync(file, 0o644)
    const { child } = await cli.start(`cluster --store memory --nodes 0 --write-kubeconfig ${file}`)
    const text = readFileSync(file, 'utf8')
    assert.match(text, /name: prod/)
    assert.match(text, /current-context: tenantry\n/)
    assert.equal(statSync(file).mode & 0o777, 0o600)
    assert.equal(await end(child, 'SIGTERM'), 0)
    const after = readFileSync(file, 'utf8')
    assert.match(after, /current-context: prod\n/)
    assert.doesNotMatch(after, /tenantry/)
  })

  test('into a new folder, never over a foreign file; then it exits', async () => {
    const file = join(cli.home, 'new', 'folder', 'config')
    const { child } = await cli.start(`cluster --store memory --nodes 0 --name a --write-kubeconfig ${file}`)
    assert.equal(await end(child, 'SIGTERM'), 0)
    writeFileSync(file, 'contexts: [{name: a, context: {cluster: c, user: u}}]\n')
    const { code, stderr } = await cli.run(`cluster --store memory --nodes 0 --name a --write-kubeconfig ${file}`)
    assert.equal(code, 1)
    assert.match(stderr, /has a context, cluster or user "a" that Tenantry did not create\nThe file is unchanged/)
  })
})
