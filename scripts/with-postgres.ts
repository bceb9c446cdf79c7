/**
 * Runs tests against one major version of PostgreSQL from conda-forge. Needs micromamba on PATH. The programs go into a
 * temporary directory, because the server may run as a user who cannot enter the home directory.
 *
 * Usage: node scripts/with-postgres.ts VERSION FILE…
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const [version, ...files] = process.argv.slice(2)
if (files.length === 0) throw new Error('usage: node scripts/with-postgres.ts VERSION FILE…')
using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-postgresql-'))
chmodSync(directory.path, 0o755)
const prefix = join(directory.path, 'env')
const create = ['create', '--yes', '--quiet', '--prefix', prefix, '--channel', 'conda-forge', `postgresql=${version!}`]
execFileSync('micromamba', create, { stdio: 'inherit' })
execFileSync(join(prefix, 'bin', 'postgres'), ['--version'], { stdio: 'inherit' })
const env = { ...process.env, TENANTRY_POSTGRES_BIN: join(prefix, 'bin') }
process.exitCode = spawnSync(process.execPath, ['--test', ...files], { env, stdio: 'inherit' }).status ?? 1
