/** The steps that create and update share: defaults, validation, generation, warnings. */
import type { Call, CustomResource, ServedResource } from '../../contract.ts'
import { limitErrors, type FieldError } from '../../../machinery/field.ts'
import { withKnownDefaults } from '../../../machinery/codec/spec-cache.ts'
import { finalizerWarnings, validateMetadata } from '../../../machinery/kinds/index.ts'
import type { KindRules } from '../../../machinery/kinds/contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { validateByTable } from '../../../machinery/types/check.ts'
import type { Steps } from '../../../machinery/schema/index.ts'
import { errors } from '../../../machinery/status.ts'
import { equalJson, equalMembers } from '../../../machinery/equality.ts'
import { convert, versionOf } from '../versions/convert.ts'
import type { Core } from '../core.ts'
import { groupKind, rulesOf, warn } from '../core.ts'
import { equalInSteps } from '../json.ts'
import { isNormalized } from '../../large/offload.ts'
import { runSteps } from '../steps.ts'
import { orderFields } from '../stored.ts'
import { timestamp } from '../../../machinery/codec/times.ts'

/**
 * Converts a decoded object from the served version to the working version: pruned, defaulted and in stored order. The
 * caller owns the object, which may be mutated.
 * @param old the stored object, in the working version
 */
export function prepareObject(core: Core, served: ServedResource, object: KubeObject, old?: KubeObject): KubeObject {
  const { custom } = served
  if (custom !== undefined) {
    object.apiVersion = versionOf(served)
    object.kind = served.info.kind
    if (!isNormalized(object)) {
      custom.prune(object)
      custom.defaults(object)
    }
    return orderFields(object, served.info.kind, object.apiVersion)
  }
  const storage = core.catalog.storage(served)
  object.apiVersion ??= versionOf(served)
  object.kind ??= served.info.kind
  const { defaultStatus } = rulesOf(storage)
  if (defaultStatus !== undefined && old !== undefined && isOfSpec(object, old)) {
    defaultStatus(object)
    return orderFields(object, storage.info.kind, object.apiVersion)
  }
  return applyDefaults(storage, object, () => timestamp(core.now()))
}

/** Whether the spec is shared with a stored object, which is already defaulted. */
function isOfSpec(object: KubeObject, old: KubeObject): boolean {
  return object['spec'] !== undefined && object['spec'] === old['spec'] && object.apiVersion === old.apiVersion
}

const NO_RULES: KindRules = {}

/** Converts a built-in object to the version of `storage` and defaults it: by the version that it was written in. */
export function applyDefaults(storage: ServedResource, object: KubeObject, now: () => string): KubeObject {
  const version = versionOf(storage)
  const { defaults, defaultStatus } = isNormalized(object) ? NO_RULES : rulesOf(storage)
  const foreign = object.apiVersion !== version
  if (foreign) defaults?.(object, now)
  const converted = orderFields(convert(object, version), storage.info.kind, version)
  if (foreign || defaults === undefined) return converted
  if (defaultStatus === undefined) defaults(converted, now)
  else
    withKnownDefaults(
      converted,
      () => defaults(converted, now),
      () => defaultStatus(converted),
    )
  return converted
}

/** A custom resource that a webhook or policy changed is pruned and defaulted again. */
export function pruneAndDefault({ custom }: ServedResource, object: KubeObject): void {
  custom?.prune(object)
  custom?.defaults(object)
}

const UNLEGACY: ReadonlySet<string> = new Set([
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'admissionregistration.k8s.io',
])

/** Rules of metadata for an object of a resource. */
export function metadataRules(
  served: ServedResource,
  { name: rule, legacyFinalizers = true }: KindRules,
  object: KubeObject,
): Parameters<typeof validateMetadata>[1] {
  const nameRule = typeof rule === 'function' ? (name: string) => rule(name, object) : rule
  return {
    namespaced: served.info.namespaced,
    ...(nameRule === undefined ? {} : { nameRule }),
    legacyFinalizers: legacyFinalizers && served.custom === undefined && !UNLEGACY.has(served.info.group),
  }
}

/** Returns all errors in the content of a built-in object. */
export function contentErrors(
  call: Pick<Call, 'seat'>,
  served: ServedResource,
  rules: KindRules,
  object: KubeObject,
  old?: KubeObject,
): FieldError[] | Promise<FieldError[]> {
  if (rules.validateInSteps !== undefined) return runSteps(rules.validateInSteps(object, old), call.seat)
  if (rules.validate !== undefined) return rules.validate(object, old)
  return served.info.type === undefined ? [] : validateByTable(object, served.info.type)
}

/** Returns the errors of a custom resource outside its `metadata`. Ratcheted errors become warnings. */
export function customErrors(
  call: Call,
  custom: CustomResource,
  object: KubeObject,
  old: KubeObject | undefined,
  metadata: readonly FieldError[],
  part?: 'status',
): FieldError[] | Promise<FieldError[]> {
  const ratcheted = (error: FieldError): void => warn(call, `${error.field}: ${error.message}`)
  return custom.validate(object, { old, part, metadata, ratcheted, seat: call.seat })
}

/** Upstream's CRD server, a part of kube-apiserver, does not deduplicate errors that several checks found. */
const VERBOSE = 'apiextensions.k8s.io'

/** @throws StatusError 422 if there are errors. An error that several checks found is reported once. */
export function throwIfInvalid(served: ServedResource, name: string, list: readonly FieldError[]): void {
  if (list.length === 0) return
  if (served.info.group === VERBOSE) throw errors.invalid(groupKind(served), name, list)
  const seen = new Set<string>()
  const once = limitErrors(list).filter(({ type, field, message }) => {
    const text = `${type} ${field} ${message}`
    return !seen.has(text) && seen.add(text)
  })
  throw errors.invalid(groupKind(served), name, once)
}

/** Removes identical owner references, with a warning. */
export function dedupeOwners(call: Call, object: KubeObject, afterAdmission = false): void {
  const owners = object.metadata.ownerReferences
  if (owners === undefined || owners.length < 2) return
  const kept: typeof owners = []
  const twice: string[] = []
  const seen = new Set<string>()
  for (const owner of owners) {
    const text = JSON.stringify([
      owner.apiVersion,
      owner.kind,
      owner.name,
      owner.uid,
      owner.controller,
      owner.blockOwnerDeletion,
    ])
    if (seen.has(text)) twice.push(owner.uid)
    else kept.push(owner)
    seen.add(text)
  }
  if (twice.length === 0) return
  object.metadata.ownerReferences = kept
  const uids = twice.join(', ')
  warn(
    call,
    afterAdmission
      ? `.metadata.ownerReferences contains duplicate entries after mutating admission happens; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids}`
      : `.metadata.ownerReferences contains duplicate entries; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids}`,
  )
}

/** Adds the warnings of a write. */
export function addWarnings(call: Call, served: ServedResource, object: KubeObject, old: KubeObject | undefined): void {
  if (call.warnings === undefined) return
  const deprecation = served.custom?.deprecationWarning
  if (deprecation !== undefined) warn(call, deprecation)
  if (served.custom !== undefined) {
    for (const text of finalizerWarnings(object.metadata.finalizers, old?.metadata.finalizers)) warn(call, text)
    return
  }
  for (const text of rulesOf(served).warnings?.(object, old) ?? []) warn(call, text)
}

const IDENTITY: ReadonlySet<string> = new Set(['metadata', 'status', 'kind', 'apiVersion'])
const TYPE: ReadonlySet<string> = new Set(['metadata', 'kind', 'apiVersion'])

/** Like {@link isUnchanged}, for objects with many members. */
export function* isUnchangedInSteps(object: KubeObject, old: KubeObject): Steps<boolean> {
  const [now, before] = [object.metadata, old.metadata] as Record<string, unknown>[]
  return (yield* equalInSteps(object, old, META)) && (yield* equalInSteps(now!, before!, VOLATILE))
}

/** Like {@link bumpsGeneration}, for objects with many members. */
export function* bumpsGenerationInSteps(served: ServedResource, object: KubeObject, old: KubeObject): Steps<boolean> {
  const { generation } = rulesOf(served)
  if (served.custom === undefined && generation !== undefined) return bumpsGeneration(served, object, old)
  return !(yield* equalInSteps(object, old, served.custom?.hasStatus === false ? TYPE : IDENTITY))
}

/** Whether the part that `metadata.generation` counts has changed. */
export function bumpsGeneration(served: ServedResource, object: KubeObject, old: KubeObject): boolean {
  if (served.custom !== undefined) return !equalMembers(object, old, served.custom.hasStatus ? IDENTITY : TYPE)
  const { generation } = rulesOf(served)
  if (generation === false) return false
  if (generation === undefined) return !equalMembers(object, old, IDENTITY)
  return !equalJson(generation(object), generation(old))
}

const META: ReadonlySet<string> = new Set(['metadata'])
const VOLATILE: ReadonlySet<string> = new Set(['resourceVersion', 'managedFields'])

/** Whether a write is a no-op. */
export function isUnchanged(object: KubeObject, old: KubeObject): boolean {
  return (
    equalMembers(object, old, META) &&
    equalMembers(object.metadata as Record<string, unknown>, old.metadata as Record<string, unknown>, VOLATILE)
  )
}
