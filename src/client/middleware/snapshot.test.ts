import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toStatusError } from '../errors.ts'
import { resources } from '../resources.ts'
import { snapshotClient } from './snapshot.ts'

test('snapshotClient with ignoresUnserved has no objects of an unserved resource, and reports other errors', async () => {
  const list = async (code, options?) => {
    const client = { list: () => Promise.reject(toStatusError(code, '', undefined)) }
    const informer = snapshotClient(client, options).informer(resources.volumeattributesclasses)
    await informer.ready()
    return informer.list()
  }
  assert.deepEqual(await list(404, { ignoresUnserved: true }), [])
  await assert.rejects(list(403, { ignoresUnserved: true }), { code: 403 })
  await assert.rejects(list(404), { code: 404 })
})
