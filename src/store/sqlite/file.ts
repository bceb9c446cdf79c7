import { closeSync, fsyncSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'

/** Creates the file and its directories, readable only by their owner. SQLite would create a world-readable file. */
export function createFile(file: string): void {
  const directory = dirname(file)
  const created = mkdirSync(directory, { recursive: true, mode: 0o700 })
  try {
    // Never open an existing file: closing any descriptor of an open database releases the process's lock on it.
    closeSync(openSync(file, 'wx', 0o600))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
  if (created === undefined) return
  // SQLite syncs the file's own directory. Newly created parent directories are synced here.
  for (let path = directory; path.length >= created.length; path = dirname(path)) syncDirectory(dirname(path))
}

function syncDirectory(path: string): void {
  const descriptor = openSync(path, 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
