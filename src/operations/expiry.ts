/** Describes and postpones the expiry of a virtual cluster. */
import { humanDuration } from '../machinery/duration.ts'
import { isReason } from '../machinery/status.ts'
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import { getCurrentExpiry, parseTtl, extendExpiry } from '../manager/api/ttl.ts'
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

const MAX_ATTEMPTS = 10

/** Postpones the expiry. @throws CliError */
export async function extendCluster(host: Host, namespace: string, name: string, durationMs: number): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      host.notify(await extend(host, namespace, name, durationMs))
      return
    } catch (error) {
      if (!isReason(error, 'Conflict') || attempt === MAX_ATTEMPTS)
        throw toCliError(error, `cannot extend virtual cluster "${name}"`)
    }
  }
}

/** Returns the message for the user. */
async function extend(host: Host, namespace: string, name: string, durationMs: number): Promise<string> {
  const object = await getVirtualCluster(host, namespace, name)
  if (object.metadata.deletionTimestamp !== undefined)
    throw new CliError(`cannot extend virtual cluster "${name}": it is already being deleted`)
  if (!hasTtl(object)) return `virtual cluster "${name}" has no time to live and does not expire; nothing was changed`
  return `virtual cluster "${name}" is kept until ${await extendExpiry(host.client, object, durationMs, Date.now())}`
}
