/** Applies the objects of an installation and removes obsolete ones. Objects of other owners are never changed. */
import type { Client } from '../client/contract.ts'
import { ifThere } from '../client/errors.ts'
import { equalMembers } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import { INSTALLATION } from '../manager/api/virtual-cluster.ts'
import { isEscalationPolicy, KINDS, kindOf, titleOf, type InstalledKind } from './kinds.ts'
import { OWN_LABELS } from './options.ts'

/** The field manager for server-side apply. */
const FIELD_MANAGER = 'tenantry-install'

/** An object of the same name exists and belongs to another owner. */
export class Foreign extends Error {
  /** A sentence that tells the user how to resolve the conflict. */
  readonly hint: string

  constructor(message: string, hint: string) {
    super(message)
    this.hint = hint
  }
}

export interface ApplyOptions {
  /** Sends the requests as a server-side dry run. */
  readonly dryRun?: boolean
  /** Takes ownership of fields that other field managers have changed. */
  readonly force?: boolean
  /** Called after each object is applied. */
  onDone?(object: KubeObject, what: 'created' | 'changed' | 'unchanged'): void
}

/** Returns the existing version of each object. @throws ForeignObjectError */
export async function present(
  client: Client,
  objects: readonly KubeObject[],
  namespace: string,
): Promise<(KubeObject | undefined)[]> {
  const there = await Promise.all(objects.map((object) => find(client, object)))
  // Installations that are restricted to namespaces share the CRD.
  const shares = !objects.some(({ kind }) => kind === 'ClusterRole')
  for (const found of there) if (found !== undefined) refuseForeign(found, namespace, shares)
  return there
}

/** @param there the result of {@link findExisting} for these objects @throws StatusError if the server rejects one */
export async function applyAll(
  client: Client,
  objects: readonly KubeObject[],
  there: readonly (KubeObject | undefined)[],
  { dryRun = false, force = false, onDone }: ApplyOptions,
): Promise<KubeObject[]> {
  const out: KubeObject[] = []
  for (const [index, object] of objects.entries()) {
    const { resource } = kindOf(object)
    const before = there[index]
    const patch = { type: 'apply', body: object, force: force || isWrittenByManagers(object) } as const
    const query = { ...placeOf(object), dryRun, fieldManager: FIELD_MANAGER }
    const now = await client.patch(resource, object.metadata.name!, patch, query)
    onDone?.(now, before === undefined ? 'created' : isSame(before, now) ? 'unchanged' : 'changed')
    out.push(now)
  }
  return out
}

/** A manager that was started by hand writes these objects too, without marking them. An installation adopts them. */
function isWrittenByManagers(object: KubeObject): boolean {
  return object.kind === 'CustomResourceDefinition' || isEscalationPolicy(object)
}

/** Ignores the status and bookkeeping metadata, which controllers can write at any time. */
function isSame(before: KubeObject, now: KubeObject): boolean {
  return (
    equalMembers(before, now, new Set(['metadata', 'status'])) &&
    equalMembers({ ...before.metadata }, { ...now.metadata }, new Set(['resourceVersion', 'managedFields']))
  )
}

export interface Leftover {
  readonly object: KubeObject
  /** The data that deleting the object would destroy. An upgrade keeps such an object. */
  readonly holds: string | undefined
}

/**
 * Returns the objects of the installation in `namespace` that are not among `wanted`, in deletion order. Objects that
 * are already being deleted are left out.
 */
export async function leftovers(client: Client, namespace: string, wanted: readonly KubeObject[]): Promise<Leftover[]> {
  const keep = new Set(wanted.map(titleOf))
  const labelSelector = `${OWN_LABELS.managedBy}=tenantry,${OWN_LABELS.component}=manager`
  const lists = await Promise.all(
    KINDS.map(async (kind): Promise<Leftover[]> => {
      const { holds } = kind
      return (await listOf(client, kind, { labelSelector, namespace }))
        .filter(({ metadata }) => metadata.annotations?.[INSTALLATION] === namespace)
        .filter((object) => object.metadata.deletionTimestamp === undefined && !keep.has(titleOf(object)))
        .map((object) => ({ object, holds }))
    }),
  )
  return lists.flat()
}

/** Deletes the object with this uid. Succeeds if it no longer exists. */
export async function remove(client: Client, object: KubeObject): Promise<void> {
  const { metadata } = object
  try {
    await client.delete(kindOf(object).resource, metadata.name!, {
      ...placeOf(object),
      preconditions: { uid: metadata.uid! },
    })
  } catch (error) {
    if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
  }
}

async function find(client: Client, object: KubeObject): Promise<KubeObject | undefined> {
  return ifThere(client.get(kindOf(object).resource, object.metadata.name!, placeOf(object)))
}

/** Lists the objects of a kind. A user without cluster-wide permission gets only those of the namespace. */
async function listOf(
  client: Client,
  { resource, anywhere }: InstalledKind,
  query: { readonly labelSelector: string; readonly namespace: string },
): Promise<readonly KubeObject[]> {
  const { namespace: _, ...everywhere } = query
  const wide = !resource.namespaced || anywhere === true
  try {
    return (await client.list(resource, wide ? everywhere : query)).items
  } catch (error) {
    if (wide && isReason(error, 'Forbidden')) return resource.namespaced ? listOf(client, { resource }, query) : []
    // The cluster does not serve this kind.
    if (isReason(error, 'NotFound')) return []
    throw error
  }
}

function refuseForeign(object: KubeObject, namespace: string, shares: boolean): void {
  const { labels = {}, annotations = {} } = object.metadata
  const title = titleOf(object)
  const by = labels[OWN_LABELS.managedBy]
  if (by === 'Helm') {
    const release = annotations['meta.helm.sh/release-name'] ?? ''
    throw new Foreign(`${title} belongs to the Helm release ${release}`, `Upgrade it with "helm upgrade ${release}".`)
  }
  if (by === 'clusterctl')
    throw new Foreign(
      `${title} was installed by clusterctl`,
      'Upgrade it with "clusterctl upgrade apply", after "tenantry install --clusterctl DIR".',
    )
  const home = annotations[INSTALLATION]
  if (home !== undefined && home !== namespace) {
    throw new Foreign(
      `${title} belongs to the installation in namespace ${home}`,
      shares && isWrittenByManagers(object)
        ? 'To share it with that installation, use --set crd.install=false.'
        : `Upgrade that installation with "tenantry install --namespace ${home}".`,
    )
  }
  if (isWrittenByManagers(object) || home !== undefined) return
  throw new Foreign(`${title} exists and is not managed by Tenantry`, 'Delete or rename it.')
}

function placeOf({ metadata }: KubeObject): { namespace?: string } {
  return metadata.namespace === undefined ? {} : { namespace: metadata.namespace }
}
