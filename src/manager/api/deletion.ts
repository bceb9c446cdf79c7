/** `spec.deletionProtection` and `status.deletionBlocked`: deleted VirtualClusters whose data the manager keeps. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, ObjectMeta } from '../../machinery/object.ts'

/** The namespace of an installation and of its VirtualClusters, unless a user names another. */
export const DEFAULT_INSTALLATION_NAMESPACE = 'tenantry'

/** Lets a blocked deletion proceed. The value is the deletion timestamp, so that it cannot confirm a later deletion. */
export const CONFIRM_DELETION_ANNOTATION = 'tenantry.dev/confirm-deletion'

/** Keeps a claim, and thereby its volume, when its namespace is deleted. */
export const CLAIM_FINALIZER = 'tenantry.dev/data-protection'

export interface DeletionBlock {
  readonly reason: 'Protected' | 'CrdDeleted' | 'NamespaceDeleted'
  readonly message: string
}

export const DELETION_PROTECTION_SCHEMA = {
  type: 'boolean',
  description:
    'Keeps the virtual cluster from being deleted and from expiring. false overrides the default of a class.',
}

export const DELETION_BLOCK_SCHEMA = {
  type: 'object',
  description: 'Why the manager keeps the virtual cluster although the object was deleted.',
  required: ['reason', 'message'],
  properties: {
    reason: { type: 'string', description: 'Protected, CrdDeleted or NamespaceDeleted.' },
    message: { type: 'string', description: 'The cause, and how to keep or delete the virtual cluster.' },
  },
}

export const isDeletionConfirmed = ({ annotations, deletionTimestamp }: ObjectMeta): boolean =>
  deletionTimestamp !== undefined && annotations?.[CONFIRM_DELETION_ANNOTATION] === deletionTimestamp

/** @throws StatusError Conflict if the claim has changed */
export async function setClaimFinalizer(host: Client, { metadata }: KubeObject, isWanted: boolean): Promise<void> {
  const { name = '', namespace = '', resourceVersion, finalizers: before = [] } = metadata
  if (before.includes(CLAIM_FINALIZER) === isWanted) return
  const finalizers = isWanted ? [...before, CLAIM_FINALIZER] : before.filter((one) => one !== CLAIM_FINALIZER)
  const body = { metadata: { resourceVersion, finalizers } }
  await ignoreNotFound(host.patch(resources.persistentvolumeclaims, name, { type: 'merge', body }, { namespace }))
}
