/** Applies the objects of an installation and removes obsolete ones. Objects of other owners are never changed. */
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { getNamespaceQuery } from '../client/path.ts'
import { equalMembers } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import { explainNewerCrd } from '../manager/api/crd-revision.ts'
import { INSTALLATION_ANNOTATION } from '../manager/api/virtual-cluster.ts'
import { removeVariables } from '../manager/escalation/host-variables.ts'
import { isEscalationPolicy, INSTALLED_KINDS, getInstalledKind, formatObjectRef, type InstalledKind } from './kinds.ts'
import { FIELD_MANAGER } from './managed-fields.ts'
import { OWN_LABELS } from './options.ts'
import { isOptionsSecret } from './stored-options.ts'

/** An object of the same name exists and belongs to another owner, or to a later release. */
export class ForeignObjectError extends Error {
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
export async function findExisting(
  client: Client,
  objects: readonly KubeObject[],
  namespace: string,
): Promise<(KubeObject | undefined)[]> {
  const there = await Promise.all(objects.map((object) => findObject(client, object)))
  // Installations that are restricted to namespaces share the CRD.
  const shares = !objects.some(({ kind }) => kind === 'ClusterRole')
  for (const found of there) if (found !== undefined) rejectForeign(found, namespace, shares)
  for (const [index, found] of there.entries()) {
    const newer = found?.kind === 'CustomResourceDefinition' ? explainNewerCrd(found, objects[index]!) : undefined
    if (newer !== undefined)
      throw new ForeignObjectError(
        newer,
        'An earlier CRD would erase fields of existing objects. Install the later release, or keep its CRDs with --set crd.install=false.',
      )
  }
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
    const { resource } = getInstalledKind(object)
    const before = there[index]
    const patch = {
      type: 'apply',
      body: object,
      force: force || isWrittenByManagers(object) || isOptionsSecret(object),
    } as const
    const query = { ...getNamespaceQuery(object), dryRun, fieldManager: FIELD_MANAGER }
    if (isEscalationPolicy(object)) await removeVariables(client, before, object, query)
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
export async function listLeftovers(
  client: Client,
  namespace: string,
  wanted: readonly KubeObject[],
): Promise<Leftover[]> {
  const keep = new Set(wanted.map(formatObjectRef))
  const labelSelector = `${OWN_LABELS.managedBy}=tenantry,${OWN_LABELS.component}=manager`
  const lists = await Promise.all(
    INSTALLED_KINDS.map(async (kind): Promise<Leftover[]> => {
      const { holds } = kind
      return (await listObjects(client, kind, { labelSelector, namespace }))
        .filter(({ metadata }) => metadata.annotations?.[INSTALLATION_ANNOTATION] === namespace)
        .filter((object) => object.metadata.deletionTimestamp === undefined && !keep.has(formatObjectRef(object)))
        .map((object) => ({ object, holds }))
    }),
  )
  return lists.flat()
}

/** Deletes the object with this uid. Succeeds if it no longer exists. */
export async function deleteObject(client: Client, object: KubeObject): Promise<void> {
  const { metadata } = object
  try {
    await client.delete(getInstalledKind(object).resource, metadata.name!, {
      ...getNamespaceQuery(object),
      preconditions: { uid: metadata.uid! },
    })
  } catch (error) {
    if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
  }
}

async function findObject(client: Client, object: KubeObject): Promise<KubeObject | undefined> {
  return ignoreNotFound(client.get(getInstalledKind(object).resource, object.metadata.name!, getNamespaceQuery(object)))
}

/** Lists the objects of a kind. A user without cluster-wide permission gets only those of the namespace. */
async function listObjects(
  client: Client,
  { resource, anywhere }: InstalledKind,
  query: { readonly labelSelector: string; readonly namespace: string },
): Promise<readonly KubeObject[]> {
  const { namespace: _, ...everywhere } = query
  const wide = !resource.namespaced || anywhere === true
  try {
    return (await client.list(resource, wide ? everywhere : query)).items
  } catch (error) {
    if (wide && isReason(error, 'Forbidden')) return resource.namespaced ? listObjects(client, { resource }, query) : []
    // The cluster does not serve this kind.
    if (isReason(error, 'NotFound')) return []
    throw error
  }
}

function rejectForeign(object: KubeObject, namespace: string, shares: boolean): void {
  const { labels = {}, annotations = {} } = object.metadata
  const title = formatObjectRef(object)
  const by = labels[OWN_LABELS.managedBy]
  if (by === 'Helm') {
    const release = annotations['meta.helm.sh/release-name'] ?? ''
    throw new ForeignObjectError(
      `${title} belongs to the Helm release ${release}`,
      `Upgrade it with "helm upgrade ${release} CHART --reset-then-reuse-values", which keeps its values. If the release was uninstalled, run "helm install ${release} CHART" with its earlier values.`,
    )
  }
  if (by === 'clusterctl')
    throw new ForeignObjectError(
      `${title} was installed by clusterctl`,
      'Upgrade it with "clusterctl upgrade apply", after "tenantry install --clusterctl DIR" with all options of the installation.',
    )
  const home = annotations[INSTALLATION_ANNOTATION]
  if (home !== undefined && home !== namespace) {
    throw new ForeignObjectError(
      `${title} belongs to the installation in namespace ${home}`,
      shares && isWrittenByManagers(object)
        ? 'To share it with that installation, use --set crd.install=false.'
        : `Upgrade that installation with "tenantry install --namespace ${home}".`,
    )
  }
  if (isWrittenByManagers(object) || home !== undefined) return
  throw new ForeignObjectError(`${title} exists and is not managed by Tenantry`, 'Delete or rename it.')
}
