/**
 * Runs the projects in `examples/` as a user would. Each project is copied out of the repository and uses a different
 * Node version and package manager. One installs Tenantry from the repository's URL instead of the tarball. The script
 * also runs the demo of the installed package (NAME `installed`), the programs and scripts of the released commits
 * (NAME `released`), and the library and launcher tests on older Node versions (NAME `older-node`).
 *
 * node scripts/examples.ts PACKAGE.tgz [NAME …]
 * node scripts/examples.ts ARCHIVE.tar.gz released
 */
import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { buildSync } from 'esbuild'
import { cacheDir } from '../test/support/kubernetes.ts'

interface Mode {
  /** The major version. */
  readonly node: number
  readonly manager: 'npm' | 'yarn' | 'pnpm'
  /** Makes npm clone, build and pack the repository. @default the packed file */
  readonly from?: string
}

const [packed, ...some] = process.argv.slice(2)
if (packed === undefined) throw new Error('usage: node scripts/examples.ts PACKAGE.tgz [NAME …]')
const isArchive = packed.endsWith('.tar.gz')
const root = join(import.meta.dirname, '..')
const ALL: Readonly<Record<string, Mode>> = {
  'node-test': { node: 22, manager: 'npm', from: `git+file://${root}` },
  jest: { node: 24, manager: 'yarn' },
  vitest: { node: 26, manager: 'pnpm' },
}

const QUIET = ['--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline']
const INSTALL = { npm: QUIET, yarn: ['--silent'], pnpm: ['--reporter=append-only'] }
const folder = mkdtempSync(join(tmpdir(), 'tenantry-examples-'))
const own = join(root, 'node_modules', '.bin')
const path = (process.env['PATH'] ?? '').split(delimiter).filter((one) => resolve(one) !== own)

function run(
  cwd: string,
  command: string,
  words: readonly string[],
  first: readonly string[] = [],
  more: NodeJS.ProcessEnv = {},
): void {
  const env = { ...process.env, ...more, PATH: [...first, ...path].join(delimiter) }
  const { status } = spawnSync(command, words, { cwd, env, stdio: 'inherit' })
  if (status !== 0) throw new Error(`${command} ${words.join(' ')} did not succeed`)
}

const isChosen = (name: string): boolean => some.length === 0 || some.includes(name)

/** Installs a major version of Node and other tools into the cache, once. Returns the folder of their programs. */
function installTools(node: number, ...others: readonly string[]): string {
  const tools = join(cacheDir(), 'tools', ['node', node, ...others].join('-'))
  const runtime = `node-${process.platform}-${process.arch}@${node}`
  if (!existsSync(tools)) {
    mkdirSync(dirname(tools), { recursive: true })
    const partial = mkdtempSync(`${tools}-`)
    try {
      run(root, 'npm', ['install', ...QUIET, '--prefix', partial, runtime, ...others])
      renameSync(partial, tools)
    } catch (error) {
      rmSync(partial, { recursive: true })
      // Another process may have been faster.
      if (!existsSync(tools)) throw error
    }
  }
  return join(tools, 'node_modules', '.bin')
}

/** A copy of `examples/released` with the packed file installed. */
function installReleased(): string {
  const project = join(folder, 'released')
  if (existsSync(project)) return project
  cpSync(join(root, 'examples', 'released'), project, { recursive: true })
  if (isArchive) {
    run(project, 'tar', ['-xzf', resolve(packed!), '--strip-components=1'])
    symlinkSync('lib/node_modules', join(project, 'node_modules'))
  } else run(project, 'npm', ['install', ...QUIET, resolve(packed!)])
  return project
}

function runInstalled(): void {
  const project = installReleased()
  for (const words of [['version'], ['demo', '--once']])
    run(project, 'npx', ['--no-install', 'tenantry', ...words], [own])
  if (existsSync(join(project, 'node_modules/.bin/node')))
    throw new Error("the package replaces the project's own Node")
}

/** The programs use `await using`, so they run on this Node or the archive's. The scripts run on the oldest supported one. */
function runReleased(): void {
  const project = installReleased()
  run(project, join(own, 'tsc'), ['--typeRoots', join(root, 'node_modules', '@types')], [own])
  for (const commit of readdirSync(project).filter((name) => /^[0-9a-f]{7}$/.test(name))) {
    process.stdout.write(`\nexamples/released/${commit}\n`)
    run(project, isArchive ? join(project, 'libexec/node') : process.execPath, [join(commit, 'program.ts')])
    run(
      project,
      'bash',
      [join(project, commit, 'script.sh')],
      [installTools(20), join(project, isArchive ? 'bin' : 'node_modules/.bin')],
    )
  }
}

/** Node 20 cannot run TypeScript, so the test is bundled; its import of the library becomes one of the installed package. */
function runTestOn(node: number, test: string): void {
  process.stdout.write(`\n${test} on Node ${node}\n`)
  const project = installReleased()
  const outfile = join(project, 'bundled.test.mjs')
  const contents = readFileSync(join(root, test), 'utf8').replace(
    "from '../../src/library/index.ts'",
    "from 'tenantry'",
  )
  const stdin = { contents, resolveDir: dirname(join(root, test)), loader: 'ts' } as const
  buildSync({
    stdin,
    outfile,
    bundle: true,
    external: ['tenantry'],
    platform: 'node',
    format: 'esm',
    target: `node${node}`,
  })
  const installed = join(project, 'node_modules', 'tenantry')
  run(project, join(installTools(node), 'node'), ['--test', '--test-reporter=spec', outfile], [installTools(node)], {
    TENANTRY_LIBRARY: join(installed, 'dist', 'library', 'index.js'),
    TENANTRY_PROGRAM: join(installed, 'bin', 'tenantry.js'),
  })
}

try {
  if (isChosen('installed')) runInstalled()
  if (isChosen('released')) runReleased()
  if (isChosen('older-node')) {
    runTestOn(20, 'test/cli/library.test.ts')
    // Node 20 starts the command as a child process; Node 22 replaces itself with it.
    for (const node of [20, 22]) runTestOn(node, 'test/cli/launcher.test.ts')
  }
  for (const [name, { node, manager, from = `file:${resolve(packed)}` }] of Object.entries(ALL)) {
    if (!isChosen(name)) continue
    process.stdout.write(`\nexamples/${name} on Node ${node}, by ${manager} from ${from}\n`)
    const project = join(folder, name)
    cpSync(join(root, 'examples', name), project, { recursive: true })
    const bin = [installTools(node, ...(manager === 'npm' ? [] : [manager]))]
    const manifest = join(project, 'package.json')
    const { devDependencies, ...rest } = JSON.parse(readFileSync(manifest, 'utf8')) as { devDependencies: object }
    writeFileSync(manifest, JSON.stringify({ ...rest, devDependencies: { ...devDependencies, tenantry: from } }))
    run(project, manager, ['install', ...INSTALL[manager]], bin)
    run(project, manager, ['test'], bin)
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
