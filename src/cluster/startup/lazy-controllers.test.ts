import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LazyController } from '../../controllers/contract.ts'
import type { Range } from '../../store/contract.ts'
import { memoryStore } from '../../store/memory.ts'
import type { ClusterFacts } from '../contract.ts'
import { LazyControllers } from './lazy-controllers.ts'

type Named = LazyController<ClusterFacts> & { readonly name: string }

const lazy = (name: string, rest: Omit<Named, 'name' | 'of'>): Named => ({ name, of: () => undefined, ...rest })
const ALL = [
  lazy('jobs', { kinds: new Set(['batch/jobs/', 'core/pods/']) }),
  lazy('claims', { kinds: new Set(['core/persistentvolumeclaims/']) }),
  lazy('garbage', { words: ['"ownerReferences"'] }),
]

const put = (range: Range, key: string, text = '{}') =>
  range.write([{ type: 'put', key, encode: () => ({ bytes: Buffer.from(text) }) }])

test('LazyControllers starts a controller once, with the first object that concerns it', async () => {
  const range = await memoryStore().open('one')
  await put(range, 'core/pods/a/old')
  const awake: string[] = []
  const controllers = new LazyControllers(range, ALL, (one) => void awake.push((one as Named).name), range.revision + 1)
  await put(range, 'core/pods/a/known')
  await put(range, 'core/secrets/a/one')
  assert.deepEqual(awake, [])
  await put(range, 'core/pods/a/new')
  await put(range, 'batch/jobs/a/new')
  assert.deepEqual(awake, ['jobs'])
  await put(range, 'core/secrets/a/two', '{"metadata":{"ownerReferences":[]}}')
  assert.deepEqual(awake, ['jobs', 'garbage'])
  controllers.startAll()
  await put(range, 'core/persistentvolumeclaims/a/one')
  assert.deepEqual(awake, ['jobs', 'garbage', 'claims'])
})

test('LazyControllers starts a controller for existing objects, and none after stop', async () => {
  const range = await memoryStore().open('one')
  await put(range, 'core/pods/a/old')
  const awake: string[] = []
  const all = [...ALL, lazy('restores', { kinds: new Set(['core/namespaces/']), restores: true })]
  const controllers = new LazyControllers(range, all, (one) => void awake.push((one as Named).name), undefined)
  assert.deepEqual(awake, ['jobs', 'restores'])
  controllers.stop()
  await put(range, 'core/persistentvolumeclaims/a/one')
  assert.equal(awake.length, 2)
})

test("LazyControllers matches only objects that contain a controller's words, including existing objects", async () => {
  const range = await memoryStore().open('one')
  const seats = [lazy('seats', { kinds: new Set(['core/nodes/']), words: ['"seats"'] })]
  const awake: string[] = []
  const begin = () => new LazyControllers(range, seats, (one) => void awake.push((one as Named).name), undefined)
  await put(range, 'core/nodes//a')
  await put(range, 'core/pods/a/one', '{"seats":1}')
  const first = begin()
  await put(range, 'core/nodes//b')
  assert.deepEqual(awake, [])
  await put(range, 'core/nodes//c', '{"seats":1}')
  assert.deepEqual(awake, ['seats'])
  first.stop()
  begin()
  assert.deepEqual(awake, ['seats', 'seats'])
})

test('LazyControllers starts a controller after a restart for written objects, but not for bootstrap objects', async () => {
  const base = ['core/pods/a/shared', 'core/secrets/a/shared'].map((key) => ({
    key,
    render: () => ({ bytes: Buffer.from('{"ownerReferences":[]}') }),
  }))
  const awake = async (text?: string): Promise<string[]> => {
    const range = await memoryStore().open('one', { base })
    if (text !== undefined) await put(range, 'core/secrets/a/one', text)
    const names: string[] = []
    new LazyControllers(range, ALL, (one) => void names.push((one as Named).name), undefined).stop()
    return names
  }
  assert.deepEqual(await awake(), [])
  assert.deepEqual(await awake('{}'), [])
  assert.deepEqual(await awake('{"metadata":{"ownerReferences":[]}}'), ['garbage'])
})
