import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatusError } from '../machinery/status.ts'
import { listAll } from './list-all.ts'
import { MultiNamespaceClient } from './middleware/multi-namespace.ts'
import { resources } from './resources.ts'

test('listAll starts again when its continue token expires', async () => {
  const expired = new StatusError({ code: 410, reason: 'Expired', message: 'too old' })
  const pages = [[['old'], 'a'], expired, [['one'], 'b'], [['two']]]
  const tokens = []
  const list = async (_, query) => {
    tokens.push(query.continue)
    const page = pages.shift()
    if (page === expired) throw page
    return { items: page[0], metadata: { continue: page[1] } }
  }
  assert.deepEqual(await listAll({ list }, resources.pods), ['one', 'two'])
  assert.deepEqual(tokens, ['', 'a', '', 'b'])
})

test('listAll reads every page of a client of several namespaces', async () => {
  const list = async (_, { namespace, continue: token }) => ({
    items: [`${namespace}${token}`],
    metadata: { continue: token ? '' : '2' },
  })
  const client = new MultiNamespaceClient({ list }, ['a', 'b'])
  assert.deepEqual(await listAll(client, resources.pods), ['a', 'a2', 'b', 'b2'])
})
