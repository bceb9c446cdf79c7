/** Describes, awaits and postpones the expiry of a virtual cluster. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { humanDuration } from '../machinery/duration.ts'
import { isReason } from '../machinery/status.ts'
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import { getCurrentExpiry, parseTtl, extendExpiry, type Extension } from '../manager/api/ttl.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, toCliError } from './errors.ts'
import { getVirtualCluster, type Host } from './virtual-clusters.ts'

export const hasTtl = ({ spec }: VirtualCluster): boolean => parseTtl(spec.ttl) !== undefined

/** Formats the time that is left. */
export function formatTimeLeft(object: VirtualCluster, now = Date.now()): string {
  if (!hasTtl(object)) return '<none>'
  const expiry = getCurrentExpiry(object)
  if (expiry === undefined) return object.spec.ttl!
  if (expiry.suspended !== undefined) return 'suspended'
  const left = Date.parse(expiry.time) - now
  return left > 0 ? humanDuration(left) : 'expired'
}

export function describeExpiry(object: VirtualCluster): string {
  const expiry = getCurrentExpiry(object)
  const left = formatTimeLeft(object)
  return expiry === undefined ? left : `${left} (${expiry.suspended ?? `until ${expiry.time}`})`
}

/** The time to live may come from a class or a backup, so the user may not know of it. */
export function printExpiryNotice(host: Host, object: VirtualCluster): void {
  if (!hasTtl(object)) return
  const name = object.metadata.name!
  if (getEffectiveSpec(object).deletionProtection === true)
    return host.notify(
      `virtual cluster "${name}" has a time to live, but does not expire while it has deletionProtection`,
    )
  const time = getCurrentExpiry(object)?.time
  const when = time === undefined ? `in ${object.spec.ttl!}` : `at ${time}`
  host.notify(
    `virtual cluster "${name}" will be deleted ${when}; to keep it longer, run "${host.again(`extend ${name} 24h`)}"`,
  )
}

/** The pauses between two reads of the expiry, which add up to 10 seconds. */
const POLL_DELAYS_MS = [10, 20, 40, 80, 150, 200, ...Array.from({ length: 19 }, () => 500)]

const isExpiryReported = (object: VirtualCluster): boolean =>
  hasTtl(object) ? getCurrentExpiry(object) !== undefined : object.status?.expiry === undefined

/**
 * Returns the object with the `status.expiry` that its spec results in. The leader writes that field independently of the
 * phase, so its absence is a warning and does not fail a cluster that runs.
 */
export async function waitForExpiry(
  { client, notify }: { readonly client: Pick<Client, 'get'>; readonly notify: (message: string) => void },
  object: VirtualCluster,
  pollDelaysMs: readonly number[] = POLL_DELAYS_MS,
): Promise<VirtualCluster> {
  if (isExpiryReported(object)) return object
  const { name = '', namespace = '', uid } = object.metadata
  const { expiry: _outdated, ...status } = object.status ?? { phase: 'Pending' }
  for (const delayMs of pollDelaysMs) {
    await delay(delayMs)
    const current = await ignoreNotFound(client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }))
    if (current === undefined || current.metadata.uid !== uid) return { ...object, status }
    const expiry = current.status?.expiry
    if (isExpiryReported(current)) return { ...object, status: { ...status, ...(expiry && { expiry }) } }
  }
  notify(
    `warning: the manager has not reported the expiry of virtual cluster "${name}" yet; check that a manager runs, and look for the event ExpiryDelayed`,
  )
  return { ...object, status }
}

const MAX_ATTEMPTS = 10

interface ExtendTarget {
  readonly namespace: string
  readonly name: string
  /** Rejects a later virtual cluster of the same name. */
  readonly uid?: string
}

/** Postpones the expiry, and returns the message for the user. @throws CliError */
export async function extendCluster(host: Host, target: ExtendTarget, extension: Extension): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await extend(host, target, extension)
    } catch (error) {
      if (!isReason(error, 'Conflict') || attempt === MAX_ATTEMPTS)
        throw toCliError(error, `cannot extend virtual cluster "${target.name}"`)
    }
  }
}

async function extend(host: Host, { namespace, name, uid }: ExtendTarget, extension: Extension): Promise<string> {
  const object = await getVirtualCluster(host, namespace, name)
  if (object.metadata.deletionTimestamp !== undefined)
    throw new CliError(`cannot extend virtual cluster "${name}": it is already being deleted`)
  if (uid !== undefined && uid !== object.metadata.uid)
    throw new CliError(`cannot extend virtual cluster "${name}": it was replaced by another one of the same name`)
  if (!hasTtl(object)) return `virtual cluster "${name}" has no time to live and does not expire; nothing was changed`
  return `virtual cluster "${name}" is kept until ${await extendExpiry(host.client, object, extension, Date.now())}`
}
