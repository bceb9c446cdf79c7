import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { memoryStore } from '../../store/memory.ts'
import { TRANSFER_ANNOTATION } from '../api/virtual-cluster.ts'
import { CopyAdmission } from './copy-admission.ts'
import { BackupServer } from './server.ts'
import { Transfers } from './transfers.ts'

test('Transfers ends the running inspection of a backup when its own cluster is quarantined', async (t) => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-transfers-'))
  const expect = t.mock.method(BackupServer.prototype, 'expect', async () => ({}))
  let quarantined
  const take = (_kind, _bytes, inspect) => {
    const running = inspect()
    transfers.enforceQuarantine(quarantined, 'stopped')
    return running
  }
  const { signal } = new AbortController()
  const transfers = new Transfers({
    dir: dir.path,
    host: { async get() {}, async patch() {} },
    trials: { blamed: new Map(), beginStep() {} },
    copies: new CopyAdmission({ store: memoryStore(), budget: { jobs: { take } }, signal }),
  })
  const annotations = { [TRANSFER_ANNOTATION]: `restore:${'0'.repeat(64)}` }
  const object = { metadata: { namespace: 'team', name: 'a', uid: 'a', annotations } }
  await transfers.acceptRequest(object, { id: 'a' }, async () => ({ id: 'a', spec: {}, rules: {} }))
  const [, { upload }] = expect.mock.calls[0].arguments

  quarantined = 'a'
  await assert.rejects(upload([Buffer.from('text')]), /quarantine of the virtual cluster allows no restore/)
  quarantined = 'b'
  await assert.rejects(upload([Buffer.from('text')]), { name: 'BackupError' })
})
