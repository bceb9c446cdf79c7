/** Real PostgreSQL servers, standbys and PgBouncer for tests. All listen on 127.0.0.1 only. */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, chownSync, existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { Connection } from '../../src/store/postgres/connection.ts'
import { TargetSource } from '../../src/store/postgres/source.ts'
import { eventually } from './eventually.ts'
import { freePort } from './processes.ts'

/** scripts/with-postgres.ts sets the variable. */
const chosen = process.env['TENANTRY_POSTGRES_BIN']
const directories = [
  ...(chosen ? [chosen] : globSync('/usr/lib/postgresql/*/bin').sort()),
  ...process.env['PATH']!.split(delimiter),
  '/usr/sbin',
]
const find = (program: string) => directories.map((dir) => join(dir, program)).find((file) => existsSync(file))

/** Returns why a test cannot run, for the `skip` option. @throws Error with CI=true */
export function skipWithoutPostgres(program: 'initdb' | 'pgbouncer' = 'initdb'): string | false {
  if (find('initdb') !== undefined && find(program) !== undefined) return false
  const reason = `needs ${program === 'initdb' ? 'PostgreSQL' : 'PostgreSQL and PgBouncer'}; see .ci/packages`
  if (process.env['CI'] === 'true') throw new Error(reason)
  return reason
}

export const PASSWORD = 'pw-4f9c1e7b'

/** PostgreSQL and PgBouncer refuse to run as root. */
const readId = (flag: string) => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }))
const user = process.getuid?.() === 0 ? { uid: readId('-u'), gid: readId('-g') } : undefined

function createDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-postgres-'))
  if (user !== undefined) chownSync(dir, user.uid, user.gid)
  return dir
}

async function run(program: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(find(program)!, args, { ...user, cwd: '/' })
}

async function stop(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
  child.kill(signal)
  await once(child, 'exit')
}

/** Runs statements on a connection of their own. */
export async function query<Row = Record<string, unknown>>(url: string, text: string): Promise<Row[]> {
  const connection = new Connection(new TargetSource({ url }), 120_000)
  try {
    return [...(await connection.run<Row>(text))]
  } finally {
    await connection.close()
  }
}

/** Returns a database as statements for {@link query}. */
export function dumpDatabase(url: string): string {
  const dump = execFileSync(find('pg_dump')!, ['--inserts', '--no-owner', url], {
    encoding: 'utf8',
    maxBuffer: 64 << 20,
  })
  // Lines that start with a backslash are commands of psql.
  return dump.replaceAll(/^\\.*\n/gm, '')
}

export class PostgresServer implements AsyncDisposable {
  readonly dir = createDirectory()
  readonly #data = join(this.dir, 'data')
  readonly port: number
  #child: ChildProcess | undefined
  #databases = 0

  private constructor(port: number) {
    this.port = port
  }

  /** The user `postgres` needs no password. The user `tenantry` needs PASSWORD and has no special privileges. */
  static async start(): Promise<PostgresServer> {
    const server = new PostgresServer(await freePort())
    await run('initdb', '-D', server.#data, '-U', 'postgres', '-E', 'UTF8', '--locale=C', '--no-sync')
    server.writeFile(
      'data/pg_hba.conf',
      'host all,replication postgres 127.0.0.0/8 trust\nhost all all 127.0.0.0/8 scram-sha-256\n',
    )
    server.configure({ listen_addresses: '127.0.0.1', unix_socket_directories: '' })
    await server.resume()
    await server.query(`CREATE ROLE tenantry LOGIN PASSWORD '${PASSWORD}'`)
    return server
  }

  /** Starts a standby and makes every commit of this server wait for it. */
  async startSynchronousStandby(): Promise<PostgresServer> {
    const standby = new PostgresServer(await freePort())
    const source = ['-h', '127.0.0.1', '-p', String(this.port), '-U', 'postgres']
    await run('pg_basebackup', ...source, '-D', standby.#data, '-R', '--checkpoint=fast', '--no-sync')
    await standby.resume()
    this.configure({ synchronous_standby_names: '*' })
    await this.query('SELECT pg_reload_conf()')
    const synchronous = "SELECT FROM pg_stat_replication WHERE sync_state = 'sync'"
    await eventually('the standby is synchronous', async () => (await this.query(synchronous)).length === 1)
    return standby
  }

  async promote(): Promise<void> {
    await this.query('SELECT pg_promote(true, 120)')
  }

  /** Settings apply from the next start or reload. */
  configure(settings: Record<string, string>): void {
    const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`)
    appendFileSync(join(this.#data, 'postgresql.conf'), lines.join(''))
  }

  /** Writes a file that only the server can read, and returns its path. */
  writeFile(name: string, content: string): string {
    const file = join(this.dir, name)
    writeFileSync(file, content, { mode: 0o600 })
    if (user !== undefined) chownSync(file, user.uid, user.gid)
    return file
  }

  /** Creates an empty database that `tenantry` owns, and returns its URL. */
  async createDatabase(): Promise<string> {
    const name = `db${++this.#databases}`
    await this.query(`CREATE DATABASE ${name} OWNER tenantry`)
    return `postgres://tenantry:${PASSWORD}@127.0.0.1:${this.port}/${name}`
  }

  /** Runs statements as the superuser, in the database of a URL. */
  query<Row = Record<string, unknown>>(text: string, url = '/postgres'): Promise<Row[]> {
    return query(`postgres://postgres@127.0.0.1:${this.port}${url.slice(url.lastIndexOf('/'))}`, text)
  }

  async resume(): Promise<void> {
    const args = ['-D', this.#data, '-p', String(this.port)]
    this.#child = spawn(find('postgres')!, args, { ...user, cwd: '/', stdio: 'ignore' })
    await eventually('PostgreSQL accepts connections', () => this.query('SELECT 1'))
  }

  /** Stops the server after its standbys have received everything. */
  shutDown(): Promise<void> {
    return stop(this.#child, 'SIGINT')
  }

  /** Ends all server processes at once, without a checkpoint. */
  crash(): Promise<void> {
    return stop(this.#child, 'SIGQUIT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.crash()
    rmSync(this.dir, { recursive: true, force: true })
  }

  /** Starts PgBouncer in transaction mode. It hands each transaction to another server connection if it can. */
  async startPgBouncer(): Promise<AsyncDisposable & { readonly port: number }> {
    const port = await freePort()
    const config = `
      [databases]
      * = host=127.0.0.1 port=${this.port}
      [pgbouncer]
      listen_addr = 127.0.0.1
      listen_port = ${port}
      unix_socket_dir =
      auth_type = scram-sha-256
      auth_file = ${this.writeFile('users.txt', `"tenantry" "${PASSWORD}"\n`)}
      pool_mode = transaction
      server_round_robin = 1
      server_reset_query_always = 1
    `
    const file = this.writeFile('pgbouncer.ini', config.replaceAll(/^ +/gm, ''))
    const child = spawn(find('pgbouncer')!, [file], { ...user, cwd: '/', stdio: 'ignore' })
    const url = `postgres://tenantry:${PASSWORD}@127.0.0.1:${port}/postgres`
    await eventually('PgBouncer accepts connections', () => query(url, 'SELECT 1'))
    return { port, [Symbol.asyncDispose]: () => stop(child, 'SIGKILL') }
  }
}

/** Returns the URL with another port. */
export const withPort = (url: string, port: number): string => url.replace(/:\d+\//, `:${port}/`)
