/**
 * A worker process with a real watchdog and no manager. Run as a program, it takes turns for the clusters `innocent` and
 * `guilty`, and then runs the fault that its argument names.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { silentLog } from '../../src/cluster/log.ts'
import { getEvidenceFile } from '../../src/manager/quarantine/evidence.ts'
import { blameWorkerExit } from '../../src/manager/quarantine/exits.ts'
import { Watchdog } from '../../src/manager/quarantine/watchdog.ts'

const MIB = 1 << 20
const WORKER = 'first'

/** Returns how the process has ended, the files that it has left, and what the supervisor concludes from them. */
export async function runWorker(fault: string, cause?: 'OutOfMemory') {
  using dataDir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-watchdog-'))
  const child = spawn(process.execPath, [import.meta.filename, dataDir.path, fault], { stdio: 'ignore' })
  const [code, signal] = await once(child, 'exit')
  const files = readdirSync(dataDir.path)
  const exit = { worker: WORKER, cause, isIsolated: false, now: Date.now() }
  return { ended: code ?? signal, files, ...blameWorkerExit(dataDir.path, exit) }
}

async function main(dataDir: string, fault: string): Promise<void> {
  const grantBytes = process.memoryUsage.rss() + 100 * MIB
  const worker = { name: WORKER, getGrantBytes: () => grantBytes }
  const watchdog = new Watchdog({ dataDir, log: silentLog, toControlPlaneId: (id) => `plane-${id}`, worker })
  await watchdog.start(60_000)
  for (const name of ['innocent', 'guilty']) watchdog.watch(name, { namespace: 'n', name, uid: name, isPacked: true })
  do {
    watchdog.beginTurn('innocent')
    await delay(10)
  } while (!existsSync(getEvidenceFile(dataDir, WORKER)))

  const kept = []
  const kill = () => process.kill(process.pid, 'SIGKILL')
  const grow = () => {
    kept.push(Buffer.alloc(2 * MIB, 1))
    // Like the supervisor.
    if (process.memoryUsage.rss() > 1.25 * grantBytes) kill()
  }
  const crash = () => {
    throw new Error('injected fault')
  }
  const waitCell = new Int32Array(new SharedArrayBuffer(4))
  const faults = {
    stop: () => watchdog.stop(),
    orphan: () => (watchdog.discardEvidence(), crash()),
    crash,
    stall() {
      for (;;);
    },
    // The pauses let the watchdog run on an overloaded machine.
    fill() {
      for (; ; grow()) Atomics.wait(waitCell, 0, 0, 10)
    },
    async leak() {
      for (; ; grow()) await delay(10).then(() => watchdog.beginTurn('guilty'))
    },
  }
  setImmediate(() => (watchdog.beginTurn('guilty'), faults[fault]()))
}

if (import.meta.main) await main(process.argv[2], process.argv[3])
