/**
 * The process that outlives a test and cleans up its machine: `node keeper.ts NAME DIR`. It creates the machine's
 * cgroups and namespaces, prints the pid of the machine's first process, and waits until standard input closes, which
 * happens when the test disposes of the machine or is killed. It then kills the machine's processes and removes the
 * cgroups and DIR.
 */
import { spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { makeCgroups, removeCgroups } from './cgroups.ts'
import { childOf, programOf } from './proc.ts'

const [name, dir] = process.argv.slice(2) as [string, string]
// Ignore the terminal's SIGINT, which is meant for the test. Standard input closes afterwards.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {})

makeCgroups(name)
// The kernel ends the machine if even this process is killed. The first process has nothing to do: orphans of a parent
// that ignores SIGCHLD are reaped by the kernel.
const outer = spawn(
  'setpriv',
  [
    '--pdeathsig',
    'KILL',
    'unshare',
    '--kill-child',
    '--pid',
    '--mount-proc',
    '--propagation',
    'private',
    '--mount',
    '--uts',
    '--ipc',
    '--net',
    'env',
    '--ignore-signal=CHLD',
    'sleep',
    'infinity',
  ],
  { stdio: ['ignore', 'ignore', 'inherit'] },
)
const ended = new Promise<void>((resolve) => {
  outer.once('error', () => resolve())
  outer.once('exit', () => resolve())
})

// The mounts are complete once the first process has executed its final program.
let first: number | undefined
while ((first === undefined || programOf(first) !== 'sleep') && outer.exitCode === null && outer.pid !== undefined) {
  await new Promise((resolve) => setTimeout(resolve, 5))
  first = childOf(outer.pid)
}
if (first !== undefined) process.stdout.write(`${first}\n`)

await Promise.race([ended, new Promise((resolve) => process.stdin.resume().once('close', resolve))])
// When the namespace's first process exits, all others are killed, and `unshare` exits last.
if (first !== undefined && outer.exitCode === null) process.kill(first, 'SIGKILL')
await ended
await removeCgroups(name)
rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 50 })
process.exit()
