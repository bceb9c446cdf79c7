import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findCgroupGauge } from './cgroup-memory.ts'

const readShare = (files: Record<string, string>) => findCgroupGauge((path) => files[path] ?? '', 10_000)?.()

test('findCgroupGauge reads cgroup v2 at the nearest limit, without the page cache', () => {
  const share = readShare({
    '/proc/self/cgroup': '0::/pod/manager\n',
    '/sys/fs/cgroup/pod/manager/memory.max': 'max\n',
    '/sys/fs/cgroup/pod/memory.max': '1000\n',
    '/sys/fs/cgroup/pod/memory.stat': 'anon 400\nfile 500\nsock 100\nanon_thp 200\n',
  })
  assert.equal(share, 0.5)
})

test('findCgroupGauge reads cgroup v1 in a container, and finds nothing without a limit', () => {
  const files = {
    '/proc/self/cgroup': '4:memory:/kubepods/abc\n0::/\n',
    '/sys/fs/cgroup/memory/memory.stat': 'rss 1\ntotal_cache 700\ntotal_rss 250\ntotal_rss_huge 100\n',
  }
  const limit = '/sys/fs/cgroup/memory/memory.limit_in_bytes'
  assert.equal(readShare({ ...files, [limit]: '1000\n' }), 0.25)
  assert.equal(readShare({ ...files, [limit]: '9223372036854771712\n' }), undefined)
  assert.equal(readShare({}), undefined)
})
