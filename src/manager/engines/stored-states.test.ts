import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { silentLog } from '../../cluster/log.ts'
import { Runtime } from '../../cluster/runtime/runtime.ts'
import { openRange } from '../../cluster/storage/keyspace.ts'
import { openStore } from '../../cluster/storage/store.ts'
import { put } from '../../store/contract.suite.ts'
import { createBudget } from '../memory/setup.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import { StoredStates } from './stored-states.ts'

test('StoredStates backs up from the store if the start that it waits for fails, even if another start follows', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-states-'))
  const dataDir = directory.path
  const store = await openStore({ store: 'sqlite', dataDir })
  await using stack = new AsyncDisposableStack()
  const runtime = stack.adopt(new Runtime({ log: silentLog, store }), (one) => one.close())
  const budget = stack.adopt(
    createBudget(runtime, {}, () => undefined),
    (one) => one.close(),
  )
  const states = new StoredStates({ store, kind: 'sqlite', dataDir, budget, serviceRange: () => undefined })
  const keyspace = getKeyspaceId('id')
  await (await openRange(store, keyspace, undefined)).write([put('core/configmaps/default/precious', '{}')])
  await store.lend(keyspace, keyspace)
  const owner = { namespace: 'team', name: 'a' }
  const account = budget.admit({ ...owner, stateId: 'id' }, 'dedicated', await states.measure('id'))
  account.borrower = Promise.reject(new Error('the store is full'))
  account.borrower.catch(() => undefined)
  const backup = await states.backup('id', { id: 'id', virtualCluster: { ...owner, spec: {} } })
  await store.lend(keyspace, keyspace)
  assert.match(gunzipSync(await buffer(backup)).toString(), /default\/precious/)
})
