import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync } from 'node:fs'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { systemClock, type Clock } from '../../client/clock.ts'
import { Program, type ProgramOptions } from './program.ts'

const skip = process.platform === 'win32' && 'kube-apiserver does not run on Windows'
const clock: Clock = { ...systemClock, steady: () => 0, after: (_, run) => systemClock.after(0, run) }

/** Runs a script until the program has failed. */
async function fail(script: string, more: Partial<ProgramOptions> = {}): Promise<[message: string, starts: number]> {
  const { promise, resolve: onFailure } = Promise.withResolvers<Error>()
  let starts = 0
  const buildFlags = () => ['-c', script, String(++starts)]
  await using _ = new Program({ path: '/bin/sh', buildFlags, onFailure, clock, log: { warn() {} }, ...more })
  return [(await promise).message, starts]
}

test('Program restarts a killed program, and at last reports the end of its log', { skip }, async () => {
  assert.deepEqual(await fail('echo "run $0" >&2; kill -KILL $$'), [
    'sh was killed by SIGKILL (5 exits in a row); its log ends with: run 5',
    5,
  ])
})

test('Program does not restart a program when that cannot help', { skip }, async () => {
  assert.deepEqual(await fail('echo bad flag >&2; exit 2', { onExit: () => false }), [
    'sh exited with code 2; its log ends with: bad flag',
    1,
  ])
})

test('Program reports a log without deprecated flags, times and process ids', { skip }, async () => {
  const log = 'Flag --a has been deprecated, and more\nE1228 07:40:48.123456   28707 run.go:72] bad gate'
  const [message] = await fail(`echo '${log}' >&2; exit 1`, { onExit: () => false })
  assert.equal(message, 'sh exited with code 1; its log ends with: bad gate')
})

test('a program and its folder do not outlive a parent that is killed', { skip }, async () => {
  await using server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-'))
  const child = `require('node:net').connect(${(server.address() as AddressInfo).port}, '127.0.0.1')`
  const script = `
    import { Program, removeOnExit } from ${JSON.stringify(import.meta.resolve('./program.ts'))}
    removeOnExit(${JSON.stringify(folder)})
    new Program({ path: process.execPath, buildFlags: () => ['-e', ${JSON.stringify(child)}], clock: { steady: () => 0 } })`
  const parent = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'inherit' })
  const [socket] = (await once(server, 'connection')) as [Socket]
  parent.kill('SIGKILL')
  await once(socket.resume(), 'close')
  while (existsSync(folder)) await delay(10)
})
