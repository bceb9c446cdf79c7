/** The child process of a dedicated control plane. It serves one link, and receives clients' sockets over the IPC channel. */
import { flushCompileCache } from 'node:module'
import { Socket } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { systemClock } from '../client/clock.ts'
import type { Log } from '../controllers/contract.ts'
import { Link } from '../manager/engines/remote/link.ts'
import { CHILD_LINK_FD, type ManagerCalls, type PodCalls } from '../manager/engines/remote/protocol.ts'
import { ControlPlanePorts } from './control-plane-ports.ts'
import { ControlPlaneSession } from './control-plane-session.ts'
import { optimizeEarly } from './early-optimization.ts'

/** By then the syncer has sent its first requests. */
const STARTUP_MS = 500

export interface ChildOptions {
  readonly log: Log
  /** Whether the process has started before a cluster needs it. */
  readonly isSpare: boolean
  readonly terminated: Promise<void>
}

/** Resolves when the control plane has stopped, or when the link has closed without one. */
export async function serveParent({ log, isSpare, terminated }: ChildOptions): Promise<void> {
  const ports = new ControlPlanePorts()
  const listening = await ports.listen('127.0.0.1', { api: 0, clients: 0 })
  setOptimizing(false)
  if (isSpare) {
    await (await import('./warm-up.ts')).warmUp()
    process.title = 'tenantry spare'
  }
  process.on('message', (_message, socket) => socket instanceof Socket && ports.accept(socket))
  const link = new Link<ManagerCalls>(new Socket({ fd: CHILD_LINK_FD }), systemClock, 'pipe')
  link.serve<Pick<PodCalls, 'start'>>({
    async start(request) {
      process.title = `tenantry cluster ${request.spec.namespace}/${request.spec.name}`
      const session = (ports.session = new ControlPlaneSession(link, request, log))
      const { idleGc } = session.runtime
      let hasLoad = false
      idleGc.onLoad = () => setOptimizing((hasLoad = true))
      const response = await session.start(listening)
      setTimeout(() => {
        // Flush now, so that other processes can use the compile cache. Node itself writes it only on exit.
        setOptimizing(true)
        flushCompileCache()
        // Beside kube-apiserver the compilers' memory is negligible, and each request passes through this process twice.
        const forwards = request.spec.kubernetes !== undefined
        setOptimizing(hasLoad || forwards)
        if (forwards) optimizeEarly()
        idleGc.collect()
      }, STARTUP_MS).unref()
      return response
    },
  })
  await Promise.race([link.closed, terminated])
  await ports.session?.stop()
}

/**
 * Turns V8's optimizing compilers on or off; they and their output cost 10 MiB. V8 accepts cached code, including
 * Node's own, only under the flags that it was compiled with. A process therefore starts with them on, and turns them
 * on again while it writes its compile cache.
 */
function setOptimizing(yes: boolean): void {
  for (const flag of yes ? ['--opt', '--maglev'] : ['--no-opt', '--no-maglev']) setFlagsFromString(flag)
}
