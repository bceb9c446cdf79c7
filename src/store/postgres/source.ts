/** Provides the current URL and CA for each new connection, because the kubelet updates a mounted Secret in place. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseUrlError, parseDatabaseUrl, type DatabaseTarget } from './url.ts'

export interface SourceOptions {
  /** @default the file `url` in `secretDir` */
  readonly url?: string | undefined
  /** PEM certificates that verify the server. @default the file `ca.crt` in `secretDir`, `sslrootcert`, the system's */
  readonly ca?: string | undefined
  readonly secretDir?: string | undefined
}

export class TargetSource {
  readonly #options: SourceOptions
  #latest: DatabaseTarget

  /** @throws DatabaseUrlError */
  constructor(options: SourceOptions) {
    this.#options = options
    this.#latest = readTarget(options)
  }

  get latest(): DatabaseTarget {
    return this.#latest
  }

  /** @throws DatabaseUrlError */
  read(): DatabaseTarget {
    const target = readTarget(this.#options)
    // With sslmode=require, only the presence of a CA turns verification on.
    if (target.isUnverified && !this.#latest.isUnverified)
      throw new DatabaseUrlError(
        "the new database URL and CA no longer verify the server's certificate; restore them, or restart the manager",
      )
    return (this.#latest = target)
  }
}

function readTarget({ url, ca, secretDir }: SourceOptions): DatabaseTarget {
  try {
    if (secretDir === undefined) return parseDatabaseUrl(url ?? '', ca)
    const caFile = join(secretDir, 'ca.crt')
    return parseDatabaseUrl(
      url ?? readFileSync(join(secretDir, 'url'), 'utf8'),
      ca ?? (existsSync(caFile) ? readFileSync(caFile, 'utf8') : undefined),
    )
  } catch (error) {
    if (error instanceof DatabaseUrlError) throw error
    throw new DatabaseUrlError(`cannot read the database URL or one of its files: ${(error as Error).message}`)
  }
}
