/**
 * The host Secret for the Secrets and Helm values of `spec.init`. It has its owner from the start, so no interrupted command
 * leaves it behind. It is immutable: other content gets a new Secret, and takes effect with the change of the spec.
 */
import { randomBytes } from 'node:crypto'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { equalJson } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import { formatInitSecretName, INIT_SECRET_SUFFIX_BYTES, listInitSecretNames } from '../manager/api/init-secret.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from './errors.ts'
import { separateSecrets, warnIfExposed } from './init-secret-content.ts'
import type { Host } from './virtual-clusters.ts'

const VALUES_ADVICE = 'A chart has only one valuesFrom; move confidential values into a Secret, and name it there.'

export interface InitSecretPlan {
  /** The VirtualCluster to send. */
  readonly object: VirtualCluster
  /** The Secret to create, without its owner. */
  readonly secret?: KubeObject
  /** The host's reason for rejecting the Secret or the reference to it. */
  readonly denial?: string
}

/** Admission policies respond with 422 by default, and webhooks with 400. */
const isDenial = (error: unknown): error is StatusError =>
  error instanceof StatusError && [400, 403, 422].includes(error.code)

/**
 * Decides with dry runs where the content goes, and changes nothing.
 * @param validate sends a VirtualCluster as a dry run
 * @param current the Secrets of an existing VirtualCluster; one with the same content is used again
 * @throws StatusError, ConnectionError
 */
export async function planInitSecret(
  { client }: Host,
  wanted: VirtualCluster,
  validate: (object: VirtualCluster) => Promise<unknown>,
  current: readonly KubeObject[] = [],
): Promise<InitSecretPlan> {
  const namespace = wanted.metadata.namespace!
  const name = formatInitSecretName(wanted.metadata.name!, randomBytes(INIT_SECRET_SUFFIX_BYTES))
  const { object, data } = separateSecrets(wanted, name)
  if (Object.keys(data).length === 0) return { object: wanted }
  const same = current.find((one) => equalJson(one['data'], data))
  if (same !== undefined) return { object: separateSecrets(wanted, same.metadata.name!).object }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, immutable: true, data }
  try {
    await validate(object)
    await client.create(resources.secrets, secret, { namespace, dryRun: true })
    return { object, secret }
  } catch (error) {
    // A VirtualCluster that has another fault is rejected again when the caller sends it.
    if (!isDenial(error)) throw error
    return { object: wanted, denial: error.message }
  }
}

/** An upgrade must not disclose content that a Secret has protected so far. @throws CliError */
export function checkStaysConfidential({ spec, metadata }: VirtualCluster, { denial }: InitSecretPlan): void {
  const [name] = listInitSecretNames(spec.init)
  if (denial === undefined || name === undefined) return
  throw new CliError(
    `virtual cluster "${metadata.name!}" keeps the confidential content of spec.init in Secret "${name}", and the host rejects its replacement: ${denial}`,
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
export function reportInitSecret(host: Host, { object, secret, denial }: InitSecretPlan, dryRun = false): void {
  if (secret !== undefined)
    host.notify(
      `confidential content of spec.init ${dryRun ? 'would be' : 'is'} stored in Secret "${secret.metadata.name!}", which is deleted with the virtual cluster`,
    )
  const advice =
    denial === undefined
      ? VALUES_ADVICE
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
