/** The main thread's side of the watchdog: it publishes whose turn it is, and holds a crash until worker.ts has reported it. */
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads'
import type { Connection } from '../../client/connection.ts'
import type { Client } from '../../client/contract.ts'
import { retryTransient } from '../../client/retry.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { ownFile } from '../../machinery/own-file.ts'
import type { WatchedCluster } from './blame.ts'
import { FINDINGS_FILE, loadFindings, removeFindings, reportFindings } from './findings.ts'
import {
  CELL,
  encodeTurn,
  getSlot,
  NOBODY,
  SEVERAL,
  SLOT_COUNT,
  type WatchdogData,
  type WatchdogMessage,
} from './protocol.ts'

/** A stall is reported before the other replicas take over, so that they know of the strike. */
const STALL_SHARE_OF_LEASE = 0.6
const MIN_STALL_MS = 3000
const CRASH_REPORT_TIMEOUT_MS = 10_000
const RESOLVED = Promise.resolve()

export interface WatchdogOptions {
  readonly host: Client
  readonly connection: Connection
  readonly dataDir: string
  readonly log: Log
  /** Returns the id under which a state's control plane takes its turns. Its syncer uses the state id. */
  toControlPlaneId(stateId: string): string
}

export class Watchdog {
  readonly #options: WatchdogOptions
  readonly #file: string
  readonly #cells = new Int32Array(new SharedArrayBuffer(4 * Object.keys(CELL).length))
  readonly #turns = new Float64Array(new SharedArrayBuffer(8 * SLOT_COUNT))
  /** The value of `CELL.turn` for each id. */
  readonly #codes = new Map<string, number>()
  /** By slot. Slot 0 is not used. */
  readonly #clusters: (WatchedCluster | undefined)[] = [undefined]
  readonly #freeSlots: number[] = []
  #turn = NOBODY
  /** Undefined unless the watchdog is started. */
  #stallMs: number | undefined
  /** Created with the first cluster. */
  #thread: { readonly worker: Worker; readonly port: MessagePort } | undefined

  constructor(options: WatchdogOptions) {
    this.#options = options
    this.#file = join(options.dataDir, FINDINGS_FILE)
  }

  /** Reports what the previous process in the data directory could not. Call it before reading the VirtualClusters. */
  async start(leaseDurationMs: number): Promise<void> {
    const { host, log } = this.#options
    try {
      const findings = loadFindings(this.#file)
      await retryTransient(() => reportFindings(host, findings))
    } catch (error) {
      log.warn('cannot report which virtual cluster ended the previous process', { error: String(error) })
    }
    removeFindings(this.#file)
    this.#stallMs = Math.max(MIN_STALL_MS, STALL_SHARE_OF_LEASE * leaseDurationMs)
  }

  async stop(): Promise<void> {
    this.#stallMs = undefined
    process.off('uncaughtExceptionMonitor', this.#reportCrash)
    if (this.#thread === undefined) return
    await this.#thread.worker.terminate()
    removeFindings(this.#file)
  }

  /** Sets what a report says about a state's cluster. Undefined ends the attribution of its turns. */
  watch(stateId: string, cluster: WatchedCluster | undefined): void {
    const code = this.#codes.get(stateId)
    if (this.#stallMs === undefined || (code === undefined && cluster === undefined)) return
    const slot = code === undefined ? (this.#freeSlots.pop() ?? this.#clusters.length) : getSlot(code)
    if (slot >= SLOT_COUNT || equalJson(this.#clusters[slot], cluster)) return
    this.#clusters[slot] = cluster
    const controlPlaneId = this.#options.toControlPlaneId(stateId)
    if (cluster === undefined) {
      this.#codes.delete(stateId)
      this.#codes.delete(controlPlaneId)
      this.#turns[slot] = 0
      this.#freeSlots.push(slot)
    } else this.#codes.set(controlPlaneId, encodeTurn(slot, 'ControlPlane')).set(stateId, encodeTurn(slot, 'Sync'))
    this.#send({ type: 'cluster', slot, cluster })
  }

  /** Attributes the rest of the current callback, with its microtasks, to a control plane or a syncer. */
  readonly beginTurn = (id: string): void => this.#begin(this.#codes.get(id))

  /** Like `beginTurn`, for any other work of the manager for a cluster. */
  beginStep(stateId: string): void {
    const code = this.#codes.get(stateId)
    this.#begin(code && encodeTurn(getSlot(code), 'Reconcile'))
  }

  #begin(code: number | undefined): void {
    const before = this.#turn
    if (code === undefined || code === before) return
    this.#turns[getSlot(code)] = ++this.#turns[0]!
    this.#turn = before === NOBODY || getSlot(before) === getSlot(code) ? code : SEVERAL
    Atomics.store(this.#cells, CELL.turn, this.#turn)
    if (before !== NOBODY) return
    void RESOLVED.then(this.#endTurnAfterMicrotasks)
    this.#wake()
  }

  readonly #endTurnAfterMicrotasks = (): void => process.nextTick(this.#endTurn)

  readonly #endTurn = (): void => void Atomics.store(this.#cells, CELL.turn, (this.#turn = NOBODY))

  /** A monitor leaves it to Node to print the error and to exit. */
  readonly #reportCrash = (): void => {
    this.#send({ type: 'crash' })
    Atomics.wait(this.#cells, CELL.reported, 0, CRASH_REPORT_TIMEOUT_MS)
  }

  #wake(): void {
    if (Atomics.exchange(this.#cells, CELL.parked, 0) === 1) Atomics.notify(this.#cells, CELL.parked)
  }

  #send(message: WatchdogMessage): void {
    ;(this.#thread ??= this.#startThread()).port.postMessage(message)
    this.#wake()
  }

  #startThread(): { worker: Worker; port: MessagePort } {
    const { connection, log } = this.#options
    const { port1: port, port2: messages } = new MessageChannel()
    const workerData: WatchdogData = {
      cells: this.#cells,
      turns: this.#turns,
      messages,
      connection,
      findingsFile: this.#file,
      stallMs: this.#stallMs!,
      memoryLimitBytes: Math.min(
        getHeapStatistics().heap_size_limit,
        process.constrainedMemory() || Infinity,
        totalmem(),
      ),
    }
    const file = ownFile(import.meta.url, 'manager/quarantine/worker')
    const worker = new Worker(file, { name: 'watchdog', execArgv: [], workerData, transferList: [messages] })
    worker.on('message', () => Atomics.store(this.#cells, CELL.pinged, 0))
    worker.on('error', (error) => {
      process.off('uncaughtExceptionMonitor', this.#reportCrash)
      log.error('the watchdog has failed, so no virtual cluster can be quarantined', { error: String(error) })
    })
    worker.unref()
    process.on('uncaughtExceptionMonitor', this.#reportCrash)
    return { worker, port }
  }
}
