/** Creates a VirtualCluster on a host, tolerating lost responses. */
import { setTimeout as delay } from 'node:timers/promises'
import { ConnectionError, ignoreNotFound, isUnavailable } from '../client/errors.ts'
import { queryString, resourcePath } from '../client/path.ts'
import { resources } from '../client/resources.ts'
import { parseJson } from '../machinery/codec/json.ts'
import { equalJson } from '../machinery/equality.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import { createInitSecret, explainSize, planInitSecret, reportInitSecret } from './init-secret.ts'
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
 * Creates the VirtualCluster, and its namespace and the Secrets of `spec.init` if the user may.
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
  await retryUntil(host, until, () => ensureNamespace(host, namespace))
  const plan = await retryUntil(host, until, () => planInitSecret(host, wanted, (one) => postCluster(host, one, true)))
  const { object, secrets } = plan
  const created = await retryUntil(host, until, (again) => createOnce(host, object, again).catch(explainSize(plan)))
  try {
    for (const secret of secrets) await retryUntil(host, until, () => createInitSecret(host, secret, created))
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

/** Creates a namespace if it is missing and the user may create it. */
export async function ensureNamespace({ client }: Pick<Host, 'client'>, name: string): Promise<void> {
  try {
    await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
  } catch (error) {
    // A user who may not create namespaces may still have access to this one.
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Forbidden')) throw error
  }
}

/** Strict validation reports unknown fields instead of dropping them. @throws StatusError, ConnectionError */
export async function postCluster(
  { client }: Pick<Host, 'client'>,
  object: VirtualCluster,
  dryRun: boolean,
): Promise<VirtualCluster> {
  const query = queryString({ ...(dryRun && { dryRun: 'All' }), fieldValidation: 'Strict' })
  const path = resourcePath(resources.virtualclusters, object.metadata.namespace!) + query
  return parseJson(await client.raw('POST', path, JSON.stringify(object))) as VirtualCluster
}

/** `again` marks a retry: the earlier request may have succeeded although its response was lost. */
async function createOnce({ client }: Host, object: VirtualCluster, again: boolean): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = object.metadata
  try {
    return await postCluster({ client }, object, false)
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

/** The manager's checks are loaded only for a dry run. @throws PredictedFailureError, StatusError */
export async function checkDryRun(host: Host, stored: VirtualCluster, change: Change): Promise<void> {
  const { checkPrediction } = await import('./prediction.ts')
  await checkPrediction(host, stored, change)
}

/** Returns the new object as the host would store it. @throws StatusError, CliError */
export async function validateOnHost(host: Host, object: VirtualCluster): Promise<VirtualCluster> {
  const namespace = object.metadata.namespace!
  try {
    const plan = await planInitSecret(host, object, (one) => postCluster(host, one, true))
    const stored = await postCluster(host, plan.object, true).catch(explainSize(plan))
    await checkDryRun(host, stored, { secrets: plan.secrets })
    reportInitSecret(host, plan, true)
    return stored
  } catch (error) {
    if (!(error instanceof StatusError) || error.code !== 404 || error.status.details?.kind !== 'namespaces')
      throw error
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
