/** Finds or creates the VirtualCluster that receives a backup. */
import { resources } from '../../client/resources.ts'
import type { BackupHeader } from '../../cluster/backup/format.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { markOwnFields, OWN_FIELDS_ANNOTATION, selectOwnSpec } from '../../manager/api/effective-spec.ts'
import { listFields, selectFields } from '../../manager/api/fields.ts'
import {
  RESTORED_SPEC_ANNOTATION,
  SAVED_STATE_ANNOTATION,
  TRANSFER_ANNOTATION,
  type VirtualCluster,
} from '../../manager/api/virtual-cluster.ts'
import { diffObjects, type Difference } from '../../syncer/explain/differences.ts'
import { CliError, exitCodes, isUnserved } from '../errors.ts'
import { postCluster, recreateOnHost } from '../new-cluster.ts'
import { undoCreation } from '../undo-creation.ts'
import { explainUnknownFields } from '../unknown-fields.ts'
import { getVirtualCluster, waitFor, type Host } from '../virtual-clusters.ts'
import { cancelTransfer, hasData, isRestoreRequested, type Ticket } from './client.ts'
import { checkHost, reportPrediction, type HostCheck } from './host-check.ts'
import { setUpHost } from './host-setup.ts'
import { listAcceptedFields } from '../../manager/backup/saved-settings.ts'
import { readIncident } from '../../manager/api/lifecycle.ts'
import { hasAdoptedState } from '../orphans.ts'
import { sha256Hex } from '../../manager/backup/server.ts'

/** The manager writes these into a new VirtualCluster that omits them. */
const CLASS_SUPPLIED_PATHS = new Set(['className', ...listFields('class', 'creation')].map((field) => `spec.${field}`))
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

interface Checks extends HostCheck {
  /** The settings that may be weaker than in the backup. */
  readonly acceptedFields: readonly string[]
}

export interface Target extends Checks {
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
  readonly allowWeakerIsolation?: boolean | undefined
  readonly newVolumes?: boolean | undefined
  readonly timeoutSeconds: number
}

/** @param existing @default the restore creates the VirtualCluster @throws CliError */
async function runHostChecks(host: Host, request: RestoreRequest, existing?: VirtualCluster): Promise<Checks> {
  const saved = buildVirtualCluster({ ...request, changeSpec: undefined }).spec
  const wanted = buildVirtualCluster(request)
  const acceptedFields = listAcceptedFields(saved, wanted.spec, request.allowWeakerIsolation === true)
  return { ...(await checkHost(host, { ...request, acceptedFields }, existing ?? wanted)), acceptedFields }
}

export async function findTarget(host: Host, namespace: string, name: string): Promise<VirtualCluster | undefined> {
  return host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }).catch((error: unknown) => {
    if (!isReason(error, 'NotFound') || isUnserved(error)) throw error
    return undefined
  })
}

/** A failed attempt deletes its empty cluster, which takes a while if the manager has crashed. */
const isBeingUndone = ({ metadata, status }: VirtualCluster): boolean =>
  metadata.deletionTimestamp !== undefined && status?.endpoint === undefined

/** Whether an earlier attempt has left the cluster waiting for its data. A copy may reuse no other cluster. */
export const isWaitingForBackup = (object: VirtualCluster): boolean =>
  object.status?.endpoint === undefined && (isRestoreRequested(object) || readIncident(object.status) === 'Restoring')

/**
 * Runs the checks of {@link prepareTarget}, and writes nothing.
 * @returns the VirtualCluster whose data the restore would replace
 * @throws CliError
 */
export async function checkTarget(host: Host, request: RestoreRequest): Promise<VirtualCluster | undefined> {
  const existing = await findTarget(host, request.namespace, request.name)
  if (existing === undefined || isBeingUndone(existing)) {
    const checks = await runHostChecks(host, request)
    reportPrediction(host, checks)
    // The host's admission needs the namespace and the class.
    if (checks.missing.length === 0)
      await postCluster(host, buildVirtualCluster(request), true).catch((error: unknown) => {
        // The creation reports or retries any other failure.
        if (error instanceof StatusError && [400, 403, 422].includes(error.code))
          throw explainUnknownFields(error, request.name)
      })
    return undefined
  }
  const isWaiting = isWaitingForBackup(existing)
  if (request.copy && !isWaiting) throw createExistsError(existing)
  checkExistingSpec(host, request, existing, isWaiting)
  reportPrediction(host, await runHostChecks(host, request, existing))
  return isWaiting && !hasAdoptedState(existing) ? undefined : existing
}

/** Returns the VirtualCluster to restore into. A missing one is created, annotated to wait for its data. */
export async function prepareTarget(host: Host, request: RestoreRequest): Promise<Target> {
  const { name, namespace, copy, own } = request
  const where = { namespace }
  const find = () => host.client.get<VirtualCluster>(resources.virtualclusters, name, where)
  const existing = await findTarget(host, namespace, name)
  const isUndone = existing !== undefined && isBeingUndone(existing)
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
    const checks = await runHostChecks(host, request)
    await setUpHost(host, checks.missing)
    await recreateOnHost(host, wanted, request.timeoutSeconds).catch((error: unknown) => {
      throw copy && isReason(error, 'AlreadyExists') ? createExistsError(wanted) : explainUnknownFields(error, name)
    })
    const object = await find()
    return {
      ...checks,
      object,
      created: true,
      undo: async () => (await undoCreation(host, object, (now) => isClaimed(now, own))) || cancel(object, true),
    }
  }
  const isWaiting = isWaitingForBackup(existing)
  if (copy && !isWaiting) throw createExistsError(existing)
  checkExistingSpec(host, request, existing, isWaiting)
  const checks = await runHostChecks(host, request, existing)
  return { ...checks, object: existing, created: false, undo: () => cancel(existing, isWaiting) }
}

/** A restore keeps the spec of an existing cluster. @throws CliError if the request needs another one */
function checkExistingSpec(host: Host, request: RestoreRequest, existing: VirtualCluster, isWaiting: boolean): void {
  const { name, copy, changeSpec } = request
  const wanted = buildVirtualCluster(request).spec
  const actual = selectOwnSpec(existing)
  const specHash = existing.metadata.annotations?.[RESTORED_SPEC_ANNOTATION]
  // The hash of earlier releases depends on the order of keys.
  const isRepeated = [digestJson(wanted), sha256Hex(JSON.stringify(wanted))].includes(specHash ?? '')
  if (isWaiting && isRepeated) return
  // The other spec may have weaker isolation. Earlier releases recorded no hash.
  const hasOtherSpec = isWaiting && specHash !== undefined
  if (hasOtherSpec && (copy || changeSpec !== undefined)) {
    const differences = diffObjects(actual, wanted, 'spec').filter(
      ({ path, to }) => to !== undefined || !CLASS_SUPPLIED_PATHS.has(path),
    )
    throw new CliError(
      `virtual cluster "${name}" already exists as an unfinished ${copy ? 'copy' : 'restore'} with another spec${formatPaths(differences)}`,
      exitCodes.failed,
      copy
        ? `Repeat that restore with its file and its --set flags, choose another name, or run "${host.again(`delete ${name}`)}" first.`
        : 'Repeat that restore with its file and its --set flags.',
    )
  }
  if (hasOtherSpec)
    host.notify(
      `warning: virtual cluster "${name}" keeps the spec of an unfinished restore, which differs from that of this backup; check it with "${host.again(`status ${name}`)}"`,
    )
  if (changeSpec === undefined) return
  const changes = diffObjects(actual, changeSpec(structuredClone(actual)), 'spec')
  if (!isRepeated || changes.length > 0)
    throw new CliError(
      `--set does not change virtual cluster "${name}", which already exists${formatPaths(changes)}`,
      exitCodes.failed,
      changes.length === 0
        ? 'It has these values already, so restore without --set.'
        : `Change it with "${host.again(`create ${name} --upgrade`)} --set …", and restore without --set.`,
    )
}

const formatPaths = (differences: readonly Difference[]): string =>
  differences.length === 0 ? '' : ` (${[...new Set(differences.map(({ path }) => path))].join(', ')})`

/** A copy drops the labels and annotations, so that tools of the original ignore it. */
function buildVirtualCluster({
  name,
  namespace,
  copy,
  head,
  own,
  changeSpec = (saved) => saved,
}: RestoreRequest): VirtualCluster {
  const { labels } = head.virtualCluster
  // The manager saves no other annotation of its own. In an edited file, one could name or discard a state.
  const annotations = Object.fromEntries(
    Object.entries(head.virtualCluster.annotations ?? {}).filter(
      ([key]) => key === OWN_FIELDS_ANNOTATION || !key.startsWith('tenantry.dev/'),
    ),
  )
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
        ...(!copy && { ...annotations, [SAVED_STATE_ANNOTATION]: head.state.id }),
        ...own.annotations,
        [RESTORED_SPEC_ANNOTATION]: digestJson(spec),
      },
    },
    spec,
  })
}
