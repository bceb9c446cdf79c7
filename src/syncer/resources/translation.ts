/** Translates a tenant object of any kind: the kind's own translation, then the syncer's metadata. */
import type { KubeObject } from '../../machinery/object.ts'
import { stamp } from '../translate/last-applied.ts'
import { recordFields } from '../translate/merge/host-additions.ts'
import type { TenantView } from '../types.ts'
import { kindsOf, REFERRED, type SyncedKind } from './registry.ts'

export interface Translated {
  readonly object: KubeObject | undefined
  /** What the tenant has to know of it. */
  readonly told: readonly string[]
  /** Whether what is on the host goes. */
  readonly absent?: boolean
}

/**
 * The host object that a tenant's object should have, if it may have one, and what the tenant has to know of it.
 *
 * @param host what the host has now
 */
export function translated(view: TenantView, kind: SyncedKind, source: KubeObject, host?: KubeObject): Translated {
  const descriptor = kindsOf(view.rules).of(kind)
  const translation = descriptor.toHost(source, view, host)
  if ('absent' in translation)
    return { object: undefined, told: translation.absent === undefined ? [] : [translation.absent], absent: true }
  if ('refused' in translation) return { object: undefined, told: [translation.refused] }
  const { annotations, told = [] } = translation
  const { object, missed, overruled } = stamp(descriptor, translation.object, source, view, annotations, host)
  recordFields(kind, object)
  const warnings = overruled.length === 0 ? told : [...told, notReplaced(overruled)]
  // ConfigMaps and Secrets are on the host only to be mounted: no program there needs their annotations or labels.
  return { object, told: missed.length === 0 || REFERRED.has(kind) ? warnings : [...warnings, notCarried(missed)] }
}

export function listed(items: readonly string[]): string {
  return items.slice(0, 10).join(', ') + (items.length > 10 ? ` and ${items.length - 10} more` : '')
}

function notReplaced(keys: readonly string[]): string {
  return `the host has set these labels and annotations itself, and its values stay there: ${listed(keys)}; use other keys`
}

function notCarried(keys: readonly string[]): string {
  return `programs of the host do not see these annotations and labels, because its operator has not allowed them: ${listed(keys)}`
}
