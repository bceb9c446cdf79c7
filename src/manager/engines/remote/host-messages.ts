/** The messages on a link with which a dedicated control plane uses the host and sends its backups. */
import type { Address } from '../../../apiserver/dial/contract.ts'
import type { BackupMetadata } from '../../../cluster/backup/create.ts'
import type { RequestedService, AllocatedService } from '../../../apiserver/registry/services/host.ts'
import type { ObjectName, ResourceUsage } from '../../../apiserver/usage/contract.ts'
import type { Connection } from '../../../client/connection.ts'
import type { Status } from '../../../machinery/status.ts'

export type HostRequest =
  | { readonly service: { readonly namespace: string; readonly name: string; readonly port: number } }
  /** Requests the first IP address of a pod. */
  | { readonly pod: { readonly namespace: string; readonly name: string } }
  /** Requests the resource usage of pods or nodes. */
  | { readonly usage: 'pods' | 'nodes'; readonly names: readonly ObjectName[] }
  /** Asks whether an address in the host's network is unused. */
  | { readonly vacant: string }
  /** Requests the connection settings of the pod proxy. */
  | { readonly gate: true }
  /** Requests addresses for a Service that is about to be written. */
  | { readonly allocate: RequestedService }
  /** Completes an `allocate`, with the revision at which the Service was written, if it was. */
  | { readonly end: number; readonly revision?: number }
  | BackupChunk

/** A base64 chunk of a requested backup; without `piece`, the end. The response is sent when the next chunk may follow. */
export interface BackupChunk {
  readonly backup: number
  readonly piece?: string
  readonly failed?: string
}

/** The manager's request for a backup. */
export interface BackupRequest {
  readonly save: { readonly id: number; readonly about: BackupMetadata }
}

export interface ManagerResponse {
  readonly address?: Address
  readonly ip?: string
  readonly used?: readonly (ResourceUsage | null)[]
  /** Whether the address is unused. */
  readonly vacant?: boolean
  readonly gate?: Connection
  readonly given?: Omit<AllocatedService, 'end'>
  /** The message of a failure. */
  readonly error?: string
  /** The failure as an API Status, if it has one. */
  readonly status?: Status
}
