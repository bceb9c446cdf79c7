import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildHeapFlags, readMemoryLimit } from './heap.ts'

const files = (all: Readonly<Record<string, string>>) => (file: string) => all[file]
const UNLIMITED = '9223372036854771712'

test('readMemoryLimit reads the limit of cgroup v1', () => {
  const own = '5:cpu,cpuacct:/pod/x\n4:memory:/pod/x\n0::/\n'
  const stat = (limit: string) => `cache 0\nhierarchical_memory_limit ${limit}\nhierarchical_memsw_limit 7\n`
  // A container without a cgroup namespace sees a path that does not exist in its mount.
  const container = { '/proc/self/cgroup': own, '/sys/fs/cgroup/memory/memory.stat': stat('1000') }
  assert.equal(readMemoryLimit(files(container)), 1000)
  const machine = { ...container, '/sys/fs/cgroup/memory/pod/x/memory.stat': stat('500') }
  assert.equal(readMemoryLimit(files(machine)), 500)
  const unlimited = { ...container, '/sys/fs/cgroup/memory/memory.stat': stat(UNLIMITED) }
  assert.equal(readMemoryLimit(files(unlimited)), Number(UNLIMITED))
})

test('readMemoryLimit takes the lowest limit in the cgroup v2 hierarchy', () => {
  const own = { '/proc/self/cgroup': '0::/a/b\n' }
  assert.equal(readMemoryLimit(files(own)), undefined)
  assert.equal(readMemoryLimit(files({ ...own, '/sys/fs/cgroup/a/b/memory.max': 'max\n' })), undefined)
  const both = { '/sys/fs/cgroup/a/b/memory.max': '3000\n', '/sys/fs/cgroup/a/memory.max': '2000\n' }
  assert.equal(readMemoryLimit(files({ ...own, ...both })), 2000)
  const container = { '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': '1000\n' }
  assert.equal(readMemoryLimit(files(container)), 1000)
})

test('readMemoryLimit returns undefined without cgroups', () => assert.equal(readMemoryLimit(files({})), undefined))

test('buildHeapFlags leaves room for memory outside the heap', () => {
  for (const [limit, old, half] of [
    [128, 52, 4],
    [256, 94, 4],
    [512, 265, 4],
    [1024, 594, 8],
    [8192, 5301, 32],
  ] as const)
    assert.deepEqual(buildHeapFlags(limit * 2 ** 20), [`--max-old-space-size=${old}`, `--max-semi-space-size=${half}`])
})
