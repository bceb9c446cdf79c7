/** Who may write which part of the status of a VirtualCluster, and the only function that sends such a write. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { ObjectMeta } from '../../machinery/object.ts'
import type { Condition, VirtualCluster, VirtualClusterStatus } from './virtual-cluster.ts'

/** `pass` is a reconciliation. The others run beside it. */
export type StatusOwner = 'pass' | 'usage' | 'backups' | 'transfers' | 'expiry' | 'deletion' | 'watchdog'

/** Every other field belongs to the pass alone. */
const FIELD_OWNERS: Readonly<Partial<Record<keyof VirtualClusterStatus, readonly StatusOwner[]>>> = {
  used: ['usage'],
  outdatedPods: ['usage'],
  heldBackObjects: ['usage'],
  unsyncedObjects: ['usage'],
  waitMilliseconds: ['usage'],
  backup: ['backups'],
  expiry: ['expiry'],
  deletionBlocked: ['deletion'],
  // A backup only raises the revision.
  state: ['pass', 'backups'],
  // See CONDITION_OWNERS.
  conditions: ['pass', 'backups'],
  // An upload sets them only before the cluster's first start.
  phase: ['pass', 'transfers'],
  dataVersion: ['pass', 'transfers'],
  // The watchdog adds findings, and the pass removes those that have expired.
  quarantine: ['pass', 'watchdog'],
}

/** Every other condition belongs to the pass. */
const CONDITION_OWNERS: Readonly<Partial<Record<Condition['type'], StatusOwner>>> = { BackedUp: 'backups' }

/** @throws Error, which shows a bug in the caller */
export function requireOwnCondition(owner: StatusOwner, type: Condition['type']): void {
  if ((CONDITION_OWNERS[type] ?? 'pass') !== owner) throw new Error(`${owner} does not own the condition ${type}`)
}

/** A JSON merge patch, in which null removes a field. */
export type StatusPatch = { readonly [Field in keyof VirtualClusterStatus]?: unknown }

interface PatchOptions {
  /** Makes the write fail with a Conflict if the object has changed. */
  readonly resourceVersion?: string | undefined
  readonly signal?: AbortSignal
}

/** @throws Conflict if the VirtualCluster was recreated; Error if the patch has a field of another owner */
export async function patchStatus(
  host: Pick<Client, 'patch'>,
  owner: StatusOwner,
  { namespace = '', name = '', uid }: Pick<ObjectMeta, 'namespace' | 'name' | 'uid'>,
  status: StatusPatch,
  { resourceVersion, signal }: PatchOptions = {},
): Promise<VirtualCluster> {
  for (const field of Object.keys(status) as (keyof StatusPatch)[])
    if (!(FIELD_OWNERS[field] ?? ['pass']).includes(owner)) throw new Error(`${owner} does not own status.${field}`)
  const body = { metadata: { uid, ...(resourceVersion !== undefined && { resourceVersion }) }, status }
  const query = { namespace, subresource: 'status', ...(signal && { signal }) }
  return await host.patch<VirtualCluster>(resources.virtualclusters, name, { type: 'merge', body }, query)
}
