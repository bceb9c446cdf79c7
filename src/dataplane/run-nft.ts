/**
 * Runs `nft` in network namespaces. Spawning blocks this process for a time that grows with its memory, so all requests
 * of one event-loop tick go to a single `xargs` process, which spawns the rest.
 */
import { spawn, type StdioOptions } from 'node:child_process'
import { text } from 'node:stream/consumers'

interface NftRequest {
  /** An open file descriptor of the network namespace. */
  readonly namespace: number
  readonly rules: string
  readonly done: PromiseWithResolvers<void>
}

/** The timeout of a child process. */
const TIMEOUT_MS = 10_000
/** The longest ruleset that is passed as an argument. Linux limits an argument to 128 KiB. */
const MAX_ARGUMENT_LENGTH = 32_768
/** The number of `nft` processes that `xargs` runs concurrently. */
const MAX_PROCESSES = 8
/** Standard input, output and error come before the namespace descriptors. */
const FIRST_NAMESPACE_FD = 3

let waiting: NftRequest[] = []

/** Applies a ruleset atomically. The descriptor must stay open until the promise settles. */
export function runNft(namespace: number, rules: string): Promise<void> {
  if (rules.length > MAX_ARGUMENT_LENGTH) return runSingle(namespace, rules)
  const done = Promise.withResolvers<void>()
  if (waiting.push({ namespace, rules, done }) === 1) setImmediate(() => void flush())
  return done.promise
}

async function flush(): Promise<void> {
  const all = waiting
  waiting = []
  const written =
    all.length > 1 &&
    (await runBatch(all).then(
      () => true,
      () => false,
    ))
  // After a failed batch, each request is retried alone. One that had succeeded either fails now or has the same
  // result.
  for (const { namespace, rules, done } of all)
    if (written) done.resolve()
    else runSingle(namespace, rules).then(done.resolve, done.reject)
}

function runBatch(all: readonly NftRequest[]): Promise<void> {
  const lines = all.flatMap(({ rules }, index) => [`--net=/proc/self/fd/${FIRST_NAMESPACE_FD + index}`, 'nft', rules])
  const words = ['--null', `--max-procs=${MAX_PROCESSES}`, '--max-args=3', 'nsenter']
  return run(
    'xargs',
    words,
    `${lines.join('\0')}\0`,
    all.map(({ namespace }) => namespace),
  )
}

function runSingle(namespace: number, rules: string): Promise<void> {
  return run('nsenter', [`--net=/proc/self/fd/${FIRST_NAMESPACE_FD}`, 'nft', '-f', '-'], rules, [namespace])
}

async function run(program: string, args: readonly string[], input: string, open: readonly number[]): Promise<void> {
  const stdio: StdioOptions = ['pipe', 'ignore', 'pipe', ...open]
  const child = spawn(program, args, { stdio, timeout: TIMEOUT_MS })
  const ended = new Promise<number | string | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => resolve(code ?? signal))
  })
  // A write error means that the child exited. Its exit code and standard error report why.
  child.stdin!.on('error', () => undefined).end(input)
  const [code, errorOutput] = await Promise.all([ended, text(child.stderr!)])
  if (code !== 0) throw new Error(`nft exited with ${code}: ${errorOutput.trim().slice(0, 500)}`)
}
