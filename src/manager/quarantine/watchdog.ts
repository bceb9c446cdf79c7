/**
 * The main thread's side of the watchdog: it publishes whose turn it is, holds a crash until worker.ts has recorded it, and
 * reports the clusters that block the event loop repeatedly.
 */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads'
import type { Connection } from '../../client/connection.ts'
import type { Client } from '../../client/contract.ts'
import { retryTransient } from '../../client/retry.ts'
import type { Log } from '../../controllers/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { ownFile } from '../../machinery/own-file.ts'
import { blameEarlierExits } from './exits.ts'
import { blameBlocks, nameBlamed, type Finding } from './blame.ts'
import { BlockCounter } from './blocks.ts'
import { CollectionMeter } from './collection-meter.ts'
import { getEvidenceFile, removeEvidence, type WatchedCluster } from './evidence.ts'
import { reportFindings } from './findings.ts'
import {
  CELL,
  encodeTurn,
  FILE_STATE,
  getSlot,
  MIN_BLOCK_MS,
  NOBODY,
  SEVERAL,
  SLOT_COUNT,
  type Block,
  type WatchdogData,
  type WatchdogMessage,
} from './protocol.ts'

/** A stall is reported before the other replicas take over, so that they know of the strike. */
const STALL_SHARE_OF_LEASE = 0.6
/** Also the limit in a worker, whose exit costs little. */
const MIN_STALL_MS = 3000
const CRASH_REPORT_TIMEOUT_MS = 10_000
const SAVE_TIMEOUT_MS = 1000
const RESOLVED = Promise.resolve()

export interface WatchdogOptions {
  readonly host: Client
  readonly connection: Connection
  readonly dataDir: string
  readonly log: Log
  /** Returns the id under which a state's control plane takes its turns. Its syncer uses the state id. */
  toControlPlaneId(stateId: string): string
  /** Set in a worker process, whose supervisor blames its exits. */
  readonly worker?: { readonly name: string; getGrantBytes(): number } | undefined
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
  readonly #ownBlocks = new BlockCounter()
  readonly #suspectedBlocks = new BlockCounter()
  readonly #collections = new CollectionMeter()
  #turn = NOBODY
  /** Undefined unless the watchdog is started. */
  #stallMs: number | undefined
  /** Created with the first cluster. */
  #thread: { readonly worker: Worker; readonly port: MessagePort } | undefined

  constructor(options: WatchdogOptions) {
    this.#options = options
    this.#file = getEvidenceFile(options.dataDir, options.worker?.name)
  }

  /** Reports the exit of the previous manager in the data directory. Call it before reading the VirtualClusters. */
  async start(leaseDurationMs: number): Promise<void> {
    const { dataDir, log, worker } = this.#options
    const findings = worker === undefined ? blameEarlierExits(dataDir, Date.now(), log) : []
    if (findings.length > 0) {
      log.warn('the previous manager did not stop cleanly', nameBlamed(findings))
      await this.#report(findings)
    }
    this.#stallMs = Math.max(MIN_STALL_MS, worker === undefined ? STALL_SHARE_OF_LEASE * leaseDurationMs : 0)
  }

  async stop(): Promise<void> {
    this.#stallMs = undefined
    process.off('uncaughtExceptionMonitor', this.#reportCrash)
    if (this.#thread === undefined) return
    this.#collections.stop()
    this.discardEvidence()
    await this.#thread.worker.terminate()
    // A slow disk may have outlasted the wait for the lock.
    removeEvidence(this.#file)
  }

  /** Ensures that no cluster is blamed for the exit of this process. */
  discardEvidence(): void {
    const { open, writing, closed } = FILE_STATE
    if (Atomics.compareExchange(this.#cells, CELL.file, open, closed) === writing)
      Atomics.wait(this.#cells, CELL.file, writing, SAVE_TIMEOUT_MS)
    Atomics.store(this.#cells, CELL.file, closed)
    removeEvidence(this.#file)
  }

  /** Sets what a report says about a state's cluster. Undefined ends the attribution of its turns. */
  watch(stateId: string, cluster: WatchedCluster | undefined): void {
    const code = this.#codes.get(stateId)
    if (this.#stallMs === undefined || (code === undefined && cluster === undefined)) return
    const slot = code === undefined ? (this.#freeSlots.pop() ?? this.#clusters.length) : getSlot(code)
    if (slot >= SLOT_COUNT || equalJson(this.#clusters[slot], cluster)) return
    if (cluster === undefined)
      for (const blocks of [this.#ownBlocks, this.#suspectedBlocks]) blocks.forget(this.#clusters[slot]!.uid)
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

  readonly #answerPing = (block: Block | undefined): void => {
    this.#publishGrant()
    Atomics.store(this.#cells, CELL.pinged, 0)
    // A full heap is collected in the turn of any cluster.
    const collectedMs = this.#collections.readRecentMs()
    if (block !== undefined && block.cpuMs - collectedMs > MIN_BLOCK_MS)
      this.#countBlock({ ...block, cpuMs: block.cpuMs - collectedMs })
  }

  #countBlock(block: Block): void {
    const { log, worker } = this.#options
    const { cpuMs, cluster, work } = block
    log.warn('the event loop was blocked for over a second', {
      milliseconds: Math.round(cpuMs),
      [work === undefined ? 'suspect' : 'cluster']: `${cluster.namespace}/${cluster.name}`,
    })
    const counter = work === undefined ? this.#suspectedBlocks : this.#ownBlocks
    const blocks = counter.add(cluster.uid, cpuMs, performance.now())
    if (blocks === undefined) return
    const series = { time: new Date().toISOString(), blocks, ...(worker && { worker: worker.name }) }
    const findings = [blameBlocks(block, crypto.randomUUID(), series)]
    log.error('the event loop was blocked repeatedly', nameBlamed(findings))
    void this.#report(findings)
  }

  /** Never rejects. */
  async #report(findings: readonly Finding[]): Promise<void> {
    const { host, log } = this.#options
    try {
      await retryTransient(() => reportFindings(host, findings))
    } catch (error) {
      log.warn('cannot report the blamed virtual clusters to the host', {
        ...nameBlamed(findings),
        error: String(error),
      })
    }
  }

  #publishGrant(): void {
    const { worker } = this.#options
    if (worker !== undefined) Atomics.store(this.#cells, CELL.grantMib, Math.ceil(worker.getGrantBytes() / 2 ** 20))
  }

  #wake(): void {
    if (Atomics.exchange(this.#cells, CELL.parked, 0) === 0) return
    this.#publishGrant()
    Atomics.notify(this.#cells, CELL.parked)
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
      evidenceFile: this.#file,
      worker: this.#options.worker?.name,
      stallMs: this.#stallMs!,
      heapLimitBytes: getHeapStatistics().heap_size_limit,
      memoryLimitBytes: Math.min(process.constrainedMemory() || Infinity, totalmem()),
    }
    this.#publishGrant()
    this.#collections.start()
    const file = ownFile(import.meta.url, 'manager/quarantine/worker')
    const worker = new Worker(file, { name: 'watchdog', execArgv: [], workerData, transferList: [messages] })
    worker.on('message', this.#answerPing)
    worker.on('error', (error) => {
      process.off('uncaughtExceptionMonitor', this.#reportCrash)
      log.error('the watchdog has failed, so no virtual cluster can be quarantined', { error: String(error) })
    })
    worker.unref()
    process.on('uncaughtExceptionMonitor', this.#reportCrash)
    return { worker, port }
  }
}
