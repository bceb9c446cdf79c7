import assert from 'node:assert/strict'
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '../../client/clock.ts'
import { memoryStore } from '../../store/memory.ts'
import { startCluster } from '../cluster.ts'
import { silentLog } from '../log.ts'
import { Runtime } from '../runtime/runtime.ts'

const skip = process.platform === 'win32' && 'kube-apiserver does not run on Windows'

test('startCluster names a missing program, and the log of one that does not become ready', { skip }, async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-'))
  const directory = folder.path
  const logged = join(directory, 'logged')
  // The time is up once the program has written its log.
  let readings = 0
  const steady = () => (existsSync(logged) ? ++readings * 60_000 : 0)
  const runtime = new Runtime({ log: silentLog, store: memoryStore(), clock: { ...systemClock, steady } })
  t.after(() => runtime.close())
  const kubernetes = { version: 'v1.37.1', programs: { directory } }
  const start = () => startCluster({ runtime, id: 'a', name: 'a', logs: () => undefined, kubernetes })
  await assert.rejects(start, /cannot run .*kube-apiserver \(ENOENT\); put kube-apiserver v1.37.1 there/)
  const script = `#!/bin/sh\necho waiting for storage >&2; : >'${logged}'; exec sleep 600`
  for (const name of ['kube-apiserver', 'kube-controller-manager'])
    writeFileSync(join(directory, name), script, { mode: 0o755 })
  await assert.rejects(start, /kube-apiserver is not ready after 120 seconds \(.*\); its log ends with: waiting for/)
})
