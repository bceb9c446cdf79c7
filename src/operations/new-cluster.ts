/** Creates a VirtualCluster on a host, tolerating lost responses. */
import { setTimeout as delay } from 'node:timers/promises'
import { ConnectionError, ignoreNotFound, isUnavailable } from '../client/errors.ts'
import { queryString, resourcePath } from '../client/path.ts'
import { resources } from '../client/resources.ts'
import { parseApiResponse } from '../client/api-response.ts'
import { equalJson } from '../machinery/equality.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import { createInitSecret, explainSize, planInitSecret, reportInitSecret, type InitSecretPlan } from './init-secret.ts'
import { warnIfExposed } from './init-secret-content.ts'
import type { Change } from './dry-run/init.ts'
import { undoCreation } from './undo-creation.ts'
import { createUnknownFieldsError, parseUnknownFields } from './unknown-fields.ts'
import { waitFor, type Host } from './virtual-clusters.ts'

/** An object younger than this may have been created by this command. The value allows for clock skew. */
const MAX_OWN_AGE_MS = 10 * 60_000
/** The delay between attempts while the host is unavailable. */
const RETRY_DELAY_MS = 1000

/**
 * Creates the VirtualCluster, and its namespace and the Secrets of `spec.init` if the user may. The checks of the dry run
 * come first, so a rejected spec leaves nothing behind.
 * @param seconds how long to retry while the host is unavailable
 * @throws StatusError, ConnectionError, CliError
 */
export async function createOnHost(host: Host, wanted: VirtualCluster, seconds: number): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = wanted.metadata
  try {
    return await createWithSecrets(host, wanted, seconds)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
    const existing = await ignoreNotFound(
      host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }),
    ).catch(() => Promise.reject(error as Error))
    if (existing !== undefined && existing.metadata.deletionTimestamp === undefined) throw error
    if (existing !== undefined) await waitForPredecessor(host, existing, seconds)
    return createWithSecrets(host, wanted, seconds)
  }
}

/** Waits until the name of a virtual cluster that is being deleted is free. @throws CliError */
export async function waitForPredecessor(host: Host, { metadata }: VirtualCluster, seconds: number): Promise<void> {
  const { name = '', namespace = '', uid } = metadata
  const done = (now: VirtualCluster | undefined) => now?.metadata.uid !== uid || undefined
  await waitFor(host, { namespace, name, seconds, subject: `deletion of virtual cluster "${name}"`, done })
}

async function createWithSecrets(host: Host, wanted: VirtualCluster, seconds: number): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = wanted.metadata
  const until = performance.now() + seconds * 1000
  await retryUntil(host, until, () => checkCreation(host, wanted))
  const isNewNamespace = await retryUntil(host, until, () => ensureNamespace(host, namespace))
  const { plan, created } = await planAndCreate(host, wanted, until).catch((error: unknown) => {
    // Another command may already use the namespace, so deleting it could destroy data.
    if (isNewNamespace) host.notify(`note: the namespace "${namespace}" was created, and stays`)
    throw error
  })
  try {
    for (const secret of plan.secrets) await retryUntil(host, until, () => createInitSecret(host, secret, created))
  } catch (error) {
    const hint = (await undoCreation(host, created))
      ? 'The virtual cluster was deleted.'
      : `The virtual cluster was kept; see "${host.again(`status ${name}`)}".`
    const problem = `cannot create the Secret for spec.init of virtual cluster "${name}": ${(error as Error).message}`
    throw new CliError(problem, exitCodes.failed, hint)
  }
  reportInitSecret(host, plan)
  return created
}

async function planAndCreate(
  host: Host,
  wanted: VirtualCluster,
  until: number,
): Promise<{ readonly plan: InitSecretPlan; readonly created: VirtualCluster }> {
  const plan = await retryUntil(host, until, () => planInitSecret(host, wanted, (one) => postCluster(host, one, true)))
  const create = (again: boolean) => createOnce(host, plan.object, again).catch(explainSize(plan))
  return { plan, created: await retryUntil(host, until, create) }
}

interface Rehearsal extends InitSecretPlan {
  /** The VirtualCluster as the host would store it. */
  readonly stored: VirtualCluster
}

/** Sends a VirtualCluster as a dry run. */
type Validate = (object: VirtualCluster) => Promise<VirtualCluster>

/** Changes nothing, and rejects only a VirtualCluster that is certain to fail. @throws StatusError, ConnectionError, CliError */
export async function checkCreation(
  host: Host,
  wanted: VirtualCluster,
  validate: Validate = (one) => postCluster(host, one, true),
): Promise<void> {
  const { stored, secrets } = await rehearseAnywhere(host, wanted, validate)
  await checkChange(host, stored, { secrets }, false)
}

/** Sends the requests of a creation as dry runs. @throws StatusError, ConnectionError, CliError */
async function rehearse(host: Host, wanted: VirtualCluster, validate: Validate): Promise<Rehearsal> {
  const plan = await planInitSecret(host, wanted, validate)
  return { ...plan, stored: await validate(plan.object).catch(explainSize(plan)) }
}

/**
 * The host validates nothing in a namespace that does not exist yet, so a dry run in `default` applies the schema instead.
 * Any other rejection there may be specific to that namespace, and does not count.
 */
async function rehearseAnywhere(host: Host, wanted: VirtualCluster, validate: Validate): Promise<Rehearsal> {
  try {
    return await rehearse(host, wanted, validate)
  } catch (error) {
    if (!isNamespaceMissing(error)) throw error
  }
  try {
    const rehearsal = await rehearse(host, moveTo(wanted, 'default'), validate)
    return { ...rehearsal, stored: moveTo(rehearsal.stored, wanted.metadata.namespace!) }
  } catch (error) {
    if (!(error instanceof StatusError) || violatesSchema(error)) throw error
    return { object: wanted, stored: wanted, secrets: [] }
  }
}

const moveTo = (object: VirtualCluster, namespace: string): VirtualCluster => ({
  ...object,
  metadata: { ...object.metadata, namespace },
})

const isNamespaceMissing = (error: unknown): boolean =>
  error instanceof StatusError && error.code === 404 && error.status.details?.kind === 'namespaces'

/** The denial of an admission policy has the reason Invalid too, but names no field. */
const violatesSchema = (error: StatusError): boolean =>
  parseUnknownFields(error).length > 0 ||
  (error.reason === 'Invalid' && (error.status.details?.causes ?? []).some(({ field }) => Boolean(field)))

/** Like {@link createOnHost}, for the spec of a backup, which stays as it was saved. */
export async function recreateOnHost(host: Host, object: VirtualCluster, seconds: number): Promise<void> {
  const until = performance.now() + seconds * 1000
  await retryUntil(host, until, () => ensureNamespace(host, object.metadata.namespace!))
  await retryUntil(host, until, (again) => createOnce(host, object, again))
  const advice = 'The spec is that of the backup; replace these fields with references to a Secret.'
  warnIfExposed(object, advice, (line) => host.notify(line))
}

/** Retries until the deadline while the host is temporarily unavailable. A refused connection fails at once. */
async function retryUntil<T>(host: Host, until: number, run: (again: boolean) => Promise<T>): Promise<T> {
  for (let again = false; ; again = true) {
    try {
      return await run(again)
    } catch (error) {
      const refused = error instanceof ConnectionError && !error.broken
      if (!isUnavailable(error) || refused || performance.now() + RETRY_DELAY_MS > until) throw error
      if (!again) host.notify(`the host is unavailable, retrying: ${(error as Error).message}`)
      await delay(RETRY_DELAY_MS)
    }
  }
}

/** Creates a namespace if it is missing and the user may create it. Returns whether it has. */
export async function ensureNamespace({ client }: Pick<Host, 'client'>, name: string): Promise<boolean> {
  try {
    await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    return true
  } catch (error) {
    // A user who may not create namespaces may still have access to this one.
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Forbidden')) throw error
    return false
  }
}

/** Strict validation reports unknown fields instead of dropping them. @throws StatusError, ConnectionError */
export async function postCluster(
  { client, connection }: Pick<Host, 'client' | 'connection'>,
  object: VirtualCluster,
  dryRun: boolean,
): Promise<VirtualCluster> {
  const query = queryString({ ...(dryRun && { dryRun: 'All' }), fieldValidation: 'Strict' })
  const path = resourcePath(resources.virtualclusters, object.metadata.namespace!) + query
  return parseApiResponse(connection, await client.raw('POST', path, JSON.stringify(object))) as VirtualCluster
}

/** `again` marks a retry: the earlier request may have succeeded although its response was lost. */
async function createOnce(
  { client, connection }: Host,
  object: VirtualCluster,
  again: boolean,
): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = object.metadata
  try {
    return await postCluster({ client, connection }, object, false)
  } catch (error) {
    if (!again || !isReason(error, 'AlreadyExists')) throw error
    const existing = await client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
    const matchesSpec = Object.entries(object.spec).every(([field, value]) =>
      equalJson(existing.spec[field as 'engine'], value),
    )
    const age = Date.now() - Date.parse(existing.metadata.creationTimestamp!)
    if (!matchesSpec || age > MAX_OWN_AGE_MS) throw error
    return existing
  }
}

/** The host validates nothing in a namespace that does not exist, which the real command would create. */
export class MissingNamespaceError extends CliError {}

/** Runs the manager's checks, which are loaded only here. @throws PredictedFailureError; in a dry run also StatusError */
export async function checkChange(host: Host, stored: VirtualCluster, change: Change, dryRun: boolean): Promise<void> {
  const { checkBeforeWrite, checkPrediction } = await import('./prediction.ts')
  await (dryRun ? checkPrediction : checkBeforeWrite)(host, stored, change)
}

/** Returns the new object as the host would store it. @throws StatusError, CliError */
export async function validateOnHost(host: Host, object: VirtualCluster): Promise<VirtualCluster> {
  const namespace = object.metadata.namespace!
  try {
    const { stored, ...plan } = await rehearse(host, object, (one) => postCluster(host, one, true))
    await checkChange(host, stored, { secrets: plan.secrets }, true)
    reportInitSecret(host, plan, true)
    return stored
  } catch (error) {
    if (!isNamespaceMissing(error)) throw error
    throw new MissingNamespaceError(
      `the host cannot validate virtual cluster "${object.metadata.name!}": namespace "${namespace}" does not exist`,
      exitCodes.failed,
      'A dry run does not create the namespace. Create it first, or use --dry-run=client.',
    )
  }
}

export function explainRejection(error: unknown, host: Host, { metadata }: VirtualCluster): CliError {
  const { name = '', namespace = '' } = metadata
  const unknown = parseUnknownFields(error)
  if (unknown.length > 0) return createUnknownFieldsError(name, unknown)
  if (!isReason(error, 'AlreadyExists')) return toCliError(error, `cannot create virtual cluster "${name}"`)
  return new CliError(
    `virtual cluster "${name}" already exists in namespace "${namespace}"`,
    exitCodes.failed,
    `Use it with "${host.again(`connect ${name}`)}", or choose another name.`,
  )
}
