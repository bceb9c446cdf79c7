import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'

test('endWithParent kills a process and removes its folder after SIGKILL of the parent', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-'))
  const program = spawn('sleep', ['300'])
  const script = `import { endWithParent } from ${JSON.stringify(import.meta.resolve('./orphans.ts'))}
    endWithParent(${program.pid}, ${JSON.stringify(folder)})
    process.kill(process.pid, 'SIGKILL')`
  spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'inherit' })
  assert.deepEqual(await once(program, 'exit'), [null, 'SIGKILL'])
  while (existsSync(folder)) await delay(10)
})
