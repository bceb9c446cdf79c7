/**
 * The file in which a watchdog keeps what it knows about the next exit of its process. SIGKILL and an exhausted heap end a
 * process without notice, so the file is written ahead of time, and a clean stop removes it.
 */
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Strike } from '../api/quarantine.ts'

export interface ClusterReference {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

export interface WatchedCluster extends ClusterReference {
  /** Whether its control plane runs in this process. Otherwise only its syncer does. */
  readonly isPacked: boolean
  /** Whether the quarantine has stopped its syncer, so that only its reconciliation runs in this process. */
  readonly isUnsynced?: boolean
  /**
   * For a suspect: whether it waits for its start, has started at once, or has started after its delay. A worker delays no
   * start, so `started-late` there is a suspect that has the worker to itself.
   */
  readonly trial?: 'waiting' | 'started' | 'started-late' | undefined
}

export interface Culprit {
  readonly cluster: WatchedCluster
  readonly work: Strike['work']
}

export interface Observations {
  /** Set if the watchdog has seen the exit coming for certain. */
  readonly cause?: 'Crash' | 'Stall' | undefined
  /** The state of the process, which may or may not have ended it: memory has grown close to its limit, or the loop is blocked. */
  readonly symptom?: 'OutOfMemory' | 'Stall' | undefined
  /** The cluster that has caused `cause`. Without a cause, the cluster whose current step has taken much memory. */
  readonly culprit?: Culprit | undefined
  /** The likely causes, the most likely first. */
  readonly ranked: readonly WatchedCluster[]
  /** The suspects of an earlier exit that are not in `ranked`. */
  readonly onTrial: readonly WatchedCluster[]
  /** Whether the first of `ranked` has caused nearly all of a large growth. */
  readonly isDominant: boolean
  /** Whether the process has only one cluster. */
  readonly isAlone: boolean
}

export interface Evidence extends Observations {
  /** Becomes the id of a strike. */
  readonly id: string
  /** When the observations last changed. RFC 3339. */
  readonly time: string
  readonly worker?: string | undefined
}

export const getEvidenceFile = (dataDir: string, worker: string | undefined): string =>
  join(dataDir, worker === undefined ? 'evidence.json' : `evidence-${encodeURIComponent(worker)}.json`)

export const listEvidenceFiles = (dataDir: string): string[] =>
  readdirSync(dataDir)
    .filter((name) => /^evidence(-.+)?\.json$/.test(name))
    .map((name) => join(dataDir, name))

/** The file must outlive the process and not the machine, so it is not flushed. */
export function saveEvidence(file: string, evidence: Evidence): void {
  writeFileSync(`${file}.new`, JSON.stringify(evidence))
  renameSync(`${file}.new`, file)
}

export function removeEvidence(file: string): void {
  rmSync(file, { force: true })
  rmSync(`${file}.new`, { force: true })
}
