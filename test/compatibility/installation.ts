/** Runs a host and a manager on a data directory, in the same way for the recording and for the test. */
import { execFileSync, type ChildProcess } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { end, type Tenantry } from '../support/tenantry.ts'
import type { Recording } from './tenants.ts'

/** The dump in the data directory of a recording with PostgreSQL. */
export const DUMP_FILE = 'database.sql'
const ENCRYPTION_KEY = Buffer.alloc(32, 1).toString('base64')

export interface Installation extends AsyncDisposable {
  readonly host: HttpsClient
  /** Signals the manager and then the host, and returns their exit statuses. */
  stop(signal: NodeJS.Signals): Promise<(number | NodeJS.Signals)[]>
}

/** Creates the data directory from an archive of this folder. */
export function unpackRecording(archive: string, dataDir: string): Recording {
  mkdirSync(dataDir)
  const input = brotliDecompressSync(readFileSync(join(import.meta.dirname, archive)))
  execFileSync('tar', ['-C', dataDir, '--no-same-owner', '-x'], { input })
  return JSON.parse(readFileSync(join(dataDir, 'then.json'), 'utf8')) as Recording
}

/** With a database, the directory holds only the host's data. Later commands of `cli` use the started host. */
export async function startInstallation(cli: Tenantry, dataDir: string, databaseUrl?: string): Promise<Installation> {
  const kubeconfig = join(dataDir, 'host.kubeconfig')
  const children: ChildProcess[] = []
  const start = async (words: string, env = {}) => children.unshift((await cli.start(words, env)).child)
  const stop: Installation['stop'] = async (signal) => {
    const statuses: (number | NodeJS.Signals)[] = []
    for (const child of children) statuses.push(await end(child, signal))
    return statuses
  }
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(async () => void (await stop('SIGKILL')))
  if (databaseUrl === undefined) await start(`up --data-dir ${dataDir}`)
  else {
    await start(`cluster --data-dir ${dataDir} --write-kubeconfig ${kubeconfig}`)
    cli.env['KUBECONFIG'] = kubeconfig
    await start(`manager --kubeconfig ${kubeconfig} --local-calls`, {
      TENANTRY_DATABASE_URL: databaseUrl,
      TENANTRY_ENCRYPTION_KEYS: ENCRYPTION_KEY,
    })
  }
  const host = new HttpsClient(parseKubeconfig(readFileSync(kubeconfig, 'utf8')))
  cleanup.defer(() => host.close())
  const started = cleanup.move()
  return { host, stop, [Symbol.asyncDispose]: () => started.disposeAsync() }
}
