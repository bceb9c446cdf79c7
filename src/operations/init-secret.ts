/**
 * The host Secrets for the Secrets, Helm values and large manifests of `spec.init`. Each has its owner from the start, so no
 * interrupted command leaves it behind. It is immutable: other content gets a new Secret, and takes effect with the change
 * of the spec.
 */
import { randomBytes } from 'node:crypto'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { equalJson } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import { formatInitSecretName, INIT_SECRET_SUFFIX_BYTES, listInitSecretNames } from '../manager/api/init-secret.ts'
import { MAX_REFERENCED_BYTES, type InitChart } from '../manager/api/init.ts'
import { measureData } from '../manager/api/key-reference.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from './errors.ts'
import {
  MAX_BUNDLE_BYTES,
  MAX_SECRET_BYTES,
  listExposedFields,
  measureInit,
  separateSecrets,
  warnIfExposed,
} from './init-secret-content.ts'
import type { Host } from './virtual-clusters.ts'

const VALUES_ADVICE = 'A chart has only one valuesFrom; move confidential values into a Secret, and name it there.'
const SIZE_ADVICE = `A Secret holds at most ${MAX_SECRET_BYTES >> 20} MiB; apply a larger object with kubectl.`
/** The default limit of etcd, which a dry run does not reach. */
const MAX_STORED_BYTES = 1.5 * (1 << 20)

export interface InitSecretPlan {
  /** The VirtualCluster to send. */
  readonly object: VirtualCluster
  /** The Secrets to create, without their owner. */
  readonly secrets: readonly KubeObject[]
  /** The host's reason for rejecting a Secret or the reference to it. */
  readonly denial?: string
}

/** Admission policies respond with 422 by default, and webhooks with 400. */
const isDenial = (error: unknown): error is StatusError =>
  error instanceof StatusError && [400, 403, 422].includes(error.code)

/**
 * Decides with dry runs where the content goes, and changes nothing.
 * @param validate sends a VirtualCluster as a dry run
 * @param current the Secrets of an existing VirtualCluster; one with the same content is used again
 * @throws StatusError, ConnectionError, CliError
 */
export async function planInitSecret(
  { client }: Host,
  wanted: VirtualCluster,
  validate: (object: VirtualCluster) => Promise<unknown>,
  current: readonly KubeObject[] = [],
): Promise<InitSecretPlan> {
  const namespace = wanted.metadata.namespace!
  const { object, secrets: all } = separateSecrets(
    wanted,
    (data) =>
      current.find((one) => equalJson(one['data'], data))?.metadata.name ??
      formatInitSecretName(wanted.metadata.name!, randomBytes(INIT_SECRET_SUFFIX_BYTES)),
  )
  if (all.size === 0) return { object: wanted, secrets: [] }
  if (all.values().reduce((sum, data) => sum + measureData(data), 0) > MAX_REFERENCED_BYTES)
    throw new CliError(
      `spec.init of virtual cluster "${wanted.metadata.name!}" has more than ${MAX_BUNDLE_BYTES >> 20} MiB of manifests and values`,
      exitCodes.failed,
      'Apply some of the objects with kubectl after the creation.',
    )
  const secrets = [...all]
    .filter(([name]) => !current.some(({ metadata }) => metadata.name === name))
    .map(([name, data]) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, immutable: true, data }))
  if (secrets.length === 0) return { object, secrets }
  try {
    await validate(object).catch(explainSize({ object, secrets }))
    for (const secret of secrets) await client.create(resources.secrets, secret, { namespace, dryRun: true })
    return { object, secrets }
  } catch (error) {
    // A VirtualCluster that has another fault is rejected again when the caller sends it.
    if (!isDenial(error)) throw error
    return { object: wanted, secrets: [], denial: error.message }
  }
}

const formatSize = ({ spec }: VirtualCluster): string => `${(measureInit(spec.init) / (1 << 20)).toFixed(1)} MiB`

/** Returns the handler for a failed write of the plan's VirtualCluster, because the host's message names no field. */
export function explainSize({ object, denial }: InitSecretPlan): (error: unknown) => never {
  return (error) => {
    const isTooLarge =
      error instanceof StatusError && (error.code === 413 || /request is too large|larger than max/.test(error.message))
    if (!isTooLarge || measureInit(object.spec.init) < MAX_SECRET_BYTES) throw error
    throw new CliError(
      `spec.init of virtual cluster "${object.metadata.name!}" has ${formatSize(object)}, which the host does not store in one object: ${error.message}`,
      exitCodes.failed,
      denial === undefined
        ? 'Charts, and objects that are larger than a Secret, stay in the VirtualCluster. Set spec.init.charts[].chart to the URL of a large chart, and apply large objects with kubectl.'
        : `Splitting it needs the permissions to create and get Secrets in the namespace, and the host responded: ${denial}`,
    )
  }
}

/** Whether a separated VirtualCluster has kept confidential content because no Secret holds that much. */
function exposesLargeContent({ spec: { init = {} } }: VirtualCluster): boolean {
  const charts = Array.isArray(init?.charts) ? init.charts.filter((chart: InitChart | null) => !chart?.valuesFrom) : []
  return listExposedFields({ ...init, charts }).length > 0
}

/** An upgrade must not disclose content that a Secret has protected so far. @throws CliError */
export function checkStaysConfidential({ spec, metadata }: VirtualCluster, { object, denial }: InitSecretPlan): void {
  const [name] = listInitSecretNames(spec.init)
  if (name === undefined || (denial === undefined && !exposesLargeContent(object))) return
  throw new CliError(
    `virtual cluster "${metadata.name!}" keeps the confidential content of spec.init in Secret "${name}", and the host rejects its replacement: ${denial ?? SIZE_ADVICE}`,
    exitCodes.failed,
    'Nothing was changed. Upgrade as a user who may create, get and delete Secrets in the namespace, or change other fields with --set alone.',
  )
}

/** Names the Secrets that an upgrade has left behind because the user may not read them. */
export function reportUnreadSecrets(host: Host, names: readonly string[], { spec }: VirtualCluster): void {
  for (const name of new Set(names).difference(new Set(listInitSecretNames(spec.init))))
    host.notify(`warning: the unused Secret "${name}" stays until its owner is deleted, because you may not get it`)
}

/** Reports where the content is, once the host has accepted the VirtualCluster. */
export function reportInitSecret(host: Host, { object, secrets, denial }: InitSecretPlan, dryRun = false): void {
  const names = secrets.map(({ metadata }) => `"${metadata.name!}"`).join(', ')
  const place = secrets.length === 1 ? `Secret ${names}, which is` : `the Secrets ${names}, which are`
  if (secrets.length > 0)
    host.notify(
      `confidential or large content of spec.init ${dryRun ? 'would be' : 'is'} stored in ${place} deleted with the virtual cluster`,
    )
  if (dryRun && measureInit(object.spec.init) > MAX_STORED_BYTES)
    host.notify(`warning: spec.init has ${formatSize(object)}; a host whose etcd has the default limit rejects that`)
  const advice =
    denial === undefined
      ? exposesLargeContent(object)
        ? SIZE_ADVICE
        : VALUES_ADVICE
      : `Storing them in a Secret needs the permissions to create and get Secrets there, and the host responded: ${denial}`
  warnIfExposed(object, advice, (line) => host.notify(line))
}

/** A repeated call succeeds, so the caller may retry after a lost response. @throws StatusError, ConnectionError */
export async function createInitSecret({ client }: Host, secret: KubeObject, owner: VirtualCluster): Promise<void> {
  const { name = '', namespace = '', uid = '' } = owner.metadata
  const ownerReferences = [{ apiVersion: owner.apiVersion!, kind: owner.kind!, name, uid }]
  const owned = { ...secret, metadata: { ...secret.metadata, ownerReferences } }
  try {
    await client.create(resources.secrets, owned, { namespace })
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
    const existing = await client.get(resources.secrets, secret.metadata.name!, { namespace })
    if (!equalJson(existing['data'], secret['data'])) throw error
  }
}

/** Returns the Secrets that a VirtualCluster refers to and owns. A restored copy refers to that of its original. */
export async function readInitSecrets(
  { client }: Host,
  { metadata, spec }: VirtualCluster,
): Promise<{ owned: KubeObject[]; forbidden: string[] }> {
  const forbidden: string[] = []
  const owned: KubeObject[] = []
  for (const name of listInitSecretNames(spec.init)) {
    try {
      const secret = await client.get(resources.secrets, name, { namespace: metadata.namespace! })
      if (secret.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) === true) owned.push(secret)
    } catch (error) {
      if (isReason(error, 'Forbidden')) forbidden.push(name)
      else if (!isReason(error, 'NotFound')) throw error
    }
  }
  return { owned, forbidden }
}

/** Deletes those of `secrets` that the VirtualCluster does not refer to. */
export async function pruneInitSecrets(
  host: Host,
  secrets: readonly KubeObject[],
  { spec }: VirtualCluster,
): Promise<void> {
  const used = listInitSecretNames(spec.init)
  for (const { metadata } of secrets) {
    const { name = '', namespace = '' } = metadata
    if (used.includes(name)) continue
    await ignoreNotFound(host.client.delete(resources.secrets, name, { namespace })).catch((error: Error) =>
      host.notify(`warning: the unused Secret "${name}" stays until the virtual cluster is deleted: ${error.message}`),
    )
  }
}
