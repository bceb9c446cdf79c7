/** The launcher must be invisible on every Node. `scripts/examples.ts` also runs this file on Node 20 and 22. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { eventually } from '../support/eventually.ts'
import { bin } from '../support/tenantry.ts'

/** Runs commands in a process group of their own, with their own temporary files and kubeconfig. */
function createShell(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-launcher-'))
  const temporary = join(folder, 'tmp')
  mkdirSync(temporary)
  const { NODE_COMPILE_CACHE: _, NODE_TEST_CONTEXT: __, ...inherited } = process.env
  const env = {
    ...inherited,
    TMPDIR: temporary,
    KUBECONFIG: join(folder, 'config'),
    XDG_STATE_HOME: folder,
    XDG_DATA_HOME: folder,
  }
  const start = (...words: string[]) => {
    const child = spawn(process.execPath, [bin, ...words], { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    const output = { stdout: '', stderr: '' }
    child.stdout.on('data', (piece) => (output.stdout += piece))
    child.stderr.on('data', (piece) => (output.stderr += piece))
    // 'close' waits for every process that holds the pipes.
    return { pid: child.pid!, output, closed: once(child, 'close') }
  }
  const run = async (...words: string[]) => {
    const { output, closed } = start(...words)
    assert.deepEqual(await closed, [0, null], output.stderr)
    return output.stdout
  }
  const cleanups: (() => unknown)[] = []
  t.after(async () => {
    for (const cleanup of cleanups) await cleanup()
    rmSync(folder, { recursive: true, force: true })
  })
  return { env, temporary, start, run, cleanups }
}

const isListening = (port: number) =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => (socket.destroy(), resolve(true)))
    socket.on('error', () => resolve(false))
  })

async function startCluster(t: TestContext) {
  const shell = createShell(t)
  const cluster = shell.start('cluster', '--store', 'memory', '--nodes', '0')
  let isClosed = false
  void cluster.closed.then(() => (isClosed = true))
  shell.cleanups.push(() => isClosed || process.kill(-cluster.pid, 'SIGKILL'))
  await eventually('the cluster is ready', () => cluster.output.stdout.includes('ready'))
  const port = Number(/:(\d+)/.exec(cluster.output.stdout)![1])
  assert.equal(await isListening(port), true)
  const exit = async () => {
    await eventually('every process has exited', () => isClosed)
    assert.equal(await isListening(port), false)
    return cluster.closed
  }
  return { pid: cluster.pid, temporary: shell.temporary, exit }
}

for (const [signal, target] of [
  ['SIGINT', 'process'],
  ['SIGINT', 'process group'],
  ['SIGTERM', 'process group'],
] as const) {
  test(`${signal} to the ${target} stops tenantry cluster in order`, async (t) => {
    const { pid, temporary, exit } = await startCluster(t)
    assert.equal(readdirSync(temporary).length, 1)
    process.kill(target === 'process' ? pid : -pid, signal)
    assert.deepEqual(await exit(), [0, null])
    assert.deepEqual(readdirSync(temporary), [])
  })
}

test('SIGKILL to the process leaves no orphan', async (t) => {
  const { pid, exit } = await startCluster(t)
  process.kill(pid, 'SIGKILL')
  assert.deepEqual(await exit(), [null, 'SIGKILL'])
})

test('up --detach outlives its launcher, and connect changes only KUBECONFIG for its command', async (t) => {
  const { env, run, cleanups } = createShell(t)
  await run('up', '--detach', '--store', 'memory', '--nodes', '1', '--port', '0', '--local-calls')
  cleanups.push(() => run('down'))
  await run('create', 'a')
  const seen = JSON.parse(await run('connect', 'a', '--', process.execPath, '-p', 'JSON.stringify(process.env)'))
  assert.notEqual(seen.KUBECONFIG, env.KUBECONFIG)
  assert.deepEqual({ ...seen, KUBECONFIG: env.KUBECONFIG }, env)
})
