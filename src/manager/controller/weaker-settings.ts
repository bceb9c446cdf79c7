/**
 * Reports a manager that starts with weaker settings than the previous one. The store and the host each keep a record of
 * the settings, because the start that omits a flag may also have omitted the database, or use another namespace.
 */
import type { Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { createEventRecorder } from '../../client/events.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { isReason } from '../../machinery/status.ts'
import type { PatchRule } from '../../syncer/policy/patches/rule.ts'
import { DEFAULT_STORE_LIMIT, parseBytes } from '../api/store-limit.ts'
import { readPolicyDefaults, type EscalationOptions } from '../escalation/host.ts'
import { findWeakerSettings, type ManagerSettings } from '../isolation/manager-settings.ts'
import { describeWeakening } from '../isolation/weakening.ts'
import { MANAGER_LEASE_NAME } from '../leader-election/elector.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'
import { annotateStoreLease, STORE_LEASE_NAME } from '../state/store-mark.ts'

const KEY = 'tenantry.internal/manager-settings//'
const ANNOTATION = 'tenantry.dev/manager-settings'

interface SettingsRecord {
  readonly settings: ManagerSettings
  /** Milliseconds since the epoch. Of the two copies, the later one counts. */
  readonly writtenAt: number
  /** Stays across restarts, until a manager is as strict as `from` again. */
  readonly weakened?: { readonly at: number; readonly from: ManagerSettings } | undefined
}

export interface SettingsCheck extends EscalationOptions {
  readonly clock: Clock
  readonly rules?: ManagerSettings['rules'] | undefined
  readonly egress?: ManagerSettings['egress'] | undefined
  readonly podCidrs?: ManagerSettings['podCidrs']
  /** An embedded host shares the manager's store, so it needs no copy. @default false */
  readonly hasEmbeddedHost?: boolean
  /** The namespace of the manager's Lease. */
  readonly namespace: string
  readonly entries: RegistryEntries
}

/**
 * Compares and records the settings. Each replica calls this once, before it updates the escalation policy.
 * Returns when the settings were weakened, in milliseconds since the epoch, or 0.
 */
export async function checkSettings(options: SettingsCheck): Promise<number> {
  const { host, namespace, entries, clock, log, hasEmbeddedHost = false } = options
  const settings = collectSettings(options)
  const copies = [
    entries.get(KEY),
    ...(hasEmbeddedHost ? [] : [await retryTransient(() => readAnnotation(host, namespace))]),
  ]
  const [last = await inferRecord(host, settings)] = copies
    .flatMap((text) => parseRecord(text, settings, options))
    .toSorted((a, b) => b.writtenAt - a.writtenAt)
  const found = findWeakerSettings(last.settings, settings)
  const lasts = last.weakened !== undefined && findWeakerSettings(last.weakened.from, settings).length > 0
  const weakened = found.length > 0 ? { at: clock.now(), from: last.settings } : lasts ? last.weakened : undefined
  const format = (writtenAt: number): string =>
    JSON.stringify({ settings, writtenAt, weakened } satisfies SettingsRecord)
  if (copies.every((text) => text === format(last.writtenAt))) return weakened?.at ?? 0
  try {
    // The event comes first, so that the next start repeats a report that has failed.
    if (found.length > 0) await report(options, found.map(describeWeakening))
    const text = format(Math.max(clock.now(), last.writtenAt + 1))
    await Promise.all([
      entries.write([[KEY, text]]),
      hasEmbeddedHost ? undefined : annotateStoreLease(host, namespace, { [ANNOTATION]: text }),
    ])
  } catch (error) {
    // A manager must start on a full volume too.
    log.warn('cannot record the settings of this manager, so its next start may compare with earlier ones', {
      error: String(error),
    })
  }
  return weakened?.at ?? 0
}

function collectSettings(options: SettingsCheck): ManagerSettings {
  const { isolation: { gate: _, ...isolation } = {}, rules = {}, egress = {}, escalationPolicy = true } = options
  // A patch can hold a credential, and patches are only compared for equality.
  const patches = rules.patches?.map((patch) => digestJson([patch]) as unknown as PatchRule)
  return {
    isolation,
    rules: { ...rules, ...(patches && { patches }) },
    egress,
    podCidrs: options.podCidrs,
    storeLimitBytes: options.storeLimitBytes ?? parseBytes(DEFAULT_STORE_LIMIT)!,
    escalationPolicy,
    namespaces: options.host.namespaces,
  }
}

async function readAnnotation(host: Client, namespace: string): Promise<string | undefined> {
  try {
    const lease = await ignoreNotFound(host.get(resources.leases, STORE_LEASE_NAME, { namespace }))
    return lease?.metadata.annotations?.[ANNOTATION]
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}

/** A record that was edited, or has values of a later release, must not stop the manager. */
function parseRecord(text: string | undefined, settings: ManagerSettings, { log }: SettingsCheck): SettingsRecord[] {
  if (text === undefined) return []
  try {
    const record = parseJson(text) as SettingsRecord
    findWeakerSettings(record.weakened?.from ?? record.settings, record.settings)
    findWeakerSettings(record.settings, settings)
    if (!Number.isFinite(record.writtenAt)) throw new TypeError('writtenAt is not a number')
    return [record]
  } catch (error) {
    log.warn('cannot compare with a record of the earlier settings of the manager, and replaces it', {
      error: String(error),
    })
    return []
  }
}

/** Earlier builds kept no record, but the escalation policy has their defaults. */
async function inferRecord(host: Client, settings: ManagerSettings): Promise<SettingsRecord> {
  return { settings: { ...settings, ...(await retryTransient(() => readPolicyDefaults(host))) }, writtenAt: 0 }
}

async function report({ host, namespace, clock, log }: SettingsCheck, changes: readonly string[]): Promise<void> {
  const message = `the manager runs with weaker settings than before: ${changes.join(', ')}. Unless that is intended, start it with its earlier flags, which an installation has in extraArgs`
  log.warn(message)
  const regarding = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' }
  const recorder = createEventRecorder(host, { component: 'tenantry-manager', regarding, now: () => clock.now() })
  await retryTransient(async () => {
    const lease = await ignoreNotFound(host.get(resources.leases, MANAGER_LEASE_NAME, { namespace }))
    const object = lease ?? { metadata: { name: MANAGER_LEASE_NAME, namespace } }
    await recorder.recordOnce(object, { type: 'Warning', reason: 'SettingsWeakened', message }, { renew: true })
  })
}
