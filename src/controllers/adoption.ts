/** Adoption and release: the objects that an owner's selector matches get its owner reference, the others lose it. */
import type { Client, Resource } from '../client/contract.ts'
import type { KubeObject, OwnerReference } from '../machinery/object.ts'
import { type LabelSelector, matchesLabels } from '../machinery/selector/labels.ts'
import { isReason } from '../machinery/status.ts'
import { controllerOf } from './meta.ts'

export interface Claimant {
  readonly client: Client
  /** The cached owner and its resource, for the live check before an adoption. */
  readonly owner: KubeObject
  readonly ownerResource: Resource
  readonly selector: LabelSelector
  /** The reference that an adopted object gets. */
  readonly reference: OwnerReference
  /** The resource to adopt. */
  readonly resource: Resource
  /** Finalizers to add on adoption and remove on release. @default none */
  readonly finalizers?: readonly string[]
}

/**
 * Returns the `candidates` (the owner's objects and the orphans of its namespace) that belong to the owner.
 * @throws StatusError when an adoption or a release fails, unless the object no longer exists
 */
export async function claimObjects<T extends KubeObject>(claimant: Claimant, candidates: readonly T[]): Promise<T[]> {
  const { owner, selector } = claimant
  const claimed: T[] = []
  let mayAdopt: Promise<boolean> | undefined
  for (const object of candidates) {
    const controller = controllerOf(object)
    const matches = matchesLabels(selector, object.metadata.labels)
    if (controller !== undefined) {
      if (controller.uid !== owner.metadata.uid) continue
      if (matches) claimed.push(object)
      else if (owner.metadata.deletionTimestamp === undefined) await release(claimant, object)
      continue
    }
    if (!matches || owner.metadata.deletionTimestamp !== undefined) continue
    if (object.metadata.deletionTimestamp !== undefined) continue
    mayAdopt ??= stillThere(claimant)
    if (!(await mayAdopt)) continue
    if (await adopt(claimant, object)) claimed.push(object)
  }
  return claimed
}

/** The cache may lag, so check that the owner is not being deleted and has not been replaced. */
async function stillThere({ client, owner, ownerResource }: Claimant): Promise<boolean> {
  const fresh = await client.get(ownerResource, owner.metadata.name!, { namespace: owner.metadata.namespace! })
  return fresh.metadata.uid === owner.metadata.uid && fresh.metadata.deletionTimestamp === undefined
}

async function adopt(claimant: Claimant, object: KubeObject): Promise<boolean> {
  const { client, resource, reference, finalizers } = claimant
  const added = finalizers === undefined ? {} : { finalizers }
  const body = { metadata: { uid: object.metadata.uid, ownerReferences: [reference], ...added } }
  return patched(client, resource, object, body)
}

async function release({ client, resource, owner, finalizers }: Claimant, object: KubeObject): Promise<void> {
  const ownerReferences = [{ $patch: 'delete', uid: owner.metadata.uid }]
  const removed = finalizers === undefined ? {} : { '$deleteFromPrimitiveList/finalizers': finalizers }
  await patched(client, resource, object, { metadata: { uid: object.metadata.uid, ownerReferences, ...removed } })
}

/** Returns whether the patch succeeded: `false` if the object was deleted or replaced (a uid cannot be patched). */
async function patched(client: Client, resource: Resource, object: KubeObject, body: object): Promise<boolean> {
  try {
    const { name, namespace } = object.metadata
    await client.patch(resource, name!, { type: 'strategic', body }, { namespace: namespace! })
    return true
  } catch (error) {
    if (isReason(error, 'NotFound') || isReason(error, 'Invalid') || isReason(error, 'Conflict')) return false
    throw error
  }
}
