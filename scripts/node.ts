/**
 * Runs a real single-node Kubernetes cluster for manual use. The tests start the same cluster (test/support/node).
 *
 *   node scripts/node.ts up                     starts the cluster in the background and prints how to use it
 *   node scripts/node.ts run PROGRAM [ARG …]    runs a program on the node, which can reach pod and Service IPs
 *   node scripts/node.ts load FILE.tar …        imports images from OCI or Docker archives
 *   node scripts/node.ts status
 *   node scripts/node.ts down
 *
 * To run several clusters, pass `--name NAME` before the other arguments. The script requires root and the programs
 * that scripts/kubernetes.ts builds.
 */
import { spawn, spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDir } from '../test/support/kubernetes.ts'
import { startNode } from '../test/support/node/node.ts'
import { findMissingRequirement } from '../test/support/node/requirements.ts'

interface State {
  /** The PID of the process that runs the node. */
  readonly pid: number
  readonly words: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** The command that imports images into the node, without the archive's name. */
  readonly load: readonly string[]
  readonly logs: string
}

const words = process.argv.slice(2)
const name = words[0] === '--name' ? words.splice(0, 2)[1]! : 'default'
const dir = join(cacheDir(), 'nodes', name)
const kubeconfig = join(dir, 'kubeconfig')
const print = (text: string) => process.stdout.write(`${text}\n`)
const commands: Record<string, (args: string[]) => number | Promise<number>> = { up, run, load, status, down, hold }
process.exitCode = await main()

async function main(): Promise<number> {
  const [command = '', ...args] = words
  if (Object.hasOwn(commands, command)) return commands[command]!(args)
  print('usage: node scripts/node.ts [--name NAME] up | run PROGRAM [ARG …] | load FILE.tar … | status | down')
  return 2
}

/** The state of the running node called `name`, if any. */
function current(): State | undefined {
  const file = join(dir, 'state.json')
  if (!existsSync(file)) return undefined
  const state = JSON.parse(readFileSync(file, 'utf8')) as State
  // The PID may have been reused by another process.
  const command = `/proc/${state.pid}/cmdline`
  return existsSync(command) && readFileSync(command, 'utf8').includes('scripts/node.ts') ? state : undefined
}

async function up(): Promise<number> {
  if (current() !== undefined) return status()
  const reason = findMissingRequirement()
  if (reason !== undefined) {
    print(`node: ${reason}`)
    return 1
  }
  mkdirSync(dir, { recursive: true })
  const log = openSync(join(dir, 'log'), 'w')
  const holder = spawn(process.execPath, [import.meta.filename, '--name', name, 'hold'], {
    stdio: ['ignore', log, log, 'ipc'],
    detached: true,
  })
  closeSync(log)
  const ready = await new Promise<boolean>((resolve) => {
    holder.once('message', () => resolve(true))
    holder.once('exit', () => resolve(false))
  })
  if (!ready) {
    print(readFileSync(join(dir, 'log'), 'utf8'))
    return 1
  }
  holder.disconnect()
  holder.unref()
  return status()
}

/** The background process, which runs the node until it is stopped. */
async function hold(): Promise<number> {
  const signalled = new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, resolve)
  })
  await using node = await startNode()
  const state: State = { pid: process.pid, ...node.entry, load: node.importer, logs: node.logs }
  writeFileSync(kubeconfig, node.kubeconfig, { mode: 0o600 })
  writeFileSync(join(dir, 'state.json'), JSON.stringify(state))
  process.send!('ready')
  await signalled
  rmSync(dir, { recursive: true, force: true })
  return 0
}

function status(): number {
  const state = current()
  if (state === undefined) {
    print(`node: ${name} is not running`)
    return 1
  }
  print(`export KUBECONFIG=${kubeconfig}     # kubectl is in ${state.env['PATH']!.split(':')[0]}`)
  print(`logs: ${state.logs}/*.log; pods and Services are reached from the node only: node scripts/node.ts run curl …`)
  return 0
}

function run(args: string[]): number {
  const state = current()
  if (state === undefined) return status()
  const [enter, ...rest] = state.words
  const ran = spawnSync(enter!, [...rest, ...args], { stdio: 'inherit', env: { ...process.env, ...state.env } })
  return ran.status ?? 1
}

/** Images are imported immediately, and pods use them unless their pull policy is Always. */
function load(files: string[]): number {
  const state = current()
  if (state === undefined) return status()
  const [enter, ...rest] = state.words
  for (const file of files) {
    // Some directories differ inside the node's mount namespace.
    const archive = openSync(file, 'r')
    const ran = spawnSync(enter!, [...rest, ...state.load, '-'], { stdio: [archive, 'inherit', 'inherit'] })
    closeSync(archive)
    if (ran.status !== 0) return ran.status ?? 1
  }
  return 0
}

async function down(): Promise<number> {
  const state = current()
  if (state === undefined) return status()
  process.kill(state.pid, 'SIGTERM')
  while (existsSync(`/proc/${state.pid}`)) await new Promise((resolve) => setTimeout(resolve, 50))
  return 0
}
