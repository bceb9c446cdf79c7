/** The tests that every BackupDirectory must pass. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import type { BackupDirectory } from './contract.ts'

export function testBackupDirectory(kind: string, open: (path: string) => BackupDirectory): void {
  test(`${kind} writes, lists, reads and removes only its own files`, async () => {
    using local = mkdtempDisposableSync(join(tmpdir(), 'tenantry-source-'))
    const source = join(local.path, 'source')
    const content = randomBytes(300_000)
    writeFileSync(source, content)
    const directory = open('suite/a')
    assert.deepEqual(await directory.list(), [])
    for (const neighbour of ['suite/ab', 'suite/a/nested']) await open(neighbour).write('other', source)
    for (const name of ['one', 'two & a half']) await directory.write(name, source)
    await assert.rejects(directory.write('three', join(local.path, 'missing')))
    assert.deepEqual((await directory.list()).toSorted(), ['one', 'two & a half'])
    assert.deepEqual(await buffer(await directory.read('two & a half')), content)
    assert.deepEqual(await directory.listDirectories(), ['nested'])
    assert.deepEqual(await directory.open('nested').list(), ['other'])
    assert.deepEqual((await open('suite').listDirectories()).toSorted(), ['a', 'ab'])
    await directory.remove('one')
    await directory.remove('one')
    assert.deepEqual(await directory.list(), ['two & a half'])
    await assert.rejects(directory.read('one'))
  })
}
