/** A marker in a data directory whose data is in PostgreSQL. While it exists, the directory's SQLite files are not used. */
import { closeSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseJson } from '../../machinery/codec/json.ts'

const MARKER_FILE = 'moved-to-postgres.json'

export interface MovedMarker {
  /** The seed of the manager's keyspace. */
  readonly installation: string
  /** The database has the same value while it belongs to this move. */
  readonly transfer: string
}

export function readMovedMarker(dataDir: string): MovedMarker | undefined {
  try {
    return parseJson(readFileSync(join(dataDir, MARKER_FILE), 'utf8')) as MovedMarker
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

/** Replaces or removes the marker, atomically and durably. */
export function writeMovedMarker(dataDir: string, marker: MovedMarker | undefined): void {
  const file = join(dataDir, MARKER_FILE)
  if (marker === undefined) rmSync(file)
  else {
    writeFileSync(`${file}.part`, JSON.stringify(marker), { mode: 0o600, flush: true })
    renameSync(`${file}.part`, file)
  }
  const directory = openSync(dataDir, 'r')
  try {
    fsyncSync(directory)
  } finally {
    closeSync(directory)
  }
}
