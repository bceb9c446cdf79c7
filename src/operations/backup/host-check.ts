/** Compares what a backup records of its host with this host. It writes nothing. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound, ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { getOrigin, type BackupHeader } from '../../cluster/backup/format.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { matchesLabels } from '../../machinery/selector/labels.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { readCapabilities, type TenantDefaults } from '../../manager/api/capabilities.ts'
import { collectClassDefaults, listDefaultClasses, type VirtualClusterClass } from '../../manager/api/class.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import { STATE_ANNOTATION, type VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import {
  describeRefusal,
  findRestoreWeakenings,
  isRollback,
  listWeakenings,
  resolveConfinement,
} from '../../manager/backup/saved-settings.ts'
import { getNamespaceSelector } from '../../manager/controller/classes/catalog.ts'
import { explainUnusableClass } from '../../manager/controller/classes/validation.ts'
import { IsolationError } from '../../manager/isolation/profiles.ts'
import type { Weakening } from '../../manager/isolation/weakening.ts'
import { isStateId } from '../../manager/state/saved-ids.ts'
import { labels as syncerLabels } from '../../syncer/identity.ts'
import { References } from '../dry-run/references.ts'
import { CliError, exitCodes } from '../errors.ts'
import { listActiveLeases } from '../manager-liveness.ts'
import type { Host } from '../virtual-clusters.ts'
import { buildClass, buildNamespace, describeCreated, formatLabels, getResource } from './host-setup.ts'

export interface HostCheckRequest {
  readonly head: BackupHeader
  readonly copy: boolean
  /** See `listAcceptedFields`. */
  readonly acceptedFields: readonly string[]
  readonly newVolumes?: boolean | undefined
}

export interface HostCheck {
  /** The namespace and the class that the restore must create. */
  readonly missing: readonly KubeObject[]
  /** What would be weaker with the built-in defaults, if those of the manager or the class cannot be read. */
  readonly unverified: readonly Weakening[]
}

/** The user may not read the object. */
const UNREADABLE = 'unreadable'

async function read<T>(request: Promise<T>): Promise<T | undefined | typeof UNREADABLE> {
  return ignoreNotFound(request).catch((error: unknown) => {
    if (isReason(error, 'Forbidden')) return UNREADABLE
    throw error
  })
}

/**
 * Notifies the user of the differences that do not stop the restore.
 * @param target the VirtualCluster that exists, or the manifest from which the restore would create it
 * @throws CliError if the restore would fail, or would bring the cluster back less isolated
 */
export async function checkHost(host: Host, request: HostCheckRequest, target: VirtualCluster): Promise<HostCheck> {
  const { uid, annotations } = target.metadata
  const stateId = annotations?.[STATE_ANNOTATION]
  if (isRollback(getOrigin(request.head), target, stateId)) return { missing: [], unverified: [] }
  if (uid === undefined) return checkNewCluster(host, request, target)
  if (stateId !== undefined) await requireSavedState(host, request, target, stateId)
  const { className = '' } = target.spec
  const found = className === '' ? undefined : await readClass(host.client, className)
  return { missing: [], unverified: await checkIsolation(host, request, target, found) }
}

const readClass = (client: Client, name: string) =>
  read(client.get<VirtualClusterClass>(resources.virtualclusterclasses, name))

async function checkNewCluster(host: Host, request: HostCheckRequest, target: VirtualCluster): Promise<HostCheck> {
  const { head } = request
  const namespace = target.metadata.namespace!
  const saved = buildNamespace(head, namespace)
  const present = await read(host.client.get(resources.namespaces, namespace))
  const missing: KubeObject[] = present === undefined ? [saved] : []
  const labels: StringMap | undefined =
    present === UNREADABLE
      ? undefined
      : { ...(present ?? saved).metadata.labels, 'kubernetes.io/metadata.name': namespace }
  const lacking = Object.entries(saved.metadata.labels!).filter(([key, value]) => labels && labels[key] !== value)
  const addLabels = (given: StringMap): string => `"kubectl label namespace ${namespace} ${formatLabels(given)}"`
  const labelAdvice =
    lacking.length === 0 ? undefined : `To set its labels of the backup, run ${addLabels(Object.fromEntries(lacking))}`

  const { className } = target.spec
  let found = className === '' ? undefined : await findClass(host.client, className, labels)
  const savedClass = buildClass(head, target.spec)
  if (found === undefined && savedClass !== undefined) missing.push((found = savedClass))
  if (className !== undefined && className !== '' && found !== UNREADABLE) {
    const isSelected = found === undefined || labels === undefined || matchesLabels(getNamespaceSelector(found), labels)
    const use = { name: className, namespace, isInForce: false, isSelected, problem: undefined }
    const unusable = explainUnusableClass(found, use)
    if (unusable)
      throw new CliError(`spec.className: ${unusable.message}`, exitCodes.failed, labelAdvice && `${labelAdvice}.`)
    if (savedClass !== undefined && !equalJson(savedClass.spec, found?.spec))
      host.notify(`note: the class "${className}" differs from its version in the backup, and stays as it is`)
  }
  for (const object of missing) await requireCreatable(host.client, object)

  const spec = getEffectiveSpec(target, typeof found === 'object' ? collectClassDefaults(found) : undefined)
  const references = new References(host.client, namespace)
  const text = spec.authenticationFrom && spec.paused !== true && (await read(references.read(spec.authenticationFrom)))
  if (text instanceof Error) {
    const hint = `A backup does not hold that object. Create it first${present === undefined ? `, after the ${describeCreated(saved)}` : ''}.`
    throw new CliError(`spec.authenticationFrom: ${text.message}`, exitCodes.failed, hint)
  }
  const unverified = await checkIsolation(host, request, target, found)
  if (labelAdvice !== undefined) host.notify(`warning: the namespace "${namespace}" has changed. ${labelAdvice}`)
  return { missing, unverified }
}

/** @param name @default the default class of a namespace with these labels */
async function findClass(client: Client, name: string | undefined, labels: StringMap | undefined) {
  if (name !== undefined) return readClass(client, name)
  const classes = await read(client.list<VirtualClusterClass>(resources.virtualclusterclasses))
  if (classes === UNREADABLE) return UNREADABLE
  const defaults = listDefaultClasses(classes?.items ?? [])
  if (labels === undefined && defaults.length > 0) return UNREADABLE
  return defaults.find((one) => matchesLabels(getNamespaceSelector(one), labels))
}

async function requireCreatable(client: Client, object: KubeObject): Promise<void> {
  await client.create(getResource(object), object, { dryRun: true }).catch((error: unknown) => {
    if (isReason(error, 'AlreadyExists')) return
    if (!(error instanceof StatusError) || error.code >= 500) throw error
    throw new CliError(
      `the host lacks the ${describeCreated(object)}, which cannot be created from the backup: ${error.message}`,
      exitCodes.failed,
      'Ask the host administrator to create it, or to run the restore.',
    )
  })
}

/** A cluster that was created before the restore has a state id of its own, which no restore changes. */
async function requireSavedState(
  host: Host,
  { head, copy, newVolumes }: HostCheckRequest,
  { metadata: { name } }: VirtualCluster,
  stateId: string,
): Promise<void> {
  if (copy || newVolumes === true || stateId === head.state.id || !isStateId(head.state.id)) return
  const query = { labelSelector: `${syncerLabels.cluster}=${head.state.id}`, limit: 1 }
  const claims = await host.client.list(resources.persistentvolumeclaims, query).catch(ignoreReasons('Forbidden'))
  if (claims?.items.some(({ metadata }) => metadata.deletionTimestamp === undefined) === true)
    throw new CliError(
      `the host has claims of the backup's state ${head.state.id}, which virtual cluster "${name!}" cannot use, because it was created with another state id`,
      exitCodes.failed,
      `If it has no data that you need, run "${host.again(`delete ${name!}`)}" and restore again. With --new-volumes, it gets empty volumes instead.`,
    )
}

/** Returns `HostCheck.unverified`. */
async function checkIsolation(
  host: Host,
  { head, acceptedFields }: HostCheckRequest,
  target: VirtualCluster,
  found: VirtualClusterClass | undefined | typeof UNREADABLE,
): Promise<readonly Weakening[]> {
  const { namespace = '', name = '', uid } = target.metadata
  const origin = getOrigin(head)
  if (origin.settings === undefined) {
    if (uid === undefined)
      host.notify(
        `warning: the backup of "${name}" is of an earlier release and records no isolation settings, so the defaults of this host apply; check them with "${host.again(`status ${name}`)}"`,
      )
    return []
  }
  const published = await readDefaults(host.client, namespace)
  const isCertain = published !== undefined && found !== UNREADABLE
  const spec = getEffectiveSpec(target, typeof found === 'object' ? collectClassDefaults(found) : undefined)
  const assumed = { isolation: { sandbox: head.settings?.isolation?.runtimeClass ?? 'unknown', gate: 'unknown' } }
  try {
    const after = resolveConfinement(spec, { namespace, name }, published ?? assumed)
    const refused = findRestoreWeakenings(origin, { namespace, name }, after, acceptedFields)
    if (!isCertain) return refused
    if (refused.length > 0) throw new CliError(describeRefusal(refused), exitCodes.failed)
    const accepted = findRestoreWeakenings(origin, { namespace, name }, after, [])
    if (accepted.length > 0)
      host.notify(`warning: virtual cluster "${name}" is less isolated than at its backup: ${listWeakenings(accepted)}`)
    return []
  } catch (error) {
    throw error instanceof IsolationError ? new CliError(error.message, exitCodes.failed) : error
  }
}

/** For a dry run. */
export function reportPrediction(host: Host, { missing, unverified }: HostCheck): void {
  for (const object of missing) host.notify(`creates the ${describeCreated(object)}`)
  if (unverified.length > 0)
    host.notify(
      `warning: the manager's defaults or the class cannot be read, so the restore may be refused for weaker settings: ${listWeakenings(unverified)}`,
    )
}

/** For a manager that does not compare the settings itself. @throws CliError */
export function requireVerifiedIsolation({ unverified }: Pick<HostCheck, 'unverified'>): void {
  if (unverified.length > 0)
    throw new CliError(
      `the manager is of an earlier release, and may bring the virtual cluster back less isolated than at its backup: ${listWeakenings(unverified)}`,
      exitCodes.failed,
      'Upgrade the manager with "tenantry install", or accept that with --allow-weaker-isolation.',
    )
}

/** @param object was recreated under its own name */
export function warnIfOtherState(host: Host, { state }: BackupHeader, { metadata }: VirtualCluster): void {
  if (metadata.annotations?.[STATE_ANNOTATION] !== state.id)
    host.notify(
      `warning: virtual cluster "${metadata.name!}" did not get the state id ${state.id} of its backup, so it does not find the claims that the host's backup tool restores. Another virtual cluster or an orphan has that id, as the manager's log shows, or the manager is of an earlier release`,
    )
}

/** Returns undefined for a manager of an earlier release, and for a user who may not list Leases. */
async function readDefaults(client: Client, namespace: string): Promise<TenantDefaults | undefined> {
  const managers = (await listActiveLeases(client)).map(readCapabilities)
  const responsible = managers.filter((one) => one?.namespaces?.includes(namespace) !== false)
  return responsible.length === 1 ? responsible[0]?.defaults : undefined
}
