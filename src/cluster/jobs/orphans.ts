/** Cleans up after a program that cannot notice the end of this process. */
import { spawn } from 'node:child_process'

/** The shell's input closes when this process ends, even by SIGKILL. */
const SCRIPT = 'read _; kill -KILL "$1"; command -p rm -rf -- "$2"'

/**
 * Kills a process and removes its file or folder if this process ends before the result is disposed. Needs `/bin/sh`.
 * @param pid negative for a process group
 */
export function endWithParent(pid: number, path: string): Disposable {
  const watcher = spawn('/bin/sh', ['-c', SCRIPT, 'sh', String(pid), path], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
    env: {},
  }).on('error', () => undefined)
  return { [Symbol.dispose]: () => void watcher.kill('SIGKILL') }
}
