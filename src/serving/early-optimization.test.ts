import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'

test('optimizeEarly sets only flags that this version of V8 knows', () => {
  const script = `
    import { cachedDataVersionTag } from 'node:v8'
    import { optimizeEarly } from ${JSON.stringify(import.meta.resolve('./early-optimization.ts'))}
    const before = cachedDataVersionTag()
    optimizeEarly()
    console.log(cachedDataVersionTag() === before ? 'unchanged' : 'changed')`
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', script], {
    encoding: 'utf8',
  })
  assert.deepEqual({ stdout, stderr }, { stdout: 'changed\n', stderr: '' })
})
