/**
 * For tests in which a product failure would cause an outbound call. Importing this module re-executes the test file,
 * before it defines any test, in a network namespace that has only a loopback device.
 */
import { spawnSync } from 'node:child_process'
import { findTool } from './node/requirements.ts'

const INSIDE = 'TENANTRY_TEST_SEALED'

if (process.env[INSIDE] === undefined) {
  const shell = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
  const candidates = [['--net'], ['--map-root-user', '--net']].map((how) => [...how, ...shell])
  const flags = candidates.find((words) => spawnSync('unshare', [...words, 'true']).status === 0)
  const env = { ...process.env, [INSIDE]: 'yes' }
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  if (flags !== undefined) process.execve!(findTool('unshare')!, ['unshare', ...flags, ...again], env)
  const reason = 'needs permission to create network namespaces, and unshare from util-linux'
  if (process.env['CI'] === 'true') throw new Error(reason)
  const skipped = `require('node:test').test('in a network without a way out', { skip: ${JSON.stringify(reason)} })`
  process.execve!(process.execPath, [process.execPath, '--eval', skipped], env)
}
