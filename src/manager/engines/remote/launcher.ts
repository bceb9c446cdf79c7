/** The interface of a launcher, which provides the processes in which the remote engine runs control planes. */
import type { Socket } from 'node:net'
import type { KubernetesOptions } from '../../../cluster/contract.ts'
import type { ControlPlaneSpec, Engine } from '../engine.ts'
import type { Link } from './link.ts'
import type { PodCalls } from './protocol.ts'

/** A process that speaks the protocol. After the disposal, the link closes within a bounded time. */
export interface RemoteProcess extends AsyncDisposable {
  readonly link: Link<PodCalls>
  /** The address of the process's ports. */
  readonly host: string
  /** Resolves with the cause, for the log and the status, after the link has closed. */
  readonly ended: Promise<string>
  /** The process's own memory limit, if it has one. */
  readonly memoryLimitBytes?: number | undefined
  /** Where the process finds the programs for `ControlPlaneSpec.kubernetes`. */
  readonly programs: KubernetesOptions['programs'] | undefined
  /** See `ControlPlane.adopt`. */
  readonly adopt?: (socket: Socket) => void
  /** Resolves when the process has received each socket that was passed to `adopt`. */
  readonly waitForAdoptions?: () => Promise<void>
  /** Called when the control plane runs. */
  onStarted(): void
}

export interface Launcher extends Pick<Engine, 'open' | 'prepare' | 'place' | 'vacate' | 'close'> {
  /** Whether the processes share the manager's memory limit, files, loopback address and privileges. */
  readonly isLocal: boolean
  readonly maxConcurrentStarts: number
  connect(spec: ControlPlaneSpec): Promise<RemoteProcess>
}
