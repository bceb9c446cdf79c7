/** The tests that every Informer implementation must pass. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import type { KubeObject } from '../../machinery/object.ts'
import type { Client, Informer, InformerEvent } from '../contract.ts'
import { resources } from '../resources.ts'

const { configmaps, namespaces } = resources

/** Polls, because an informer may receive a change shortly after the write. */
async function until(what: string, check: () => boolean): Promise<void> {
  for (let i = 0; !check(); i++) {
    if (i === 12_000) throw new Error(`timed out after two minutes waiting for: ${what}`)
    await pause(10)
  }
}

const describeEvent = ({ type, object }: InformerEvent) => `${type} ${object.metadata.name}`
const namesOf = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name ?? '').toSorted()

/** `open` returns a client of a cluster in which nothing else writes ConfigMaps with the suite's labels. */
export function informerSuite(name: string, open: () => Promise<Client>): void {
  describe(`${name}: informers`, () => {
    let client: Client
    let serial = 0
    before(async () => {
      client = await open()
    })
    after(() => client.close())

    /** Creates a namespace and an informer for it. */
    async function fresh(labelSelector?: string) {
      const namespace = `informer-${process.pid}-${serial++}`
      await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
      const of = (label: string): Record<string, string> => (label === '' ? {} : { app: label })
      const create = (object: string, label = '') =>
        client.create(configmaps, {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: object, namespace, labels: { suite: 'informer', ...of(label) } },
        })
      const label = (object: string, value: string | null) =>
        client.patch(
          configmaps,
          object,
          { type: 'merge', body: { metadata: { labels: { app: value } } } },
          { namespace },
        )
      const remove = (object: string) => client.delete(configmaps, object, { namespace })
      const selector = labelSelector === undefined ? 'suite=informer' : `suite=informer,${labelSelector}`
      const start = async (): Promise<Informer> => {
        const informer = client.informer(configmaps, { namespace, labelSelector: selector })
        await informer.ready()
        assert.equal(informer.synced, true)
        return informer
      }
      return { namespace, make: create, label, remove, start }
    }

    it('holds the current state once it is ready', async () => {
      const { namespace, make: create, start } = await fresh()
      await create('a')
      const created = await create('b')
      const informer = await start()
      assert.deepEqual(namesOf(informer.list()), ['a', 'b'])
      assert.deepEqual(namesOf(informer.list(namespace)), ['a', 'b'])
      assert.deepEqual(informer.list('elsewhere'), [])
      assert.deepEqual(informer.get(namespace, 'b'), created)
      assert.equal(informer.get(namespace, 'c'), undefined)
      assert.equal(informer.get('elsewhere', 'b'), undefined)
    })

    it('reports changes in order, after applying them', async () => {
      const { namespace, make: create, label, remove, start } = await fresh()
      const informer = await start()
      const seen: string[] = []
      const wrong: string[] = []
      informer.onEvent((event) => {
        const cached = informer.get(namespace, event.object.metadata.name!)
        // The cached object may be newer than the event, but never older.
        const version = Number(cached?.metadata.resourceVersion ?? Number.POSITIVE_INFINITY)
        if (version < Number(event.object.metadata.resourceVersion)) wrong.push(describeEvent(event))
        const from = event.type === 'update' ? ` from ${event.old.metadata.labels?.['app'] ?? '-'}` : ''
        seen.push(`${describeEvent(event)}${from}`)
      })
      await create('a')
      await label('a', 'x')
      await label('a', 'y')
      await create('b')
      await remove('a')
      await until('five events arrive', () => seen.length >= 5)
      assert.deepEqual(seen, ['add a', 'update a from -', 'update a from x', 'add b', 'delete a'])
      assert.deepEqual(wrong, [])
      assert.deepEqual(namesOf(informer.list()), ['b'])
    })

    it('replays all objects to a late handler, and does not call a removed one', async () => {
      const { make: create, start } = await fresh()
      await create('a')
      const informer = await start()
      const early: string[] = []
      const late: string[] = []
      const stop = informer.onEvent((event) => void early.push(describeEvent(event)))
      assert.deepEqual(early, ['add a'])
      await create('b')
      await until('b', () => early.length === 2)
      informer.onEvent((event) => void late.push(describeEvent(event)))
      assert.deepEqual(late.toSorted(), ['add a', 'add b'])
      stop()
      stop()
      await create('c')
      await until('c', () => late.length === 3)
      assert.deepEqual(early, ['add a', 'add b'])
    })

    it('delivers an object once to a handler that is added during its event', async () => {
      const { make: create, start } = await fresh()
      const informer = await start()
      const inner: string[] = []
      let added = false
      informer.onEvent(() => {
        if (added) return
        added = true
        informer.onEvent((event) => void inner.push(describeEvent(event)))
      })
      await create('a')
      await create('b')
      await until('b', () => inner.includes('add b'))
      assert.deepEqual(inner, ['add a', 'add b'])
    })

    it('keeps indexes up to date', async () => {
      const { make: create, label, remove, start } = await fresh()
      await create('a', 'x')
      const informer = await start()
      informer.addIndex('app', ({ metadata }) => [metadata.labels?.['app'] ?? ''])
      // Adding the same name again has no effect.
      informer.addIndex('app', () => ['other'])
      const at = (value: string) => namesOf(informer.byIndex('app', value))
      assert.deepEqual(at('x'), ['a'])
      await create('b', 'constructor')
      await create('c', 'x')
      await until('c', () => at('x').length === 2)
      assert.deepEqual([at('x'), at('constructor'), at('toString')], [['a', 'c'], ['b'], []])
      await label('a', 'y')
      await remove('c')
      await until('the changes arrive', () => at('x').length === 0)
      assert.deepEqual([at('y'), at('')], [['a'], []])
      assert.throws(() => informer.byIndex('nothing', ''), /no index "nothing"/)
    })

    it('adds objects that start to match its selector and deletes those that stop', async () => {
      const { make: create, label, start } = await fresh('app=x')
      await create('other', 'y')
      const informer = await start()
      const seen: string[] = []
      informer.onEvent((event) => void seen.push(describeEvent(event)))
      await create('a', 'x')
      await label('other', 'x')
      await label('a', null)
      await until('three events arrive', () => seen.length >= 3)
      assert.deepEqual(seen, ['add a', 'add other', 'delete a'])
      assert.deepEqual(namesOf(informer.list()), ['other'])
    })

    it('is shared by callers with the same selection', async () => {
      const { namespace } = await fresh()
      const one = client.informer(configmaps, { namespace, labelSelector: 'a=b' })
      assert.equal(client.informer(configmaps, { namespace, labelSelector: 'a=b' }), one)
      assert.notEqual(client.informer(configmaps, { namespace }), one)
      assert.equal(client.informer(configmaps, { namespace: '' }), client.informer(configmaps))
    })
  })
}
