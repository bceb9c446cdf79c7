import assert from 'node:assert/strict'
import { mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { JumpingClock } from '../client/clock-fixture.ts'
import { rotateLog } from './background.ts'

test('rotateLog truncates an open log and keeps its latest content', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-'))
  t.after(() => rmSync(dir, { recursive: true }))
  const log = join(dir, 'up.log')
  const clock = new JumpingClock(Date.now())
  t.after(rotateLog(log, clock))
  clock.jump(60_000)
  const writers = [openSync(log, 'a'), openSync(log, 'a')]
  const line = `${'x'.repeat(2 ** 20 - 1)}\n`
  for (let day = 1; day <= 3; day++) {
    for (let i = 0; i < 9; i++) writeSync(writers[i % 2]!, line)
    writeSync(writers[0]!, `day ${day}`)
    clock.jump(60_000)
    assert.equal(readFileSync(log, 'utf8'), '')
    assert.match(readFileSync(`${log}.1`, 'utf8').slice(-20), new RegExp(`day ${day}$`))
  }
  writeSync(writers[1]!, 'short')
  clock.jump(60_000)
  assert.equal(readFileSync(log, 'utf8'), 'short')
})
