import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLinkRewriter, escapePath, joinPath, throughProxy } from './paths.ts'

test('paths are joined as Go joins them; a slash at the end stays', () => {
  assert.equal(joinPath(''), '')
  assert.equal(joinPath('', '/a//b/../c/'), '/a/c/')
  assert.equal(joinPath('/x/', '/a'), '/x/a')
  assert.equal(joinPath('/../..'), '/')
  assert.equal(joinPath('/x', '/'), '/x/')
})

test('paths are escaped as Go escapes them', () => {
  assert.equal(escapePath("/a b/%/?#[]!'()*~$&+,:;=@é"), '/a%20b/%25/%3F%23%5B%5D%21%27%28%29%2A~$&+,:;=@%C3%A9')
})

test('URLs of the same host are rewritten to go through the proxy', () => {
  const mount = { prefix: '/p', source: '10.0.0.1:80', clientHost: 'api:6443' }
  assert.equal(throughProxy('/x?y=1#z', mount), '/p/x?y=1#z')
  assert.equal(throughProxy('http://10.0.0.1:80/x/', mount), '/p/x/')
  assert.equal(throughProxy('https://api:6443/x', mount), 'https://api:6443/p/x')
  for (const same of ['x/y', '', '#top', 'https://elsewhere/x', '//elsewhere/x', 'mailto:a@b', '/p/x'])
    assert.equal(throughProxy(same, mount), same)
})

test('createLinkRewriter accepts the longest names, and rejects a padded port', () => {
  const toPrefix = (port) => `/api/v1/namespaces/${'n'.repeat(63)}/pods/https:${'p'.repeat(253)}:${port}/proxy`
  assert.equal(createLinkRewriter({ prefix: toPrefix(65_535) })('/a'), `${toPrefix(65_535)}/a`)
  assert.throws(() => createLinkRewriter({ prefix: toPrefix('80'.padStart(200, '0')) }), /limit of 512 characters/)
})
