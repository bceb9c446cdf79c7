/** Translates a tenant object of any kind: the host's patches, the kind's own translation, then the syncer's metadata. */
import type { KubeObject } from '../../machinery/object.ts'
import { describeOmittedKeys, type OmittedKeys } from '../translate/key-limits.ts'
import { applyMetadata } from '../translate/last-applied.ts'
import { recordFields } from './host-additions.ts'
import { dropForeignHostNames } from './publishing/allowed-host-names.ts'
import type { TenantView } from '../types.ts'
import { kindsOf, type SyncedKind } from './registry.ts'
import { traitsOf } from './traits.ts'
import {
  patchForHost,
  readReferences,
  type PatchResult,
  type PatchScope,
  type PatchStep,
} from '../translate/patches.ts'
import { describePatched, translateFailure, translatePatched } from './patched.ts'
import { WorkBudgetError } from '../../machinery/work-budget.ts'
import { tryTranslation } from '../translate/budget.ts'

export const MAX_WARNINGS = 32
const MAX_WARNING_LENGTH = 4096

export interface TranslationResult {
  readonly object: KubeObject | undefined
  /** Warnings for the tenant. Without `object`, the reason why there is none. */
  readonly warnings: readonly string[]
  /** Whether an existing host object is deleted. */
  readonly absent?: boolean
  /** Whether `spec.isolation.limits` keeps the object off the host. */
  readonly isHeldBack?: true
  /** Whether the translation has exceeded its work budget or its size limit. */
  readonly isOverBudget?: true
  /** The labels and annotations that `object` lacks because of their limits. */
  readonly omitted?: OmittedKeys
}

/**
 * Returns the desired host object of a tenant object, if it may have one, and the warnings for the tenant.
 *
 * @param host the current host object
 */
export function translateToHost(
  view: TenantView,
  kind: SyncedKind,
  source: KubeObject,
  host?: KubeObject,
): TranslationResult {
  const result = tryTranslation(() => translate(view, kind, source, host))
  if (!(result instanceof WorkBudgetError))
    return result.warnings.length === 0 ? result : { ...result, warnings: limitWarnings(result.warnings) }
  return { object: undefined, warnings: [result.message], absent: false, isOverBudget: true }
}

/** Each warning becomes an event, and an object can have one for each item of a list. */
function limitWarnings(warnings: readonly string[]): string[] {
  const shown = warnings
    .slice(0, MAX_WARNINGS)
    .map((text) => (text.length > MAX_WARNING_LENGTH ? `${text.slice(0, MAX_WARNING_LENGTH)} [truncated]` : text))
  const more = warnings.length - shown.length
  return more === 0 ? shown : [...shown, `the object has ${more} more warnings: correct the others to see them`]
}

function translate(view: TenantView, kind: SyncedKind, source: KubeObject, host?: KubeObject): TranslationResult {
  const descriptor = kindsOf(view.rules).of(kind)
  const { object: patched, failure } = applyPatches(view, kind, source)
  const translation =
    failure !== undefined
      ? translateFailure(failure, source, host)
      : patched === source
        ? descriptor.toHost(source, view, host)
        : translatePatched(descriptor, view, { source, patched }, host)
  if ('absent' in translation)
    return { object: undefined, warnings: translation.absent === undefined ? [] : [translation.absent], absent: true }
  if ('rejected' in translation) return { object: undefined, warnings: [translation.rejected] }
  const complete = (one: KubeObject): KubeObject => descriptor.addDefaults?.(one, source, view) ?? one
  const exceeded = host === undefined ? descriptor.checkAdmission?.(complete(patched), view) : undefined
  if (exceeded !== undefined) {
    const warning =
      patched === source
        ? `the object is held back from the host: ${exceeded}; create it again within these limits`
        : describePatched(exceeded)
    return { object: undefined, warnings: [warning], isHeldBack: true }
  }
  const { annotations } = translation
  const cleaned = dropForeignHostNames(view, patched)
  const {
    object,
    droppedKeys: missed,
    overruled,
    omitted,
  } = applyMetadata(descriptor, translation.object, cleaned?.object ?? patched, view, annotations, host)
  recordFields(kind, object)
  const own = [...(translation.warnings ?? []), ...(cleaned?.warnings ?? []), ...describeOmittedKeys(omitted)]
  const warnings = overruled.length === 0 ? own : [...own, describeHostOwnedKeys(overruled)]
  // ConfigMaps and Secrets are on the host only to be mounted: no program there needs their annotations or labels.
  return {
    // The last-applied record has no defaults, so later translations neither remove nor change them.
    object: host === undefined ? complete(object) : object,
    omitted,
    warnings:
      missed.length === 0 || traitsOf(kind).isSyncedOnReference === true
        ? warnings
        : [...warnings, describeHiddenKeys(missed)],
  }
}

/** Returns a tenant object as its translation reads it. Objects that the syncer generates enforce isolation, and are not patched. */
export function applyPatches(
  scope: PatchScope,
  kind: SyncedKind,
  source: KubeObject,
  steps?: PatchStep[],
): PatchResult {
  if (scope.rules.patches.length === 0 || traitsOf(kind).generated?.has(source.metadata.name!) === true)
    return { object: source }
  return patchForHost(scope, kindsOf(scope.rules).of(kind), source, steps)
}

/** Returns the IP addresses to which the host object of a tenant object routes traffic. */
export function listAddresses(scope: PatchScope, kind: SyncedKind, source: KubeObject): readonly string[] {
  const descriptor = kindsOf(scope.rules).of(kind)
  return descriptor.addresses === undefined ? [] : readReferences(scope, descriptor, source, descriptor.addresses)
}

export function formatList(items: readonly string[]): string {
  return items.slice(0, 10).join(', ') + (items.length > 10 ? ` and ${items.length - 10} more` : '')
}

function describeHostOwnedKeys(keys: readonly string[]): string {
  return `the host has set these labels and annotations itself, and its values stay there: ${formatList(keys)}; use other keys`
}

function describeHiddenKeys(keys: readonly string[]): string {
  return `these annotations and labels are hidden from host controllers, because the host rules do not allow them: ${formatList(keys)}`
}
