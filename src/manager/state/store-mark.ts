/**
 * Notices that the store was replaced with an earlier copy. The manager writes a time into the store and then into a Lease
 * on the host, so only a restore leaves the store behind the Lease. Unlike StateOutdated, this covers unsynced objects.
 */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { Log } from '../../controllers/contract.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { isReason } from '../../machinery/status.ts'
import type { RegistryEntries } from './registry-entries.ts'

export const STORE_LEASE_NAME = 'tenantry-store'
/** `INSTALLATION/TIME` */
const MARK_ANNOTATION = 'tenantry.dev/store-mark'
const KEY = 'tenantry.internal/store-mark//'

/** Milliseconds since the epoch, or 0 for never. */
interface Mark {
  /** Increases even if the wall clock is set back. */
  readonly writtenAt: number
  readonly restoreNoticedAt: number
}

const NO_MARK: Mark = { writtenAt: 0, restoreNoticedAt: 0 }

export interface StoreMarkOptions {
  readonly host: Client
  readonly namespace: string
  readonly entries: RegistryEntries
  /** Identifies the store and its copies. */
  readonly installation: string
  readonly log: Log
}

/** Compares and advances both marks. Returns when a restore was last noticed, or 0. */
export async function advanceStoreMark(options: StoreMarkOptions, now: number): Promise<number> {
  const { host, namespace, entries, installation, log } = options
  const lease = await ignoreNotFound(host.get(resources.leases, STORE_LEASE_NAME, { namespace }))
  const [owner, time] = lease?.metadata.annotations?.[MARK_ANNOTATION]?.split('/') ?? []
  const seenAt = (owner === installation && Number(time)) || 0
  let [stored, next] = [NO_MARK, NO_MARK]
  await entries.update((read) => {
    stored = { ...NO_MARK, ...(parseJson(read(KEY) ?? '{}') as Partial<Mark>) }
    next = {
      writtenAt: Math.max(now, stored.writtenAt + 1, seenAt + 1),
      restoreNoticedAt: stored.writtenAt < seenAt ? now : stored.restoreNoticedAt,
    }
    return [[KEY, JSON.stringify(next)]]
  })
  if (stored.writtenAt < seenAt)
    log.warn(
      'the store was restored from an earlier copy, so virtual clusters may have lost writes; restore their newer backups',
      {
        ...(stored.writtenAt > 0 && { copiedAfter: timestamp(stored.writtenAt) }),
        usedUntil: timestamp(seenAt),
      },
    )
  await annotateStoreLease(host, namespace, { [MARK_ANNOTATION]: `${installation}/${next.writtenAt}` })
  return next.restoreNoticedAt
}

/** Creates the Lease if it is missing. */
export async function annotateStoreLease(
  host: Client,
  namespace: string,
  annotations: Readonly<Record<string, string>>,
): Promise<void> {
  const body = { metadata: { name: STORE_LEASE_NAME, annotations } }
  const patch = () => host.patch(resources.leases, STORE_LEASE_NAME, { type: 'merge', body }, { namespace })
  if ((await ignoreNotFound(patch())) !== undefined) return
  // Replicas that start together race to create it.
  await host
    .create(resources.leases, body, { namespace })
    .catch((error: unknown) => (isReason(error, 'AlreadyExists') ? patch() : Promise.reject(error)))
}
