/** Puts an installation's objects on a cluster, and takes away what it no longer has. Nothing of others is touched. */
import type { Client } from '../client/contract.ts'
import { ifThere } from '../client/errors.ts'
import { equalMembers } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import { INSTALLATION } from '../manager/api/virtual-cluster.ts'
import { isEscalationPolicy, KINDS, kindOf, titleOf, type InstalledKind } from './kinds.ts'
import { OWN_LABELS } from './options.ts'

/** Who writes the fields that an installation decides. */
const FIELD_MANAGER = 'tenantry-install'

/** An object in the way that belongs to somebody else. */
export class Foreign extends Error {
  /** What to do, a sentence of its own. */
  readonly hint: string

  constructor(message: string, hint: string) {
    super(message)
    this.hint = hint
  }
}

export interface ApplyOptions {
  /** Ask the server, and change nothing. */
  readonly dryRun?: boolean
  /** Take over fields that others have changed. */
  readonly force?: boolean
  /** Called for each object, once it is as it should be. */
  onDone?(object: KubeObject, what: 'created' | 'changed' | 'unchanged'): void
}

/** What there is of these objects now. @throws Foreign */
export async function present(
  client: Client,
  objects: readonly KubeObject[],
  namespace: string,
): Promise<(KubeObject | undefined)[]> {
  const there = await Promise.all(objects.map((object) => find(client, object)))
  // Those who work in named namespaces share the definition.
  const shares = !objects.some(({ kind }) => kind === 'ClusterRole')
  for (const found of there) if (found !== undefined) refuseForeign(found, namespace, shares)
  return there
}

/** @param there what {@link present} found of them @throws StatusError for what the server refuses */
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

/** Controllers write what they have seen of an object at any moment: that is no change of the installation. */
function isSame(before: KubeObject, now: KubeObject): boolean {
  return (
    equalMembers(before, now, new Set(['metadata', 'status'])) &&
    equalMembers({ ...before.metadata }, { ...now.metadata }, new Set(['resourceVersion', 'managedFields']))
  )
}

export interface Leftover {
  readonly object: KubeObject
  /** What is lost with it: it stays. */
  readonly holds: string | undefined
}

/**
 * Objects of the installation in a namespace that are not among `wanted`, in the order in which they may go. Those that go
 * already, once somebody lets them, are not.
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

/** Deletes exactly these objects. Gone already is fine. */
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

/** What cannot be seen of a kind cannot be taken away either: who may look into a namespace only sees what is there. */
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
    // This cluster does not serve it.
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
        ? 'Leave it to that one with --set crd.install=false.'
        : `Upgrade that one with "tenantry install --namespace ${home}".`,
    )
  }
  if (isWrittenByManagers(object) || home !== undefined) return
  throw new Foreign(`${title} exists and is not Tenantry's`, 'Delete it, or give it another name.')
}

function placeOf({ metadata }: KubeObject): { namespace?: string } {
  return metadata.namespace === undefined ? {} : { namespace: metadata.namespace }
}
