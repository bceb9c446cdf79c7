/** Runs kube-apiserver and kube-controller-manager as child processes. */
import { once } from 'node:events'
import { access, constants } from 'node:fs/promises'
import { createServer, type AddressInfo } from 'node:net'
import { resolve } from 'node:path'
import type { Runtime } from '../runtime/runtime.ts'
import type { Backend } from './backend.ts'
import { buildApiServerFlags, buildControllerManagerFlags, LOOPBACK, type FlagOptions } from './flags.ts'
import { Program } from './program.ts'

export interface ChildOptions extends Omit<FlagOptions, 'ports'> {
  readonly directory: string
  readonly runtime: Pick<Runtime, 'clock' | 'log'>
  onFailure(this: void, error: Error): void
}

/** @throws Error if a program is missing */
export async function checkPrograms(directory: string, version: string): Promise<void> {
  for (const name of ['kube-apiserver', 'kube-controller-manager'])
    await access(resolve(directory, name), constants.X_OK).catch((cause: NodeJS.ErrnoException) => {
      throw new Error(`cannot run ${resolve(directory, name)} (${cause.code}); put ${name} ${version} there`, { cause })
    })
}

/** @param hasServed whether kube-apiserver has been ready. Before that, a restart would only repeat its error. */
export function runApiServer(options: ChildOptions, backend: Backend, hasServed: () => boolean): Program {
  const { clock, log } = options.runtime
  return new Program({
    path: resolve(options.directory, 'kube-apiserver'),
    // Another process may take the port while kube-apiserver does not hold it.
    async buildFlags() {
      backend.port = await findFreePort()
      return buildApiServerFlags({ ...options, ports: { apiServer: backend.port } })
    },
    onExit(logTail) {
      backend.markStarting()
      return hasServed() || logTail.includes('address already in use')
    },
    onFailure: options.onFailure,
    clock,
    log,
  })
}

export function runControllerManager(options: ChildOptions): Program {
  const { clock, log } = options.runtime
  return new Program({
    path: resolve(options.directory, 'kube-controller-manager'),
    buildFlags: () => buildControllerManagerFlags(options),
    onFailure: options.onFailure,
    clock,
    log,
  })
}

async function findFreePort(): Promise<number> {
  await using server = createServer()
  await once(server.listen(0, LOOPBACK), 'listening')
  return (server.address() as AddressInfo).port
}
