/** Finds or creates the VirtualCluster that receives a backup. */
import { resources } from '../../client/resources.ts'
import type { BackupHeader } from '../../cluster/backup/format.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { isReason } from '../../machinery/status.ts'
import { markOwnFields, selectOwnSpec } from '../../manager/api/effective-spec.ts'
import { selectFields } from '../../manager/api/fields.ts'
import { TRANSFER_ANNOTATION, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { diffObjects } from '../../syncer/explain/differences.ts'
import { CliError, exitCodes, isUnserved } from '../errors.ts'
import { recreateOnHost } from '../new-cluster.ts'
import { undoCreation } from '../undo-creation.ts'
import { getVirtualCluster, waitFor, type Host } from '../virtual-clusters.ts'
import { cancelTransfer, hasData, isRestoreRequested, type Ticket } from './client.ts'
import { readIncident } from '../../manager/api/lifecycle.ts'
import { hasAdoptedState } from '../orphans.ts'
import { sha256Hex } from '../../manager/backup/server.ts'

/** The hash of the spec with which a restore has created the VirtualCluster, before the host added its defaults. */
const SPEC_HASH_ANNOTATION = 'tenantry.dev/restored-spec'
const NEVER_REPLACES_HINT =
  'A copy never replaces a virtual cluster. Choose another name, or delete the existing one first.'

/** The manager has chosen the state by the time that it announces its endpoint. @throws CliError */
export async function requireNoData(host: Host, namespace: string, name: string): Promise<void> {
  const object = await getVirtualCluster(host, namespace, name)
  if (hasAdoptedState(object))
    throw new CliError(
      `virtual cluster "${name}" continues with the data of an earlier one of this name, whose VirtualCluster was lost`,
      exitCodes.failed,
      NEVER_REPLACES_HINT,
    )
  if (object.status?.endpoint !== undefined) throw createExistsError(object)
}

const createExistsError = ({ metadata: { name, namespace } }: VirtualCluster): CliError =>
  new CliError(
    `virtual cluster "${name!}" already exists in namespace "${namespace!}"`,
    exitCodes.failed,
    NEVER_REPLACES_HINT,
  )

/** Whether another restore has requested to fill the cluster, or the manager has accepted any backup for it. */
function isClaimed(object: VirtualCluster, own: Ticket): boolean {
  const isOwn = object.metadata.annotations?.[TRANSFER_ANNOTATION]?.endsWith(own.hash) === true
  return hasData(object) || (isRestoreRequested(object) && !isOwn)
}

/** Until the manager has recorded the wait for a backup, only the request keeps a new cluster from starting empty. */
const needsRequest = (object: VirtualCluster): boolean =>
  !hasData(object) && !hasAdoptedState(object) && readIncident(object.status) !== 'Restoring'

export interface Target {
  readonly object: VirtualCluster
  /** Whether this command created the object. */
  readonly created: boolean
  /** Reverts the preparation after a failed restore. Returns whether it has deleted the object. */
  undo(): Promise<boolean>
}

interface RestoreRequest {
  readonly changeSpec: ((saved: object) => object) | undefined
  readonly name: string
  readonly namespace: string
  readonly copy: boolean
  readonly head: BackupHeader
  readonly own: Ticket
  readonly timeoutSeconds: number
}

/** Returns the VirtualCluster to restore into. A missing one is created, annotated to wait for its data. */
export async function prepareTarget(host: Host, request: RestoreRequest): Promise<Target> {
  const { name, namespace, copy, own } = request
  const where = { namespace }
  const find = () => host.client.get<VirtualCluster>(resources.virtualclusters, name, where)
  const existing = await find().catch((error: unknown) => {
    if (!isReason(error, 'NotFound') || isUnserved(error)) throw error
  })
  // A failed attempt deletes its empty cluster, which takes a while if the manager has crashed.
  const isUndone = existing?.metadata.deletionTimestamp !== undefined && existing.status?.endpoint === undefined
  if (isUndone)
    await waitFor(host, {
      namespace,
      name,
      seconds: request.timeoutSeconds,
      subject: `the deletion of the earlier virtual cluster "${name}"`,
      done: (now) => now?.metadata.uid !== existing.metadata.uid || undefined,
    })
  const cancel = async (object: VirtualCluster, isWaiting: boolean): Promise<false> => {
    if (!isWaiting || !needsRequest(await find())) await cancelTransfer(host, object, own)
    return false
  }
  const wanted = buildVirtualCluster(request)
  if (existing === undefined || isUndone) {
    await recreateOnHost(host, wanted, request.timeoutSeconds).catch((error: unknown) => {
      throw copy && isReason(error, 'AlreadyExists') ? createExistsError(wanted) : error
    })
    const object = await find()
    return {
      object,
      created: true,
      undo: async () => (await undoCreation(host, object, (now) => isClaimed(now, own))) || cancel(object, true),
    }
  }
  // A copy may reuse only an object that an earlier attempt left waiting for its data.
  const isWaiting =
    existing.status?.endpoint === undefined &&
    (isRestoreRequested(existing) || readIncident(existing.status) === 'Restoring')
  if (copy && !isWaiting) throw createExistsError(existing)
  const specHash = existing.metadata.annotations?.[SPEC_HASH_ANNOTATION]
  // The hash of earlier releases depends on the order of keys.
  const ownHashes = [digestJson(wanted.spec), sha256Hex(JSON.stringify(wanted.spec))]
  const changed = listChangedFields(existing, wanted)
  // A finished restore may be repeated too, unless the spec was edited since.
  const isRetry = ownHashes.includes(specHash ?? '') && (isWaiting || changed.length === 0)
  // The other spec may have weaker isolation. Earlier releases recorded no hash.
  const hasOtherSpec = isWaiting && specHash !== undefined && !isRetry
  if (hasOtherSpec && (copy || request.changeSpec !== undefined))
    throw new CliError(
      `virtual cluster "${name}" already exists as an unfinished ${copy ? 'copy' : 'restore'} with another spec${changed.length > 0 ? ` (${changed.join(', ')})` : ''}`,
      exitCodes.failed,
      copy
        ? `Repeat that restore with its file and its --set flags, choose another name, or run "${host.again(`delete ${namespace}/${name}`)}" first.`
        : 'Repeat that restore with its file and its --set flags.',
    )
  if (request.changeSpec !== undefined && !isRetry)
    throw new CliError(
      `--set does not change virtual cluster "${name}", which already exists`,
      exitCodes.failed,
      `Change it with "${host.again(`create ${name} --upgrade`)} --set …", and restore without --set.`,
    )
  if (hasOtherSpec)
    host.notify(
      `warning: virtual cluster "${name}" keeps the spec of an unfinished restore, which differs from that of this backup; check it with "${host.again(`status ${namespace}/${name}`)}"`,
    )
  return { object: existing, created: false, undo: () => cancel(existing, isWaiting) }
}

const listChangedFields = (existing: VirtualCluster, wanted: VirtualCluster): string[] => [
  ...new Set(diffObjects(selectOwnSpec(existing), wanted.spec, 'spec').map(({ path }) => path)),
]

/** A copy drops the labels and annotations, so that tools of the original ignore it. */
function buildVirtualCluster({
  name,
  namespace,
  copy,
  head,
  own,
  changeSpec = (saved) => saved,
}: RestoreRequest): VirtualCluster {
  const { labels, annotations } = head.virtualCluster
  const source = { metadata: { annotations }, spec: head.virtualCluster.spec } as VirtualCluster
  // The backup replaces the source of a fork.
  const { from: _from, ...fields } = selectOwnSpec(source)
  const spec = changeSpec(copy ? selectFields(fields, 'restoreAsCopy', true) : fields) as VirtualCluster['spec']
  return markOwnFields({
    apiVersion: 'tenantry.dev/v1alpha1',
    kind: 'VirtualCluster',
    metadata: {
      name,
      namespace,
      ...(!copy && labels && { labels }),
      annotations: {
        ...(!copy && annotations),
        ...own.annotations,
        [SPEC_HASH_ANNOTATION]: digestJson(spec),
      },
    },
    spec,
  })
}
