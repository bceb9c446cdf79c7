/** What the main thread and the watchdog thread share. */
import type { MessagePort } from 'node:worker_threads'
import type { Connection } from '../../client/connection.ts'
import type { Strike } from '../api/quarantine.ts'
import type { WatchedCluster } from './evidence.ts'

/** Indexes into `WatchdogData.cells`. */
export const CELL = {
  /** Whose turn it is: NOBODY, SEVERAL, or the result of `encodeTurn`. */
  turn: 0,
  /** 1 while the watchdog waits without a timeout. */
  parked: 1,
  /** 1 from a message of the watchdog until the main thread's event loop has delivered it. */
  pinged: 2,
  /** 1 once the watchdog has reported an uncaught error. */
  reported: 3,
  /** A value of `FILE_STATE`. */
  file: 4,
  /** In a worker: the memory that the supervisor has granted, in MiB. */
  grantMib: 5,
} as const

/** The lock of the evidence file. Nothing is written once it is closed. */
export const FILE_STATE = { open: 0, writing: 1, closed: 2 } as const

/** The CPU time above which a block of the event loop is recorded. */
export const MIN_BLOCK_MS = 1000

export const NOBODY = 0
/** The continuations of several clusters interleave in the current callback. */
export const SEVERAL = 1
/** More than the virtual clusters for which a manager has ports. */
export const SLOT_COUNT = 1 << 16

const WORKS = ['ControlPlane', 'Sync', 'Reconcile'] as const satisfies Strike['work'][]

export const encodeTurn = (slot: number, work: Strike['work']): number => (slot << 2) | WORKS.indexOf(work)
export const getSlot = (turn: number): number => turn >> 2
export const getWork = (turn: number): Strike['work'] => WORKS[turn & 3]!

export interface WatchdogData {
  readonly cells: Int32Array<SharedArrayBuffer>
  /** By slot: the number of the cluster's latest turn, or 0. Slot 0 has the latest of all. */
  readonly turns: Float64Array<SharedArrayBuffer>
  readonly messages: MessagePort
  readonly connection: Connection
  readonly evidenceFile: string
  /** The name of the worker, if the process is one. */
  readonly worker: string | undefined
  /** The main thread's CPU time after which a blocked event loop counts as stalled. */
  readonly stallMs: number
  readonly heapLimitBytes: number
  /** The limit of the process. A worker ends earlier, when it exceeds its grant. */
  readonly memoryLimitBytes: number
}

export type WatchdogMessage =
  | { readonly type: 'cluster'; readonly slot: number; readonly cluster: WatchedCluster | undefined }
  | { readonly type: 'crash' }

/** A long block of the event loop that has ended. The watchdog sends it with its next ping. */
export interface Block {
  readonly cpuMs: number
  readonly cluster: WatchedCluster
  /** Undefined if the time has passed outside of the cluster's own turns, and the cluster has only had the latest turn. */
  readonly work: Strike['work'] | undefined
}
