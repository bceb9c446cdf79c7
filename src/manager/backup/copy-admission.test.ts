import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '../../store/memory.ts'
import { MemoryBudget } from '../memory/budget.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import { CopyAdmission } from './copy-admission.ts'

const MIB = 1 << 20

/** The source holds 20 MiB, and all clusters together may write 51 MiB. */
async function setUp(options = {}) {
  const store = memoryStore()
  const source = await store.open(getKeyspaceId('source'))
  await source.write([{ type: 'put', key: 'core/secrets/a/b', encode: () => ({ bytes: Buffer.alloc(20 * MIB) }) }])
  const budget = new MemoryBudget({ memoryLimitBytes: 320 * MIB, storeLimitBytes: 256 * MIB, isShort: () => false })
  const copies = new CopyAdmission({
    store,
    budget,
    steady: () => 0,
    measureFreeBytes: async () => Infinity,
    ...options,
  })
  const admit = (id, spec = {}) => copies.admitSource({ id, spec: { engine: 'packed', ...spec }, rules: {} }, 'source')
  return { copies, admit }
}

test('CopyAdmission counts accepted copies until they are released or expire', async () => {
  let now = 0
  const { copies, admit } = await setUp({ steady: () => now })
  await Promise.all([admit('a'), admit('b'), assert.rejects(admit('c'), /memory budget has 11.2Mi left/)])
  assert.equal(copies.rejectedCount, 1)
  copies.release('a')
  await admit('c')
  await assert.rejects(admit('d'))
  now = 600_000
  await admit('d')
})

test('CopyAdmission counts the data of a child process twice, and that of a pod once', async () => {
  await assert.rejects((await setUp()).admit('a', { engine: 'dedicated' }), /needs 40.1Mi/)
  await (await setUp({ hasPods: true })).admit('a', { engine: 'dedicated' })
})

test('CopyAdmission shares the free space of the volume among concurrent copies', async () => {
  const { admit } = await setUp({ measureFreeBytes: async () => 30 * MIB })
  await Promise.all([admit('a', { paused: true }), assert.rejects(admit('b'), /too little free space/)])
})

test('CopyAdmission rejects a source beyond the store limit, without headroom', async () => {
  await (await setUp()).admit('a', { storeLimit: '21Mi' })
  await assert.rejects((await setUp()).admit('a', { storeLimit: '20Mi' }), /holds 20.1Mi.*raise spec.storeLimit/)
})
