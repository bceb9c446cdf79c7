import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoreError } from '../../store/error.ts'
import { testServer } from './fixture.ts'
import { unwritten } from './handler.ts'

const CONFIGMAPS = '/api/v1/namespaces/default/configmaps'

test('an error response has the field order of kube-apiserver', async () => {
  const server = await testServer()
  const { json } = await server.send('POST', CONFIGMAPS, { metadata: { name: 'Not Valid' } })
  assert.equal(Object.keys(json).join(), 'kind,apiVersion,metadata,status,message,reason,details,code')
  assert.equal(Object.keys(json.details).join(), 'name,kind,causes')
})

test('a watch of the initial state at a future resourceVersion gets 200 and an ERROR event', async () => {
  const server = await testServer()
  const query = 'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&resourceVersion=999999999'
  const watch = server.start('GET', `${CONFIGMAPS}?${query}`)
  await watch.done
  assert.equal(watch.response.status, 200)
  assert.deepEqual(
    watch.lines.map(({ type, object }) => [type, object.code]),
    [['ERROR', 504]],
  )
})

test('unwritten names the database, and no disk, for the errors of PostgreSQL', () => {
  for (const code of ['unavailable', 'rejected', 'unknown'] as const)
    assert.match(unwritten(new StoreError(code, '')).message, /^(?!.*disk).*the database/)
})
