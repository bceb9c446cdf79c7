/** Finds the options that an installation has now, and keeps them on the host when it is removed. */
import { readBuildInfo } from '../build/info.ts'
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { workloads } from '../controllers/resources.ts'
import { applyAll, findExisting, listLeftovers } from '../install/apply.ts'
import { formatObjectRef } from '../install/kinds.ts'
import { readLiveOptions } from '../install/live-options.ts'
import { describeDifference, formatFlags } from '../install/option-text.ts'
import { OWN_LABELS } from '../install/options.ts'
import {
  buildOptionsSecret,
  describesManager,
  OPTIONS_SECRET_NAME,
  parseOptionsSecret,
  selectUnrepeatable,
  type StoredOptions,
} from '../install/stored-options.ts'
import { NAME } from '../install/workload.ts'
import { isReason } from '../machinery/status.ts'
import { virtualClusterClassCrd } from '../manager/api/class-crd.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import { readOwnVersion } from './version.ts'
import type { LabeledHost } from './virtual-clusters.ts'

/** An installation exists, but neither the Secret nor its objects have all its options. */
export class UnknownOptionsError extends CliError {}

/**
 * Returns the stored options, or those of the live objects if the stored ones are missing or outdated. Returns undefined
 * if `tenantry install` has left nothing in the namespace.
 * @param acceptsPart whether options that cannot be read are left out instead of being an error
 * @throws CliError
 */
export async function readInstalledOptions(
  host: LabeledHost,
  namespace: string,
  acceptsPart: boolean,
): Promise<StoredOptions | undefined> {
  try {
    const { installed, source, stale } = await findOptions(host.client, namespace)
    if (installed === undefined || acceptsPart) return installed
    const title = `the installation in namespace ${namespace}`
    if (source === 'part')
      throw new UnknownOptionsError(
        `${title} has no stored options, and they cannot be read from its StatefulSet ${NAME}, which is missing or was altered`,
        exitCodes.failed,
        `Repeat all its options, above all database.existingSecret, replicas, namespaces, extraArgs and extraEnv. The other objects show these:\n  ${['tenantry install --reset-values', ...formatFlags(installed.options)].join(' ')}`,
      )
    if (source === 'volume')
      host.notify(
        `warning: an earlier installation has left its volume in namespace ${namespace}, but not its options. Unless this command repeats them, its database and isolation settings no longer apply`,
      )
    if (source === 'objects')
      host.notify(
        `${title} ${stale === undefined ? 'has no stored options' : 'was changed after its options were stored'}, so they are read from its objects`,
      )
    if (stale !== undefined)
      for (const line of describeDifference(stale.options, installed.options, installed.options))
        host.notify(`warning: that change has altered ${line}`)
    return installed
  } catch (error) {
    throw toCliError(error, `cannot read the options of the installation from ${host.label}`)
  }
}

/** Stores the options before the objects that show them are deleted. */
export async function keepInstalledOptions(host: LabeledHost, namespace: string): Promise<void> {
  const { installed, source } = await findOptions(host.client, namespace)
  if (installed === undefined || (source !== 'secret' && source !== 'objects')) return
  const secret = buildOptionsSecret(installed, namespace)
  if (source === 'objects')
    await applyAll(host.client, [secret], await findExisting(host.client, [secret], namespace), {})
  host.notify(
    `${formatObjectRef(secret)} is kept with the options, which "tenantry install" reuses without --reset-values`,
  )
}

interface FoundOptions {
  readonly installed?: StoredOptions
  /** `part`: the objects without the manager. `volume`: what the uninstall of an earlier build has left. */
  readonly source?: 'secret' | 'objects' | 'part' | 'volume'
  /** Stored options that no longer describe the objects. */
  readonly stale?: StoredOptions | undefined
}

async function findOptions(client: Client, namespace: string): Promise<FoundOptions> {
  const [secret, manager] = await Promise.all([
    ignoreNotFound(client.get(resources.secrets, OPTIONS_SECRET_NAME, { namespace })),
    ignoreNotFound(client.get(workloads.statefulsets, NAME, { namespace })),
  ])
  const stored = secret && parseOptionsSecret(secret)
  const isRemoved = manager === undefined || manager.metadata.deletionTimestamp !== undefined
  if (stored !== undefined && (isRemoved || describesManager(secret!, manager)))
    return { installed: stored, source: 'secret' }
  const objects = (await listLeftovers(client, namespace, [])).map(({ object }) => object)
  const { options, isComplete } = readLiveOptions({
    objects,
    hasClassCrd: await hasClassCrd(client),
    releasedImage: readBuildInfo().image,
  })
  const version = manager?.metadata.labels?.[OWN_LABELS.version] ?? readOwnVersion()
  const installed = { version, options: { ...selectUnrepeatable(stored, manager), ...options } }
  if (isComplete) return { installed, source: 'objects', stale: stored }
  const kinds = new Set(objects.map(({ kind }) => kind))
  const isDamaged =
    secret !== undefined && stored === undefined && secret.metadata.labels?.[OWN_LABELS.component] === 'options'
  if (isDamaged || kinds.has('StatefulSet') || kinds.has('ServiceAccount')) return { installed, source: 'part' }
  return kinds.has('PersistentVolumeClaim') ? { installed, source: 'volume' } : {}
}

async function hasClassCrd(client: Client): Promise<boolean> {
  try {
    const name = virtualClusterClassCrd.metadata.name!
    return (await ignoreNotFound(client.get(resources.customresourcedefinitions, name))) !== undefined
  } catch (error) {
    if (isReason(error, 'Forbidden')) return true
    throw error
  }
}
