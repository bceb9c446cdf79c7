/** The store of a dedicated control plane. */
import type { Store } from '../store/contract.ts'
import { durableStore } from '../store/durable.ts'
import { connectBackend, type MessagePort } from '../store/remote.ts'
import { exitCodes } from '../operations/errors.ts'

/** Commits over the IPC channel. */
export function openManagerStore(notify: (line: string) => void): Store {
  const backend = connectBackend(process as MessagePort, ({ message }) => {
    // The data in memory is out of date. The manager starts a new process, which loads it again.
    notify(`tenantry: ${message}`)
    process.exit(exitCodes.failed)
  })
  return durableStore(backend)
}
