import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { writeTar } from '../../../scripts/image/tar.ts'
import { tarFiles } from './tar.ts'

test('an archive round-trips through tar', () => {
  const directories = ['d'.repeat(60), 'e'.repeat(60)]
  const long = `${directories.join('/')}/file`
  const archive = writeTar([
    { path: 'tmp', mode: 0o1777 },
    { path: long, mode: 0o644, content: Buffer.from('x'.repeat(1000)) },
    { path: 'bin/sh', target: 'busybox' },
  ])
  const list = spawnSync('tar', ['--list', '--verbose', '--numeric-owner', '--file', '-'], {
    input: archive,
    encoding: 'utf8',
    env: { ...process.env, TZ: 'UTC' },
  })
  assert.equal(list.stderr, '')
  assert.deepEqual(
    list.stdout
      .trim()
      .split('\n')
      .map((line) => line.replace(/\s+/g, ' ')),
    [
      'drwxr-xr-x 0/0 0 1970-01-01 00:00 bin',
      'lrwxrwxrwx 0/0 0 1970-01-01 00:00 bin/sh -> busybox',
      `drwxr-xr-x 0/0 0 1970-01-01 00:00 ${directories[0]}`,
      `drwxr-xr-x 0/0 0 1970-01-01 00:00 ${directories.join('/')}`,
      `-rw-r--r-- 0/0 1000 1970-01-01 00:00 ${long}`,
      'drwxrwxrwt 0/0 0 1970-01-01 00:00 tmp',
    ],
  )
  const file = spawnSync('tar', ['--extract', '--to-stdout', '--file', '-', long], { input: archive })
  assert.equal(file.stdout.toString(), 'x'.repeat(1000))

  const files = tarFiles((offset, length) => archive.subarray(offset, offset + length))
  assert.deepEqual([...files.keys()], ['bin', 'bin/sh', directories[0], directories.join('/'), long, 'tmp'])
  const { offset, size } = files.get(long)!
  assert.equal(archive.toString('latin1', offset, offset + size), 'x'.repeat(1000))
})
