import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { eventually } from '../../test/support/eventually.ts'
import { base, contractSuite, del, put } from './contract.suite.ts'
import { CompactedError, type Range } from './contract.ts'
import { StoreError } from './error.ts'
import { sqliteStore } from './sqlite.ts'

const directory = mkdtempSync(join(tmpdir(), 'tenantry-store-'))
after(() => rmSync(directory, { recursive: true, force: true }))
let serial = 0
const newFile = () => join(directory, `${serial++}`, 'store.db')

contractSuite('sqlite', (options) => sqliteStore({ ...options, file: newFile() }))
contractSuite('sqlite on the event loop', (options) => sqliteStore({ ...options, file: newFile(), loopCommits: 1e9 }))

/** Returns everything that a reader can see of a keyspace. */
function dump(range: Range): string[] {
  return range.list('').entries.map((e) => `${e.key}=${e.bytes.toString()} ${e.revision}/${e.created}`)
}

/** Counts the rows of a table in a closed store's file. */
function count(file: string, table: string): unknown {
  const db = new DatabaseSync(file)
  try {
    return db.prepare(`SELECT count(*) AS count FROM ${table}`).get()?.['count']
  } finally {
    db.close()
  }
}

describe('sqliteStore', () => {
  it('keeps the log small under load, so that no checkpoint delays the commits for long', async () => {
    const file = newFile()
    const store = await sqliteStore({ file })
    try {
      const range = await store.open('a')
      for (let i = 0; i < 40; i++) await range.write([put(`g/r/${i}`, 'x'.repeat(256 << 10))])
      const { size } = statSync(`${file}-wal`)
      assert.ok(size < 4 << 20, `the log has ${size} bytes`)
    } finally {
      await store.close()
    }
  })

  it('switches to a worker thread under load without losing writes', async () => {
    const file = newFile()
    let store = await sqliteStore({ file, loopCommits: 1 })
    const [one, other] = [await store.open('a'), await store.open('b')]
    const write = async (range: Range) => {
      for (let i = 0; i < 20; i++) await range.write([put(`core/pods/d/${i}`, String(i))])
    }
    await Promise.all([write(one), write(other), store.ids(), store.check()])
    const seen = [one, other].map(dump)
    await store.close()

    store = await sqliteStore({ file, loopCommits: 1 })
    assert.deepEqual([await store.open('a'), await store.open('b')].map(dump), seen)
    await store.close()
  })

  it('opens several large keyspaces completely, and returns the first ones early', async () => {
    const file = newFile()
    const ids = Array.from({ length: 8 }, (_, i) => `large-${i}`)
    const large = 'x'.repeat(300_000)
    let store = await sqliteStore({ file })
    const write = async (id: string) => {
      const range = await store.open(id)
      await range.write(Array.from({ length: 6 }, (_, i) => put(`core/configmaps/d/${i}`, `${id}/${i}/${large}`)))
      return dump(range)
    }
    const seen = await Promise.all(ids.map(write))
    await store.close()

    store = await sqliteStore({ file })
    const order: string[] = []
    const open = async (id: string) => {
      const range = await store.open(id)
      order.push(id)
      return dump(range)
    }
    assert.deepEqual(await Promise.all(ids.map(open)), seen)
    assert.deepEqual(order, ids)
    await store.close()
  })

  it('has the same state after it is reopened', async () => {
    const file = newFile()
    const entries = base('rbac/clusterroles//admin', 'rbac/clusterroles//edit', 'rbac/clusterroles//view')
    let store = await sqliteStore({ file })
    const range = await store.open('a', { base: entries })
    await range.write([
      put('core/pods/d/ä\u{1f600}', '1'),
      put('core/pods/d/b', ''),
      put('rbac/clusterroles//edit', 'mine'),
    ])
    await range.write([put('core/pods/d/ä\u{1f600}', '2'), del('rbac/clusterroles//admin')])
    await range.write([del('core/pods/d/b')])
    const seen = dump(range)
    const { identity, revision } = range
    await store.open('b')
    await store.close()

    store = await sqliteStore({ file })
    assert.deepEqual(await store.ids(), ['a', 'b'])
    const again = await store.open('a', { base: entries })
    assert.deepEqual(again.identity, identity)
    assert.deepEqual([again.revision, again.compacted], [revision, revision])
    assert.deepEqual(dump(again), seen)
    assert.throws(() => again.watch('core/pods/', revision - 1, () => undefined), CompactedError)
    await assert.rejects(again.write([put('rbac/clusterroles//admin', 'x', 1)]), { actual: 0 })
    const events: number[] = []
    again.watch('core/pods/', revision, (event) => events.push(event.revision))
    await again.write([put('core/pods/d/c', '', 0)])
    assert.deepEqual(events, [revision + 1])
    await store.close()
  })

  it('keeps its revision after a final delete, and does not revive the keys of a dropped keyspace', async () => {
    const file = newFile()
    let store = await sqliteStore({ file })
    let range = await store.open('a')
    await range.write([put('core/pods/d/a', '')])
    await range.write([del('core/pods/d/a')])
    const other = await store.open('b')
    await other.write([put('core/pods/d/a', '')])
    await store.drop('b')
    await store.close()
    store = await sqliteStore({ file })
    range = await store.open('a')
    assert.deepEqual([range.revision, range.count('')], [3, 0])
    assert.deepEqual(await store.ids(), ['a'])
    assert.deepEqual(dump(await store.open('b')), [])
    await store.close()
  })

  it('loads a keyspace of many pages without losing a key', async () => {
    const file = newFile()
    let store = await sqliteStore({ file })
    const range = await store.open('big')
    const value = 'x'.repeat(1000)
    const keys = Array.from({ length: 5000 }, (_, i) => `core/pods/d/pod-${(i * 7919) % 5000}`)
    await Promise.all(keys.map((key) => range.write([put(key, value)])))
    await range.write([put('core/secrets/d/huge', 'y'.repeat(3_000_000))])
    const seen = dump(range)
    await store.close()
    store = await sqliteStore({ file })
    assert.deepEqual(dump(await store.open('big')), seen)
    await store.close()
  })

  it('removes the rows of a dropped keyspace, also after a restart', async () => {
    const file = newFile()
    let store = await sqliteStore({ file })
    const range = await store.open('a')
    const kept = await store.open('b')
    await kept.write([put('core/pods/d/a', 'kept')])
    for (let i = 0; i < 3; i++) {
      await Promise.all(Array.from({ length: 400 }, (_, j) => range.write([put(`core/pods/d/${i}-${j}`, 'x')])))
    }
    await store.drop('a')
    await store.close()
    // Each process removes some rows in the background.
    await eventually('the dropped keyspace has no rows', async () => {
      store = await sqliteStore({ file })
      await delay(50)
      await store.close()
      return count(file, 'entries') === 1 && count(file, 'dropped') === 0
    })
    assert.equal(count(file, 'ranges'), 1)
  })

  it('checkpoints the log that a killed process left', async () => {
    // On a busy machine, the store may be idle for long enough to checkpoint before the files are copied.
    const { copy, revision } = await eventually('the files are copied before a checkpoint', async () => {
      const [file, target] = [newFile(), newFile()]
      const original = await sqliteStore({ file, maxLogBytes: 32 << 20 })
      const range = await original.open('a')
      await range.write(['a', 'b', 'c'].map((name) => put(`core/configmaps/d/${name}`, name.repeat(1 << 20))))
      mkdirSync(dirname(target))
      for (const suffix of ['', '-wal']) copyFileSync(file + suffix, target + suffix)
      await original.close()
      const isInLog = statSync(`${target}-wal`).size > 3 << 20 && statSync(target).size < 1 << 20
      return isInLog && { copy: target, revision: range.revision }
    })
    const store = await sqliteStore({ file: copy })
    assert.equal((await store.open('a')).revision, revision)
    await eventually('the file has the values', () => statSync(copy).size > 3 << 20)
    await store.close()
  })

  it('creates a file that only its owner can read', async () => {
    const file = newFile()
    const store = await sqliteStore({ file })
    const range = await store.open('a')
    await range.write([put('core/secrets/d/a', 'secret')])
    for (const name of [file, `${file}-wal`]) assert.equal(statSync(name).mode & 0o777, 0o600, name)
    assert.equal(statSync(join(file, '..')).mode & 0o777, 0o700)
    await store.close()
  })

  it('rejects a file that this or another process has open', async () => {
    const file = newFile()
    const store = await sqliteStore({ file })
    await assert.rejects(sqliteStore({ file }), {
      name: 'StoreError',
      code: 'locked',
      message: /in use by another process/,
    })
    const script = `
      import { sqliteStore } from ${JSON.stringify(new URL('./sqlite.ts', import.meta.url).href)}
      await sqliteStore({ file: process.argv[1] }).then(() => console.log('opened'), (error) => console.log(error.code))`
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, file])
    assert.equal(stdout, 'locked\n')
    await (await store.open('a')).write([put('core/pods/d/a', '')])
    await store.close()
    await (await sqliteStore({ file })).close()
  })

  it('rejects a file that is no database, belongs to another program, or is newer', async () => {
    const text = newFile()
    await (await sqliteStore({ file: text })).close()
    writeFileSync(text, 'not a database '.repeat(100))
    await assert.rejects(sqliteStore({ file: text }), { code: 'format' })
    assert.equal(readFileSync(text, 'utf8').slice(0, 14), 'not a database')

    const foreign = newFile()
    await (await sqliteStore({ file: foreign })).close()
    let db = new DatabaseSync(foreign)
    db.exec('PRAGMA application_id = 7')
    db.close()
    await assert.rejects(sqliteStore({ file: foreign }), { code: 'format', message: /another program/ })

    const newer = newFile()
    await (await sqliteStore({ file: newer })).close()
    db = new DatabaseSync(newer)
    db.exec('PRAGMA user_version = 99')
    db.close()
    await assert.rejects(sqliteStore({ file: newer }), { code: 'format', message: /version 99/ })
  })

  it('stays usable when it is full', async () => {
    const file = newFile()
    let store = await sqliteStore({ file, maxBytes: 256 * 1024 })
    const range = await store.open('a')
    const other = await store.open('b')
    const events: number[] = []
    range.watch('core/pods/', 1, (event) => events.push(event.revision))
    await range.write([put('core/pods/d/a', 'small')])
    const big = range.write([put('core/pods/d/big', 'x'.repeat(300_000))])
    const behind = range.write([put('core/pods/d/behind', '', 0)])
    assert.equal(range.latest('core/pods/d/behind')?.revision, 4)
    for (const write of [big, behind]) await assert.rejects(write, { name: 'StoreError', code: 'full' })
    assert.equal(range.latest('core/pods/d/behind'), undefined)
    const [entry] = await range.write([put('core/pods/d/b', 'small', 0)])
    assert.deepEqual([entry!.revision, events], [3, [2, 3]])
    await other.write([put('core/pods/d/b', '')])
    await store.close()
    store = await sqliteStore({ file })
    assert.deepEqual(dump(await store.open('a')), ['core/pods/d/a=small 2/2', 'core/pods/d/b=small 3/3'])
    await store.close()
  })

  it('rejects writes while the disk fails, keeps acknowledged writes, and recovers with the disk', async () => {
    const file = newFile()
    const script = `
      import { spawnSync } from 'node:child_process'
      import { sqliteStore } from ${JSON.stringify(new URL('./sqlite.ts', import.meta.url).href)}
      let now = 0
      const store = await sqliteStore({ file: process.argv[1], now: () => (now += 60_000) })
      const range = await store.open('a')
      const write = (key) => range.write([{ type: 'put', key, encode: () => ({ bytes: Buffer.alloc(20_000, 'x') }) }])
      const tried = async (work) => work.then(() => 'well', (error) => error.code)
      const codes = new Set()
      for (let i = 0; i < 50; i++) codes.add(await tried(write('core/pods/d/' + i)))
      while ((await tried(store.check())) === 'well');
      const count = range.count('')
      const during = [await tried(store.open('b')), await tried(store.check())]
      spawnSync('prlimit', ['--pid', process.pid, '--fsize=unlimited:unlimited'])
      const later = [await tried(store.check()), await tried(write('core/pods/d/50')), await tried(store.open('b'))]
      await store.close()
      console.log(JSON.stringify({ codes: [...codes], count, during, later, revision: range.revision }))`
    // A file size limit of 400 KiB makes writes fail as they would on a broken disk.
    const child = spawn(
      'sh',
      ['-c', 'ulimit -S -f 800; exec "$@"', 'sh', process.execPath, '--input-type=module', '-e', script, file],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    )
    const result = JSON.parse((await child.stdout.toArray()).join('')) as Record<string, unknown>
    const { count, revision } = result as { count: number; revision: number }
    assert.deepEqual(result, {
      codes: ['well', 'failed'],
      count,
      during: ['failed', 'failed'],
      later: ['well', 'well', 'well'],
      revision: count + 2,
    })
    assert.ok(count > 2)
    const store = await sqliteStore({ file })
    const range = await store.open('a')
    assert.deepEqual([range.revision, range.count('')], [revision, count + 1])
    await store.close()
  })

  it('schedules commits fairly between keyspaces', async () => {
    const store = await sqliteStore({ file: newFile() })
    const [busy, calm] = [await store.open('busy'), await store.open('calm')]
    const flood = Array.from({ length: 5000 }, (_, i) => busy.write([put(`core/pods/d/${i}`, '')]))
    await calm.write([put('core/pods/d/a', '')])
    assert.ok(busy.revision < 1100, `waited for ${busy.revision} writes of another range`)
    await Promise.all(flood)
    await store.close()
  })

  it('does not keep an idle process alive', async () => {
    const script = `
      import { sqliteStore } from ${JSON.stringify(new URL('./sqlite.ts', import.meta.url).href)}
      const range = await (await sqliteStore({ file: process.argv[1] })).open('a')
      await range.write([{ type: 'put', key: 'core/pods/d/a', encode: () => ({ bytes: Buffer.from('x') }) }])
      console.log('written')`
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, newFile()], {
      timeout: 300_000,
    })
    assert.equal(stdout, 'written\n')
  })

  it('names the file and the cause when it cannot be opened', async () => {
    const error: unknown = await sqliteStore({ file: fileURLToPath(import.meta.url) + '/store.db' }).catch(
      (e: unknown) => e,
    )
    assert.ok(error instanceof StoreError)
    assert.equal(error.code, 'failed')
    assert.match(error.message, /sqlite\.test\.ts\/store\.db.*(ENOTDIR|EEXIST)/)
  })
})
