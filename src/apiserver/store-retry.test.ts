import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../test/support/eventually.ts'
import { StoreError } from '../store/error.ts'
import { StoredRange } from '../store/range.ts'
import { DEFINITIONS, definition, OBJECTS } from './crd/testdata/requests.ts'
import { testServer } from './http/fixture.ts'

test('a CRD is established after an outage of the store that began right after its creation', async (t) => {
  const server = await testServer()
  const write = t.mock.method(StoredRange.prototype, 'write')
  // The first write creates the CRD, and the second sets its status.
  write.mock.mockImplementationOnce(() => Promise.reject(new StoreError('unavailable', 'down')), 1)
  assert.equal((await server.ask('POST', DEFINITIONS, definition())).status, 201)
  await server.custom.idle()
  assert.equal((await server.ask('GET', OBJECTS)).status, 404)
  await eventually('the resource is served', async () => (await server.ask('GET', OBJECTS)).status === 200)
})
