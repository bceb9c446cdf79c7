/**
 * The watchdog thread. It polls while virtual clusters take turns, and otherwise waits without a timeout. When the main thread
 * stalls or crashes, it reports the virtual clusters that are to blame. It uses nothing that needs the main thread.
 */
import { writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { createJsonLog } from '../../cluster/log.ts'
import type { Strike } from '../api/quarantine.ts'
import { blame, type Finding, type WatchedCluster } from './blame.ts'
import { removeFindings, reportFindings, saveFindings } from './findings.ts'
import { CELL, getSlot, getWork, NOBODY, type WatchdogData, type WatchdogMessage } from './protocol.ts'
import { readMainThreadCpuMs, StallMeter } from './stall-meter.ts'

const POLL_INTERVAL_MS = 50
/** Polls without a turn before the thread parks. They cover the work that follows a turn's commit. */
const LINGER_POLLS = 4
/** Memory is about to run out if a blocked event loop has taken this share of the limit, and the process has reached the other. */
const MEMORY_GROWTH_SHARE = 1 / 8
const MEMORY_USED_SHARE = 3 / 4
const REPORT_TIMEOUT_MS = 5000
const EXIT_TIMEOUT_MS = 5000
/** EX_SOFTWARE of sysexits.h. */
const STALL_EXIT_CODE = 70
const EXIT_WITH_STACK = `
  try {
    process.getBuiltinModule('node:fs').writeSync(2, new Error('the event loop has stalled').stack + '\\n')
  } finally {
    process.exit(${STALL_EXIT_CODE})
  }`

const { cells, turns, messages, connection, findingsFile, stallMs, memoryLimitBytes } = workerData as WatchdogData
const clusters = new Map<number, WatchedCluster>()
/** Never notified. */
const sleeper = new Int32Array(new SharedArrayBuffer(4))
const log = createJsonLog((line) => attempt(() => writeSync(2, line)))
let hasCrashed = false

/** Neither a full disk nor a full pipe may keep the findings from the host. */
function attempt(write: () => unknown): void {
  try {
    write()
  } catch {}
}

/** Returns whether there was a message. */
function receive(): boolean {
  for (let hasAny = false; ; hasAny = true) {
    const message = receiveMessageOnPort(messages)?.message as WatchdogMessage | undefined
    if (message === undefined) return hasAny
    if (message.type === 'crash') hasCrashed = true
    else if (message.cluster === undefined) clusters.delete(message.slot)
    else clusters.set(message.slot, message.cluster)
  }
}

/** The flag is set before the checks, so the main thread either sees it or has already left a trace. */
function park(latestTurn: number): void {
  Atomics.store(cells, CELL.parked, 1)
  const isIdle = Atomics.load(cells, CELL.turn) === NOBODY && turns[0] === latestTurn && !receive()
  if (isIdle) Atomics.wait(cells, CELL.parked, 1)
  Atomics.store(cells, CELL.parked, 0)
}

function investigate(cause: Strike['cause']): Finding[] {
  const turn = Atomics.load(cells, CELL.turn)
  const cluster = clusters.get(getSlot(turn))
  return blame({
    id: crypto.randomUUID(),
    time: new Date().toISOString(),
    cause,
    culprit: cluster && { cluster, work: getWork(turn) },
    clusters: [...clusters]
      .filter(([slot, { trial }]) => turns[slot]! > 0 || trial !== undefined)
      .toSorted(([a], [b]) => turns[b]! - turns[a]!)
      .map(([, each]) => each),
  })
}

/** Returns when the process must end. */
function waitForIncident(): 'Crash' | 'Stall' {
  const meter = new StallMeter(readMainThreadCpuMs)
  let [latestTurn, idlePolls] = [0, 0]
  // A callback may already be allocating at the poll that sends the ping, so the baseline is from the poll before.
  let [baselineBytes, pingBytes] = [0, process.memoryUsage.rss()]
  let hasSaved = false
  for (; ; Atomics.wait(sleeper, 0, 0, POLL_INTERVAL_MS)) {
    receive()
    if (hasCrashed) return 'Crash'
    const usedBytes = process.memoryUsage.rss()
    if (Atomics.load(cells, CELL.pinged) === 1) {
      if (meter.sample() >= stallMs) return 'Stall'
      const hasGrown = usedBytes - baselineBytes >= MEMORY_GROWTH_SHARE * memoryLimitBytes
      if (hasSaved || !hasGrown || usedBytes < MEMORY_USED_SHARE * memoryLimitBytes) continue
      // Running out of memory ends the process without notice. The next process finds the file unless this one survives.
      attempt(() => saveFindings(findingsFile, investigate('OutOfMemory')))
      hasSaved = true
      continue
    }
    if (hasSaved) attempt(() => removeFindings(findingsFile))
    hasSaved = false
    meter.reset()
    idlePolls = turns[0] === latestTurn ? idlePolls + 1 : 0
    latestTurn = turns[0]!
    if (idlePolls >= LINGER_POLLS) park(latestTurn)
    ;[baselineBytes, pingBytes] = [pingBytes, usedBytes]
    Atomics.store(cells, CELL.pinged, 1)
    // oxlint-disable-next-line unicorn/require-post-message-target-origin
    parentPort!.postMessage(undefined)
  }
}

async function report(findings: readonly Finding[]): Promise<void> {
  attempt(() => saveFindings(findingsFile, findings))
  try {
    const { HttpsClient } = await import('../../client/https.ts')
    if (connection.ca === undefined) (await import('../../client/credentials/system-cas.ts')).trustSystemCas()
    const timeout = delay(REPORT_TIMEOUT_MS).then(() => Promise.reject(new Error('the host did not respond in time')))
    await Promise.race([reportFindings(new HttpsClient(connection), findings), timeout])
    removeFindings(findingsFile)
  } catch (error) {
    log.error('cannot report this to the host; the next start with this data directory will', { error: String(error) })
  }
}

/** The first process of a container ignores its own SIGKILL, so the inspector interrupts the main thread to exit there. */
async function exitProcess(): Promise<void> {
  try {
    const session = new (await import('node:inspector')).Session()
    session.connectToMainThread()
    session.post('Runtime.evaluate', { expression: EXIT_WITH_STACK })
    // An open session would make the exit wait.
    session.disconnect()
    await delay(EXIT_TIMEOUT_MS)
  } finally {
    process.kill(process.pid, 'SIGKILL')
  }
}

const cause = waitForIncident()
const findings = investigate(cause)
const listNames = (selects: (patch: Finding['patch']) => unknown): string[] =>
  findings.filter(({ patch }) => selects(patch)).map(({ namespace, name }) => `${namespace}/${name}`)
log.error(
  cause === 'Crash' ? 'the manager exits after an uncaught error' : 'the manager exits because it has stalled',
  {
    strike: listNames(({ strikes }) => strikes)[0],
    suspects: listNames(({ suspicion }) => suspicion),
  },
)
await report(findings)
if (cause === 'Stall') await exitProcess()
Atomics.store(cells, CELL.reported, 1)
Atomics.notify(cells, CELL.reported)
