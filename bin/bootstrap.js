// The launcher: plain JavaScript for Node 20 and later. It installs missing packages, finds Node 26 and runs on it.
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import * as module from 'node:module'
import { homedir, tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

export const root = dirname(dirname(fileURLToPath(import.meta.url)))
const NEEDED = 26
const STAMP = join(root, 'node_modules', '.tenantry-installed')
/** Set during an `npm install` that needs no build, because a clone runs from its sources. */
export const BARE = 'TENANTRY_BARE_INSTALL'

/** Returns the directory for build output and downloads, outside the source tree. */
export function cacheDir() {
  return join(process.env['XDG_CACHE_HOME'] || join(home(), '.cache'), 'tenantry')
}

/** A container's user may have neither a home directory nor an entry in /etc/passwd. */
function home() {
  try {
    return homedir()
  } catch {
    return tmpdir()
  }
}

/** Installs the locked packages into a clone whenever the lockfile has changed. */
export function ensureInstalled() {
  const lock = join(root, 'package-lock.json')
  if (!existsSync(lock) || root.includes(`${join('/', 'node_modules')}/`)) return
  const installed = () => existsSync(STAMP) && readFileSync(STAMP, 'utf8') === lockHash()
  if (installed()) return
  const guard = join(root, '.installing')
  while (!tryLock(guard)) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)
    if (installed()) return
  }
  try {
    process.stderr.write('tenantry: installing packages …\n')
    // `npm ci` would reject a lockfile that lacks the optional packages of other platforms, which not every registry
    // has. Versions and hashes still come from the lockfile, and --no-save leaves it unchanged.
    const npm = spawnSync('npm', ['install', '--no-save', '--no-audit', '--no-fund', '--loglevel=error'], {
      cwd: root,
      stdio: ['ignore', 2, 2],
      env: { ...process.env, [BARE]: '1' },
    })
    if (npm.status !== 0) fail('"npm install" failed; see its output above. Fix the cause and run the command again.')
    noteInstalled()
  } finally {
    rmSync(guard, { force: true })
  }
}

/** Records that the installed packages match the lockfile. */
export function noteInstalled() {
  // Replace the file, because node_modules may be hard-linked between clones.
  rmSync(STAMP, { force: true })
  writeFileSync(STAMP, lockHash())
}

function lockHash() {
  return createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .digest('hex')
}

/** The lock is a file that contains the process ID of its holder. */
function tryLock(file) {
  try {
    writeFileSync(file, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (error.code !== 'EEXIST') throw error
    if (isStale(file)) rmSync(file, { recursive: true, force: true })
    return false
  }
}

/** A lock is stale if its holder has exited or it is older than ten minutes. */
function isStale(file) {
  if (Date.now() - statSync(file, { throwIfNoEntry: false })?.mtimeMs > 600_000) return true
  try {
    const holder = Number(readFileSync(file, 'utf8'))
    if (holder > 0) process.kill(holder, 0)
    return false
  } catch (error) {
    return error.code === 'ESRCH'
  }
}

/** Returns the path of Node 26 or later: the running binary, the packaged one, one on PATH, or a downloaded one. */
export function node() {
  if (Number(process.versions.node.split('.')[0]) >= NEEDED) return process.execPath
  const require = module.createRequire(import.meta.url)
  try {
    const manifest = require.resolve(`node-${process.platform}-${process.arch}/package.json`)
    const packaged = join(dirname(manifest), 'bin', 'node')
    if (existsSync(packaged)) return checkRuntime(packaged)
  } catch {
    // There is no package for this platform, so search PATH.
  }
  for (const dir of (process.env['PATH'] ?? '').split(delimiter)) {
    const candidate = join(dir, 'node')
    if (!existsSync(candidate)) continue
    const version = spawnSync(candidate, ['--version'], { encoding: 'utf8' }).stdout
    if (Number(version?.slice(1).split('.')[0]) >= NEEDED) return candidate
  }
  return checkRuntime(fetched())
}

/** Returns the binary if it starts. Node 26 needs more of the system than earlier versions do. */
function checkRuntime(binary) {
  const { status, stderr, error } = spawnSync(binary, ['--version'], { encoding: 'utf8' })
  if (status === 0) return binary
  const cause = error?.message ?? stderr.trim()
  const fix = cause.includes('libatomic')
    ? 'Install the package libatomic1 (Debian, Ubuntu) or libatomic (Fedora, RHEL).'
    : `On Linux it needs glibc 2.28 or later and libstdc++. On Alpine and other systems with musl, put Node ${NEEDED} on PATH.`
  return fail(`Node ${NEEDED}, which Tenantry runs on, cannot start: ${cause}\n${fix}`)
}

/** Downloads the Node version that package.json names into the cache, once. The user's project is not changed. */
function fetched() {
  const { runtime = {} } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const name = [`node-${process.platform}-${process.arch}`, `node-bin-${process.platform}-${process.arch}`].find(
    (one) => one in runtime,
  )
  const why = `needs Node ${NEEDED} or newer on ${process.platform}-${process.arch}; this is ${process.version} and no newer one is on PATH.`
  if (name === undefined) return fail(why)
  const folder = join(cacheDir(), 'node', runtime[name])
  const binary = join(folder, 'node_modules', name, 'bin', 'node')
  if (existsSync(binary)) return binary
  process.stderr.write(`tenantry: fetching Node ${runtime[name]} into ${folder}, once …\n`)
  mkdirSync(dirname(folder), { recursive: true })
  const making = mkdtempSync(`${folder}-`)
  const words = ['install', '--prefix', making, '--no-save', '--no-audit', '--no-fund', '--loglevel=error']
  const npm = spawnSync('npm', [...words, `${name}@${runtime[name]}`], { cwd: making, stdio: ['ignore', 2, 2] })
  try {
    if (npm.status === 0) renameSync(making, folder)
  } catch {
    // Another process has finished the download first.
  }
  rmSync(making, { recursive: true, force: true })
  return existsSync(binary) ? binary : fail(`${why} "npm install ${name}" failed.`)
}

/** Returns the source file in a clone, or the compiled file in the published package. */
function entry(name) {
  const source = join(root, 'src', `${name}.ts`)
  if (existsSync(source)) return source
  const built = join(root, 'dist', `${name}.js`)
  if (existsSync(built)) return built
  return fail(
    'this copy was never built: install it again and let npm run its script "prepare", or take the packed file.',
  )
}

export function compileCacheDir() {
  return process.env['NODE_COMPILE_CACHE'] ?? join(cacheDir(), 'compile')
}

/** The environment of the repository's scripts and tests: Node 26 first on PATH, compile cache on. */
export function environment(binary) {
  return {
    ...process.env,
    PATH: `${dirname(binary)}${delimiter}${process.env['PATH'] ?? ''}`,
    NODE_COMPILE_CACHE: compileCacheDir(),
  }
}

export const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']

/**
 * Runs the `tenantry` command on Node 26 with the user's environment unchanged, because `connect -- COMMAND` and
 * credential plugins inherit it. Signals to this process reach the command.
 */
export async function runCommand(args) {
  const binary = node()
  if (binary === process.execPath) return handOver(entry('cli/main'), args)
  // Node 22.15 and later can replace the process with execve, but an IPC channel would not survive that.
  if (process.execve !== undefined && process.send === undefined)
    process.execve(binary, [binary, join(root, 'bin', 'tenantry.js'), ...args], process.env)
  const preload = `${pathToFileURL(join(root, 'bin', 'launched.js')).href}?launcher=${process.pid}`
  const child = spawn(binary, [`--import=${preload}`, entry('cli/main'), ...args], { stdio: 'inherit' })
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal))
  exitWith(child)
}

/** Runs a file of the repository on Node 26: in this process if possible, else in a child that receives its signals. */
export async function handOver(file, args, nodeArgs = []) {
  const binary = node()
  if (binary === process.execPath && nodeArgs.length === 0) {
    module.enableCompileCache(compileCacheDir())
    process.argv = [process.argv[0], file, ...args]
    await import(pathToFileURL(file).href)
    return
  }
  const child = spawn(binary, [...nodeArgs, ...(file === undefined ? [] : [file]), ...args], {
    stdio: 'inherit',
    env: environment(binary),
  })
  // A terminal sends Ctrl-C to both processes, and the child handles it.
  process.on('SIGINT', () => {})
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
  exitWith(child)
}

function exitWith(child) {
  child.on('error', (error) => fail(`cannot start ${child.spawnfile}: ${error.message}`))
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code ?? 1)
    // The listeners would prevent this process from being terminated by the same signal.
    process.removeAllListeners(signal)
    process.kill(process.pid, signal)
  })
}

export function fail(message) {
  process.stderr.write(`tenantry: ${message}\n`)
  process.exit(1)
}
