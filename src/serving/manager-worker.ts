/** Runs a manager as a worker: for the clusters that its supervisor assigns, and for as long as the supervisor lives. */
import { Socket } from 'node:net'
import { systemClock } from '../client/clock.ts'
import type { Connection } from '../client/connection.ts'
import type { Client } from '../client/contract.ts'
import { Runtime } from '../cluster/runtime/runtime.ts'
import type { Log } from '../controllers/contract.ts'
import { messageOf } from '../controllers/errors.ts'
import { Coalesced } from '../machinery/coalesced.ts'
import { equalJson } from '../machinery/equality.ts'
import { Link } from '../manager/engines/remote/link.ts'
import {
  WORKER_LINK_FD,
  type PassedConnection,
  type ProcessCalls,
  type SupervisorCalls,
  type WorkerCalls,
  type WorkerStart,
} from '../manager/link/protocol.ts'
import { WorkerCoordinator } from '../manager/link/worker-coordinator.ts'
import { computeGrantBytes } from '../manager/memory/shares.ts'
import { receiveSocket } from '../manager/ports/sockets.ts'
import { createManager } from '../manager/setup.ts'
import { exitCodes } from '../operations/errors.ts'
import { durableStore } from '../store/durable.ts'
import { connectBackend } from '../store/remote.ts'
import { TickLimit } from '../store/tick-limit.ts'
import { setTickLimit } from '../store/time-budget.ts'
import { waitForHost } from './checks.ts'
import { optimizeEarly } from './early-optimization.ts'
import { restrictClient, type WorkerSettings } from './manager-processes.ts'
import { joinInSlices } from './metrics.ts'
import { printProgress } from './programs.ts'

export interface WorkerOptions {
  readonly log: Log
  createClient(connection: Connection): Client
}

/** Ends the process when the worker has stopped, or its supervisor is gone. */
export function serveSupervisor(options: WorkerOptions): void {
  setTickLimit(new TickLimit(systemClock))
  const link = new Link<SupervisorCalls>(new Socket({ fd: WORKER_LINK_FD }), systemClock, 'binary')
  void link.closed.then(() => process.exit())
  link.serve<Pick<ProcessCalls, 'start'>>({
    start(start) {
      process.title = `tenantry worker ${start.name}`
      runWorker(link, start, options).catch((error: unknown) => {
        process.exitCode = exitCodes.failed
        link.notify('reportFailure', messageOf(error))
        link.end()
      })
    },
  })
}

/** Everything up to the first `await` runs before the next message, so that the handlers miss none. */
async function runWorker(
  link: Link<SupervisorCalls>,
  start: WorkerStart,
  { log, createClient }: WorkerOptions,
): Promise<void> {
  const { setup, connection, label, namespaces } = start.settings as WorkerSettings
  const client = createClient(connection)
  // The supervisor kills a worker that has lost a keyspace.
  const runtime = new Runtime({ log, store: durableStore(connectBackend(link, () => undefined)) })
  const report = new Coalesced(async () =>
    link.notify('reportMemory', { ...budget.ownTotals, grantBytes: computeGrantBytes(budget.thresholdBytes) }),
  )
  const coordinator = new WorkerCoordinator({
    link,
    start,
    address: setup.address ?? '127.0.0.1',
    clock: systemClock,
    log,
    isSupervised: () => process.ppid === start.supervisorPid,
    onHeartbeat: () => void report.run(),
  })
  const manager = createManager({
    ...setup,
    ...(setup.programs && { programs: { ...setup.programs, onProgress: printProgress } }),
    host: restrictClient(client, namespaces),
    connection,
    runtime,
    log,
    store: { supervisor: coordinator },
  })
  const { budget } = manager
  let { others } = start.surroundings
  budget.setOthers(others)
  budget.onSharesChange(() => void report.run())
  link.once('disconnect', () => manager.discardEvidence())
  const stopped = Promise.withResolvers<boolean>()
  link.serve<Omit<WorkerCalls, 'start'>>({
    ...coordinator.calls,
    setSurroundings(surroundings) {
      coordinator.setSurroundings(surroundings)
      if (!equalJson(others, surroundings.others)) budget.setOthers((others = surroundings.others))
    },
    async renderMetrics() {
      const pieces: string[] = []
      for await (const piece of joinInSlices(runtime.registry.renderInPieces())) pieces.push(piece)
      return pieces
    },
    stop: stopped.resolve,
  })
  process.on('message', (message: PassedConnection, handle: unknown) => {
    if (handle !== undefined) coordinator.accept(receiveSocket(handle), message)
  })
  await coordinator.startHeartbeats()
  await waitForHost({ client, label }, log, new AbortController().signal)
  // Clients wait while a replica starts the clusters that are handed to it, and cold code is ten times slower.
  if (start.replica !== undefined && start.kind === 'shared') await (await import('./warm-up.ts')).warmUp()
  await manager.start()
  optimizeEarly()
  await manager.stop(await stopped.promise)
  await runtime.close()
  link.end()
}
