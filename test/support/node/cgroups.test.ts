import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseHierarchies } from './cgroups.ts'

const V1 = `34 33 0:31 / /sys/fs/cgroup/cpu rw,relatime shared:9 - cgroup cgroup rw,cpu
35 33 0:32 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory`
const V2 = '42 33 0:39 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw'

test('hierarchies of version 1 count, and one of version 2 alone', () => {
  const dirs = ['/sys/fs/cgroup/cpu', '/sys/fs/cgroup/memory']
  assert.deepEqual(parseHierarchies(V1), { version: 1, dirs, others: [] })
  assert.deepEqual(parseHierarchies(`${V2}\n${V1}`), { version: 1, dirs, others: ['/sys/fs/cgroup/unified'] })
  assert.deepEqual(parseHierarchies(V2), { version: 2, dirs: ['/sys/fs/cgroup/unified'], others: [] })
  assert.deepEqual(parseHierarchies('22 1 254:0 / / rw - ext4 /dev/vda rw\n'), { version: 2, dirs: [], others: [] })
})
