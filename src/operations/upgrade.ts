/** `create --upgrade`: changes a VirtualCluster that already exists. */
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { equalJson } from '../machinery/equality.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import { getDataVersion } from '../manager/api/kubernetes.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import {
  checkStaysConfidential,
  createInitSecret,
  explainSize,
  planInitSecret,
  pruneInitSecrets,
  readInitSecrets,
  reportInitSecret,
  reportUnreadSecrets,
} from './init-secret.ts'
import { checkChange, createOnHost, waitForPredecessor } from './new-cluster.ts'
import { createUnknownFieldsError, findUnknownFields } from './unknown-fields.ts'
import { buildUpgradePatch, recordKeys, type UpgradePatch } from './upgrade-patch.ts'
import type { Host } from './virtual-clusters.ts'

const MAX_ATTEMPTS = 10

export interface UpgradeOptions {
  /** See {@link buildUpgradePatch}. */
  readonly prunes: boolean
  readonly dryRun: boolean
  /** How long to wait for a virtual cluster of this name that is being deleted. */
  readonly seconds: number
}

export interface Upgrade {
  readonly object: VirtualCluster
  readonly isChanged: boolean
}

/** Returns undefined if the virtual cluster was created. @throws StatusError, CliError */
export async function createOrUpgrade(
  host: Host,
  wanted: VirtualCluster,
  options: UpgradeOptions,
): Promise<Upgrade | undefined> {
  for (let attempt = 1; ; attempt++) {
    const upgrade = await upgradeOnHost(host, wanted, options)
    if (upgrade !== undefined) return upgrade
    try {
      await createOnHost(host, recordKeys(wanted), options.seconds)
      return undefined
    } catch (error) {
      // Another run of the same script was faster.
      if (!isReason(error, 'AlreadyExists') || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/** Returns undefined if there is no virtual cluster to change. @throws StatusError, CliError */
export async function upgradeOnHost(
  host: Host,
  wanted: VirtualCluster,
  { prunes, dryRun, seconds }: UpgradeOptions,
): Promise<Upgrade | undefined> {
  const { name = '', namespace = '' } = wanted.metadata
  let checked: VirtualCluster | undefined
  for (let attempt = 1; ; attempt++) {
    const existing = await ignoreNotFound(
      host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }),
    )
    if (existing === undefined) return undefined
    if (existing.metadata.deletionTimestamp !== undefined && !dryRun) {
      await waitForPredecessor(host, existing, seconds)
      continue
    }
    // The host would drop an unknown field from a patch.
    const unknown = findUnknownFields(wanted.spec)
    if (unknown.length > 0) throw createUnknownFieldsError(name, unknown)
    const check: Check = async (patched, secrets) => {
      // A check can take seconds, so repeating it after each write of the status could use up all attempts.
      if (checked !== undefined && equalJson(selectChecked(checked), selectChecked(patched))) return
      await checkChange(host, patched, { secrets, existing }, dryRun)
      checked = patched
    }
    try {
      const object = await patchCluster(host, existing, wanted, { prunes, dryRun }, check)
      return { object, isChanged: object.metadata.resourceVersion !== existing.metadata.resourceVersion }
    } catch (error) {
      if (!(isReason(error, 'Conflict') || isReason(error, 'NotFound')) || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/** Gets the result of the patch as a dry run, and the Secrets to create. @throws PredictedFailureError */
type Check = (patched: VirtualCluster, secrets: readonly KubeObject[]) => Promise<void>

/** What a concurrent write must change for a check to be outdated. The generation stands for the spec. */
const selectChecked = (object: VirtualCluster): unknown[] => [
  object.metadata.uid,
  object.metadata.generation,
  getDataVersion(object),
]

/** Replaces the Secrets of `spec.init` too. The patch applies only to this version of `existing`. */
async function patchCluster(
  host: Host,
  existing: VirtualCluster,
  wanted: VirtualCluster,
  { prunes, dryRun }: Omit<UpgradeOptions, 'seconds'>,
  check: Check,
): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = wanted.metadata
  const send = ({ body }: UpgradePatch, isDryRun: boolean): Promise<VirtualCluster> =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, { namespace, dryRun: isDryRun })
  const { owned: secrets, forbidden } = await readInitSecrets(host, existing)
  const validate = (one: VirtualCluster): Promise<unknown> => send(buildUpgradePatch(existing, one, prunes), true)
  const plan = await planInitSecret(host, wanted, validate, secrets)
  // The denial may have another cause than the Secret, which the dry run then reports.
  if (plan.denial !== undefined) await validate(wanted).catch(explainSize(plan))
  checkStaysConfidential(existing, plan)
  const patch = buildUpgradePatch(existing, plan.object, prunes)
  let object = await send(patch, true).catch(explainSize(plan))
  await check(object, plan.secrets)
  if (!dryRun) {
    for (const secret of plan.secrets)
      await createInitSecret(host, secret, existing).catch(async (error: unknown) => {
        await pruneInitSecrets(host, plan.secrets, existing)
        throw error
      })
    object = await send(patch, false).catch(async (error: unknown) => {
      // After any other failure, the host may have stored the patch.
      if (error instanceof StatusError && error.code < 500) await pruneInitSecrets(host, plan.secrets, existing)
      return explainSize(plan)(error)
    })
  }
  if (patch.removed.length > 0)
    host.notify(`removing what an earlier "tenantry create" has set: ${patch.removed.join(', ')}`)
  reportInitSecret(host, plan, dryRun)
  if (!dryRun) await pruneInitSecrets(host, secrets, object)
  reportUnreadSecrets(host, forbidden, object)
  return object
}
