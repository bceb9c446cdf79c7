import assert from 'node:assert/strict'
import { existsSync, lstatSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { load } from 'js-yaml'
import { formatKubeconfig, loadKubeconfig } from '../../client/kubeconfig.ts'
import { createCa } from '../../machinery/pki/certificate.ts'
import { addContext, readOwnContext, ContextTakenError, removeContext } from './contexts.ts'

const directory = mkdtempSync(join(tmpdir(), 'contexts-'))
after(() => rmSync(directory, { recursive: true }))

const kubeconfig = (server: string, ca?: string) =>
  formatKubeconfig('any', { server, token: 't', ...(ca !== undefined && { ca }) })
const destination = (name: string) => ({ cluster: `x/${name}`, uid: name, host: { kubeconfig: '/x', context: 'prod' } })
const current = (path: string) => (load(readFileSync(path, 'utf8')) as Record<string, unknown>)['current-context']

/** A kubeconfig that already has a context of the user's own. */
function theirs(name: string): string {
  const path = join(directory, name)
  const text = `
apiVersion: v1
kind: Config
preferences: {colors: true}
current-context: prod
clusters: [{name: main, cluster: {server: 'https://prod:6443', certificate-authority-data: ${btoa('ca of prod')}}}]
users: [{name: me, user: {token: secret}}]
contexts: [{name: prod, context: {cluster: main, user: me}}]
`
  writeFileSync(path, text, { mode: 0o644 })
  return path
}

test('addContext and removeContext keep other entries and restore the previous current context', async () => {
  const path = theirs('one')
  const before = load(readFileSync(path, 'utf8'))
  assert.equal(await addContext(path, 'a', kubeconfig('https://three'), destination('a')), undefined)
  const replaced = await addContext(path, 'a', kubeconfig('https://four'), destination('a'))
  assert.deepEqual(replaced, { server: 'https://three', mark: { ...destination('a'), previous: 'prod' } })
  assert.deepEqual(await loadKubeconfig({ path }), { server: 'https://four', token: 't' })
  assert.equal((await loadKubeconfig({ path, context: 'prod' })).server, 'https://prod:6443')
  assert.equal(statSync(path).mode & 0o777, 0o600)
  assert.equal(await removeContext(path, 'a', 'https://three'), false)
  assert.equal(await removeContext(path, 'a'), true)
  assert.deepEqual(load(readFileSync(path, 'utf8')), before)
  assert.equal(await removeContext(path, 'a'), false)
})

test('addContext and removeContext never change a context, cluster or user that Tenantry did not create', async () => {
  const path = theirs('two')
  const before = readFileSync(path, 'utf8')
  for (const name of ['prod', 'main', 'me']) {
    await assert.rejects(addContext(path, name, kubeconfig('https://a'), destination('a')), ContextTakenError)
    assert.equal(await removeContext(path, name), false)
    assert.equal(await readOwnContext(path, name), undefined)
  }
  assert.equal(readFileSync(path, 'utf8'), before)
})

test('addContext and removeContext recognize the unmarked contexts of earlier versions', async () => {
  const path = join(directory, 'old')
  const authority = (name: string) => createCa({ commonName: `${name}-ca`, now: Date.now() }).certificate
  const of = (name: string, ca: string) => formatKubeconfig(name, { server: 'https://old', token: 't', ca })
  const a = authority('a')
  const fresh = kubeconfig('https://new', authority('a'))
  writeFileSync(path, of('tenantry-a', a))
  assert.deepEqual(await readOwnContext(path, 'tenantry-a'), { server: 'https://old', mark: undefined })
  await addContext(path, 'tenantry-a', fresh, destination('a'))
  // With a custom name, the CA identifies the virtual cluster.
  writeFileSync(path, of('mine', a))
  await assert.rejects(addContext(path, 'mine', fresh, destination('a')), ContextTakenError)
  await addContext(path, 'mine', kubeconfig('https://new', a), destination('a'))
  // An embedded host is not a virtual cluster, whatever its name. Its own context may be replaced.
  writeFileSync(path, of('tenantry-host', authority('tenantry-host')))
  await assert.rejects(addContext(path, 'tenantry-host', fresh, destination('host')), ContextTakenError)
  await addContext(path, 'tenantry-host', fresh)
  assert.equal((await loadKubeconfig({ path })).server, 'https://new')
})

test('removeContext skips previous contexts that have been removed', async () => {
  const path = theirs('three')
  for (const name of ['a', 'b', 'c']) await addContext(path, name, kubeconfig(`https://${name}`), destination(name))
  await removeContext(path, 'b')
  assert.equal(current(path), 'c')
  await removeContext(path, 'c')
  assert.equal(current(path), 'a')
  await removeContext(path, 'a')
  assert.equal(current(path), 'prod')
})

test('addContext creates a missing file and preserves a symbolic link', async () => {
  const fresh = join(directory, 'new', 'config')
  await addContext(fresh, 'a', kubeconfig('https://a'), destination('a'))
  assert.equal((await loadKubeconfig({ path: fresh })).server, 'https://a')
  assert.equal(statSync(fresh).mode & 0o777, 0o600)
  const link = join(directory, 'link')
  symlinkSync(fresh, link)
  await addContext(link, 'b', kubeconfig('https://b'), destination('b'))
  assert.ok(lstatSync(link).isSymbolicLink())
  assert.equal((await loadKubeconfig({ path: fresh })).server, 'https://b')
})

test('addContext rejects a kubeconfig with a credential plugin', async () => {
  const path = join(directory, 'exec')
  const exec = kubeconfig('https://a').replace(
    'token: t',
    'exec: {command: x, interactiveMode: Never, apiVersion: client.authentication.k8s.io/v1}',
  )
  await assert.rejects(addContext(path, 'a', exec, destination('a')), /cannot be merged/)
  assert.equal(existsSync(path), false)
})

test('concurrent calls of addContext lose no context', async () => {
  const path = join(directory, 'many')
  const names = Array.from({ length: 8 }, (_, i) => `c${i}`)
  await Promise.all(names.map((name) => addContext(path, name, kubeconfig(`https://${name}`), destination(name))))
  for (const name of names) assert.equal((await loadKubeconfig({ path, context: name })).server, `https://${name}`)
})
