/**
 * Chooses the settings of a virtual cluster. The first candidate that is valid wins:
 * 1. the spec with the current version of its class;
 * 2. the spec with the fields of that version that fit, or with `status.class` if the version cannot be used at all;
 * 3. the last valid spec, unless its class has changed since.
 */
import { collectClassDefaults } from '../api/class.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { InvalidSpecError } from '../api/errors.ts'
import { applyMinimumVersion } from '../api/kubernetes.ts'
import { listUnappliedFields } from '../api/spec-in-force.ts'
import type { AppliedClass, ClassDefaults, VirtualCluster, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { Desired } from '../lifecycle/plan.ts'
import type { StatusFields } from '../lifecycle/status.ts'
import type { ClassProblem, ResolvedSettings, Subject } from '../runtime/context.ts'
import { ConfigReferenceError } from '../runtime/settings/config-references.ts'
import { resolveSettings } from '../runtime/settings/resolve.ts'
import type { ValidSpec } from '../state/valid-specs.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { describeClass, digestSpec, isNew, type ClassReport } from './classes/choice.ts'
import {
  digestHeldFields,
  fitDefaults,
  getFallback,
  keepValues,
  listWithdrawn,
  SERVER_PATH,
} from './classes/held-fields.ts'
import type { ControllerContext } from './context.ts'

/** Many clusters may refer to one large object, and the memory budget counts that only once. */
const MAX_KEPT_AUTHENTICATION_BYTES = 32 << 10

export interface SettingsChoice extends Pick<Desired, 'spec' | 'problem'> {
  readonly settings?: ResolvedSettings
  readonly classReport?: ClassReport
  /** What to fall back to after a later edit. */
  readonly valid?: ValidSpec
  /** What the status records about the spec in every state. */
  readonly fields?: Pick<StatusFields, 'unappliedFields' | 'invalidFields' | 'awaitedVersion'>
}

type Resolve = (spec: VirtualClusterSpec) => Promise<ResolvedSettings | InvalidSpecError>

export async function chooseSettings(context: ControllerContext, subject: Subject): Promise<SettingsChoice> {
  const { object, state, runtime, wantedClass } = subject
  if (wantedClass !== undefined && 'reason' in wantedClass && isNew(context, object, state))
    return { spec: 'unbound', problem: `spec.className: ${wantedClass.message}` }
  const references = new Set<string>()
  const resolve: Resolve = (spec) =>
    resolveSettings(context, { ...subject, object: { ...object, spec } }, references).catch((error: unknown) => {
      if (error instanceof InvalidSpecError) return error
      throw error
    })
  const current = await resolveCurrent(context, subject, resolve)
  const choice =
    current instanceof InvalidSpecError ? await resolvePrevious(context, subject, resolve, current) : current
  if (references.size === 0) runtime.stopReading()
  else runtime.references.retain(references)
  return choice
}

/** Returns the problem if the spec cannot be applied. */
async function resolveCurrent(
  { classes }: ControllerContext,
  subject: Subject,
  resolve: Resolve,
): Promise<SettingsChoice | InvalidSpecError> {
  const { object, wantedClass } = subject
  const attempt = async (defaults?: ClassDefaults): Promise<ResolvedSettings | InvalidSpecError> => {
    const spec = defaults ? getEffectiveSpec(object, defaults) : object.spec
    const resolved = await resolve(applyMinimumVersion(object, spec))
    if (resolved instanceof Error) return resolved
    return { ...resolved, isMinimumVersion: spec.kubernetes?.version === undefined }
  }
  /** @param judged the defaults that the cluster has taken as far as it can */
  const choose = (
    settings: ResolvedSettings | InvalidSpecError,
    classReport?: ClassReport,
    judged?: ClassDefaults,
    awaitedVersion?: string,
  ) => {
    if (settings instanceof InvalidSpecError) return settings
    const valid = toValidSpec(subject, settings, judged)
    const fields = { awaitedVersion }
    return {
      spec: 'current',
      problem: undefined,
      settings,
      valid,
      fields,
      ...(classReport && { classReport }),
    } as const
  }
  if (wantedClass === undefined) return choose(await attempt())
  const inForce = object.status?.class?.name === object.spec.className ? object.status?.class : undefined

  if ('reason' in wantedClass) {
    if (inForce === undefined || hasWithdrawnValues(classes, inForce)) return rejectClass(wantedClass.message)
    const kept = cancelUnservedMove(object, inForce)
    return choose(await attempt(kept.defaults), describeClass(object, kept, wantedClass), kept.defaults)
  }

  const fit = await fitDefaults(object, inForce, wantedClass.defaults, attempt)
  if (fit instanceof InvalidSpecError) return fit
  const { result, defaults, heldBack, causes } = fit
  if (heldBack.length === 0) return choose(result, describeClass(object, wantedClass), defaults)
  const message = `the class "${wantedClass.name}" does not fit this virtual cluster: ${causes.map((cause) => cause.message).join('; ')}`
  const partial = { ...inForce!, defaults, heldBack, heldBackDigest: digestHeldFields(object, heldBack) }
  if (listWithdrawn(partial, wantedClass.defaults).length > 0) return rejectClass(message, causes)
  if (isEditUnchecked(object, inForce!, heldBack))
    return rejectClass(
      `${message}. The edit of the spec cannot run with the earlier ${heldBack.join(', ')}; resolve the conflict, or undo the edit`,
      causes,
    )
  const report = describeClass(object, partial, { reason: 'Conflict', message } satisfies ClassProblem)
  return choose(result, report, wantedClass.defaults, findAwaitedVersion(causes))
}

const findAwaitedVersion = (causes: readonly InvalidSpecError[]): string | undefined =>
  causes.find(({ awaitedVersion }) => awaitedVersion !== undefined)?.awaitedVersion

function rejectClass(problem: string, causes: readonly InvalidSpecError[] = []): InvalidSpecError {
  const fields = [...new Set(['className', ...causes.flatMap((cause) => cause.fields)])]
  return new InvalidSpecError(`spec.className: ${problem}`, { fields, awaitedVersion: findAwaitedVersion(causes) })
}

/** A move cannot be undone, so a stopped cluster starts none while its class cannot confirm it. */
function cancelUnservedMove(object: VirtualCluster, inForce: AppliedClass): AppliedClass {
  if (inForce.unserved?.includes(SERVER_PATH) !== true) return inForce
  const defaults = keepValues(inForce.defaults, getFallback(object, inForce), [SERVER_PATH])
  return { ...inForce, defaults, heldBack: [...new Set([...(inForce.heldBack ?? []), SERVER_PATH])] }
}

function hasWithdrawnValues(classes: ControllerContext['classes'], applied: AppliedClass | undefined): boolean {
  const current = applied && classes.informer?.get('', applied.name)
  return current !== undefined && listWithdrawn(applied!, collectClassDefaults(current)).length > 0
}

/**
 * The escalation policy checks an edit against the current version of the class. So an edit must neither cause a conflict,
 * nor be merged with a value that is held back.
 */
function isEditUnchecked(object: VirtualCluster, inForce: AppliedClass, heldBack: readonly string[]): boolean {
  const { specDigest, heldBack: before = [], heldBackDigest } = inForce
  const guarded = heldBack.filter((path) => path !== SERVER_PATH)
  if (guarded.length === 0 || specDigest === undefined || specDigest === digestSpec(object)) return false
  return guarded.some((path) => !before.includes(path)) || heldBackDigest !== digestHeldFields(object, before)
}

function toValidSpec({ runtime }: Subject, settings: ResolvedSettings, defaults?: ClassDefaults): ValidSpec {
  const { init: _init, ...spec } = settings.spec
  const config = spec.authenticationFrom && settings.access.authentication?.config
  const isSmall = JSON.stringify(config ?? {}).length <= MAX_KEPT_AUTHENTICATION_BYTES
  return {
    uid: runtime.uid,
    spec,
    ...(defaults && { classDigest: digestJson(defaults) }),
    ...(config && { authentication: isSmall ? config : { anonymous: { enabled: false } } }),
  }
}

function hasClassChanged(classes: ControllerContext['classes'], object: VirtualCluster, valid: ValidSpec): boolean {
  const { className = '' } = valid.spec
  if (className === '' || classes.informer === undefined) return false
  const version = classes.informer.get('', className)
  // A paused cluster that names another class does not keep this one from being deleted.
  if (version === undefined) return className !== object.spec.className
  if (classes.getProblem(version) !== undefined) return hasWithdrawnValues(classes, object.status?.class)
  return digestJson(collectClassDefaults(version)) !== valid.classDigest
}

async function resolvePrevious(
  { specs, classes }: ControllerContext,
  { object, runtime }: Subject,
  resolve: Resolve,
  { message: problem, fields: invalidFields, awaitedVersion }: InvalidSpecError,
): Promise<SettingsChoice> {
  const none = { spec: 'none', problem, fields: { awaitedVersion } } as const
  const valid = runtime.unsavedSpec ?? specs.find(runtime.id, runtime.uid)
  if (valid === undefined) return none
  // The owner could otherwise keep the grants of the earlier version by leaving the spec invalid.
  if (hasClassChanged(classes, object, valid)) {
    const consequence = `The API server is stopped until this is corrected, because the class "${valid.spec.className!}" has changed`
    return { ...none, problem: `${problem}. ${consequence}` }
  }
  // A revocation must not wait for the correction of another field.
  const { credentialsVersion } = object.spec
  const { authenticationFrom, ...spec } = {
    ...valid.spec,
    ...(credentialsVersion !== undefined && { credentialsVersion }),
    // The last valid spec may name an API server that has never become ready.
    ...(object.status?.version !== undefined && { kubernetes: object.status.kubernetes ?? {} }),
  }
  let settings = await resolve({ ...spec, ...(authenticationFrom && { authenticationFrom }) })
  if (settings instanceof Error && authenticationFrom !== undefined) {
    // Deleting the object revokes its issuers, but lifts no restriction of anonymous requests.
    const revoked = settings.cause instanceof ConfigReferenceError && { jwt: [] }
    settings = await resolve({ ...spec, authentication: { ...valid.authentication, ...revoked } })
  }
  if (settings instanceof Error) return none
  const fields = { unappliedFields: listUnappliedFields(object, valid.spec), invalidFields, awaitedVersion }
  return { spec: 'previous', problem, settings: { ...settings, isPrevious: true }, valid, fields }
}
