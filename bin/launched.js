// Preloaded into the Node 26 process that runs the command when the launcher's Node cannot replace itself (no
// process.execve). It makes the two processes behave as one.
import { enableCompileCache } from 'node:module'
import { isMainThread } from 'node:worker_threads'
import { compileCacheDir, FORWARDED_SIGNALS } from './bootstrap.js'

const LAUNCHER_POLL_MS = 200
/** How long the command may take to stop in order after its launcher was killed. */
const SHUTDOWN_GRACE_MS = 10_000
const DUPLICATE_WINDOW_MS = 1000

enableCompileCache(compileCacheDir())

// Threads and background commands inherit execArgv, and must not follow the launcher. A process that restarts itself with
// execve keeps its id, and must. The id in the URL tells them apart.
const url = new URL(import.meta.url)
if (isMainThread && (url.searchParams.get('pid') ?? String(process.pid)) === String(process.pid)) {
  url.searchParams.set('pid', String(process.pid))
  process.execArgv = process.execArgv.map((arg) =>
    arg === `--import=${import.meta.url}` ? `--import=${url.href}` : arg,
  )
  stopWithLauncher(Number(url.searchParams.get('launcher')))
  dropDuplicateSignals()
}

/** SIGKILL cannot be forwarded. A pipe would report it sooner, but does not survive execve. */
function stopWithLauncher(launcher) {
  const poll = setInterval(() => {
    if (process.ppid === launcher) return
    clearInterval(poll)
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), SHUTDOWN_GRACE_MS).unref()
    process.kill(process.pid, 'SIGTERM')
  }, LAUNCHER_POLL_MS).unref()
}

/**
 * A signal to the process group, such as Ctrl-C, arrives twice: directly and through the launcher. Commands treat a second
 * signal as a demand to exit without cleaning up.
 */
function dropDuplicateSignals() {
  const emit = process.emit.bind(process)
  const deliveredAt = new Map()
  process.emit = (event, ...args) => {
    if (FORWARDED_SIGNALS.includes(event)) {
      const isDuplicate = performance.now() - (deliveredAt.get(event) ?? -Infinity) < DUPLICATE_WINDOW_MS
      deliveredAt.set(event, isDuplicate ? -Infinity : performance.now())
      if (isDuplicate) return true
    }
    return emit(event, ...args)
  }
}
