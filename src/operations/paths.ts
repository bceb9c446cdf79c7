/** The locations of the user's files, following the XDG Base Directory Specification. */
import { accessSync, constants, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { homeDirectory } from '../client/credentials/home.ts'
import { CliError, exitCodes } from './errors.ts'

/** Default data directory of `up` and `manager`. */
export function defaultDataDir(): string {
  return join(process.env['XDG_DATA_HOME'] || join(homeDirectory(), '.local', 'share'), 'tenantry')
}

/** The directory of files that can be downloaded again. */
export function defaultCacheDir(): string {
  return join(process.env['XDG_CACHE_HOME'] || join(homeDirectory(), '.cache'), 'tenantry')
}

/** Creates the data directory if it is missing. @throws CliError if it is not writable */
export function makeDataDir(dir: string): void {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    accessSync(dir, constants.W_OK)
  } catch (error) {
    throw new CliError(
      `the data directory is not writable: ${(error as Error).message}`,
      exitCodes.failed,
      "Choose another directory with --data-dir. In a container, mount a volume that the container's user can write to.",
    )
  }
}

function stateDir(): string {
  return join(process.env['XDG_STATE_HOME'] || join(homeDirectory(), '.local', 'state'), 'tenantry')
}

/** The file that points to this user's running `up`. */
export function pointerFile(): string {
  return join(stateDir(), 'up.json')
}

/** The log file of a background command. `name` may contain any character. */
export function logFile(name: string): string {
  return join(stateDir(), `${encodeURIComponent(name)}.log`)
}

/** The state file of an `up` inside its data directory. */
export function stateFile(dataDir: string): string {
  return join(dataDir, 'up.json')
}
