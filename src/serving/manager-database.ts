/** Opens and maintains the database of `tenantry manager --store postgres`. Only that store loads this module. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Log } from '../controllers/contract.ts'
import { openDatabase, type Database } from '../manager/state/database.ts'
import { StoreError } from '../store/error.ts'
import type { PostgresOptions } from '../store/postgres.ts'

const RETRY_INTERVAL_MS = 2000

export interface ConnectOptions {
  readonly dataDir: string
  readonly settings: PostgresOptions
  readonly log: Log
  /** Whether to wait for an unavailable database. In a pod, exiting would incur the kubelet's restart backoff. */
  readonly waits: boolean
  /** Resolves when the process is asked to stop. */
  readonly ended: Promise<unknown>
  /** Called when the data in memory is out of date. The manager must stop. */
  onLost(reason: string): void
}

/** Resolves with undefined if the process is asked to stop while it waits. */
export async function connectDatabase(options: ConnectOptions): Promise<Database | undefined> {
  const { dataDir, settings, log, waits, ended } = options
  const onError = (error: unknown): void => log.error('the store has failed', { error: String(error) })
  let isOpen = false
  for (let logged = ''; ;) {
    try {
      const database = await openDatabase(dataDir, {
        ...settings,
        onError,
        // Each failed attempt would repeat the warnings.
        onWarning: (warning) => void (isOpen && log.warn(warning)),
        onFenced: ({ message }) => options.onLost(message),
      })
      for (const warning of database.backend.warnings) log.warn(warning)
      isOpen = true
      return database
    } catch (error) {
      if (!waits || !(error instanceof StoreError) || error.code !== 'unavailable') throw error
      if (error.message !== logged) log.warn('the database is unavailable; waiting for it', { error: error.message })
      logged = error.message
    }
    if (!(await Promise.race([delay(RETRY_INTERVAL_MS, true), ended.then(() => false)]))) return undefined
  }
}

/** Finishes interrupted drops and rotates the encryption key. Any number of replicas may do so at once. */
export async function maintainDatabase({ backend }: Database, log: Log): Promise<void> {
  for (let logged = false; !backend.isDead; logged = true) {
    try {
      await backend.collectGarbage()
      const reencrypted = await backend.reencrypt()
      if (reencrypted !== undefined)
        log.info('all Secrets and private keys are encrypted with the first encryption key', { reencrypted })
      return
    } catch (error) {
      if (!logged && !backend.isDead)
        log.warn('cannot re-encrypt Secrets and private keys; retrying', { error: String(error) })
      await delay(RETRY_INTERVAL_MS, undefined, { ref: false })
    }
  }
}
