/**
 * Chooses the settings of a virtual cluster. The first candidate that is valid wins:
 * 1. the spec with the current version of its class;
 * 2. the unchanged spec with the version in `status.class`;
 * 3. the last valid spec, unless its class has changed since.
 */
import { collectClassDefaults } from '../api/class.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { InvalidSpecError } from '../api/errors.ts'
import { applyMinimumVersion } from '../api/kubernetes.ts'
import { listUnappliedFields } from '../api/spec-in-force.ts'
import type { UnappliedField, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { Desired } from '../lifecycle/plan.ts'
import type { ClassProblem, ResolvedSettings, Subject } from '../runtime/context.ts'
import { ConfigReferenceError } from '../runtime/settings/config-references.ts'
import { resolveSettings } from '../runtime/settings/resolve.ts'
import type { ValidSpec } from '../state/valid-specs.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { describeClass, digestSpec, isNew, type ClassReport } from './classes/choice.ts'
import type { ControllerContext } from './context.ts'

/** Many clusters may refer to one large object, and the memory budget counts that only once. */
const MAX_KEPT_AUTHENTICATION_BYTES = 32 << 10

export interface SettingsChoice extends Pick<Desired, 'spec' | 'problem'> {
  readonly settings?: ResolvedSettings
  readonly classReport?: ClassReport
  /** What to fall back to after a later edit. */
  readonly valid?: ValidSpec
  readonly unappliedFields?: readonly UnappliedField[]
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
  const current = await resolveCurrent(subject, resolve)
  const choice = typeof current === 'string' ? await resolvePrevious(context, subject, resolve, current) : current
  if (references.size === 0) runtime.stopReading()
  else runtime.references.retain(references)
  return choice
}

/** Returns the problem if the spec cannot be applied. */
async function resolveCurrent(subject: Subject, resolve: Resolve): Promise<SettingsChoice | string> {
  const { object, wantedClass } = subject
  const attempt = async (classReport?: ClassReport): Promise<SettingsChoice | string> => {
    const spec = classReport ? getEffectiveSpec(object, classReport.applied.defaults) : object.spec
    const resolved = await resolve(applyMinimumVersion(object, spec))
    if (resolved instanceof Error) return resolved.message
    const settings = { ...resolved, isMinimumVersion: spec.kubernetes?.version === undefined }
    const valid = toValidSpec(subject, settings, classReport)
    return { spec: 'current', problem: undefined, settings, valid, ...(classReport && { classReport }) }
  }
  if (wantedClass === undefined) return attempt()
  const inForce = object.status?.class?.name === object.spec.className ? object.status?.class : undefined
  if ('reason' in wantedClass)
    return inForce ? attempt(describeClass(object, inForce, wantedClass)) : `spec.className: ${wantedClass.message}`
  const result = await attempt(describeClass(object, wantedClass))
  const isSameVersion = inForce?.uid === wantedClass.uid && inForce.generation === wantedClass.generation
  if (typeof result !== 'string' || inForce === undefined || isSameVersion) return result
  const message = `the class "${wantedClass.name}" does not fit this virtual cluster: ${result}`
  // The escalation policy checks edits against the current version, so they must not run with an older one.
  if (inForce.specDigest !== undefined && inForce.specDigest !== digestSpec(object)) return `spec.className: ${message}`
  return attempt(describeClass(object, inForce, { reason: 'Conflict', message } satisfies ClassProblem))
}

function toValidSpec({ runtime }: Subject, settings: ResolvedSettings, classReport?: ClassReport): ValidSpec {
  const { init: _init, ...spec } = settings.spec
  const config = spec.authenticationFrom && settings.access.authentication?.config
  const isSmall = JSON.stringify(config ?? {}).length <= MAX_KEPT_AUTHENTICATION_BYTES
  return {
    uid: runtime.uid,
    spec,
    ...(classReport && { classDigest: digestJson(classReport.applied.defaults) }),
    ...(config && { authentication: isSmall ? config : { anonymous: { enabled: false } } }),
  }
}

async function resolvePrevious(
  { specs, classes }: ControllerContext,
  { object, runtime }: Subject,
  resolve: Resolve,
  problem: string,
): Promise<SettingsChoice> {
  const valid = runtime.unsavedSpec ?? specs.find(runtime.id, runtime.uid)
  if (valid === undefined) return { spec: 'none', problem }
  const { className = '' } = valid.spec
  const version = classes.informer?.get('', className)
  // The owner could otherwise keep the grants of the earlier version by leaving the spec invalid.
  if (
    version &&
    classes.getProblem(version) === undefined &&
    digestJson(collectClassDefaults(version)) !== valid.classDigest
  ) {
    const consequence = `The API server is stopped until this is corrected, because the class "${className}" has changed`
    return { spec: 'none', problem: `${problem}. ${consequence}` }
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
  if (settings instanceof Error) return { spec: 'none', problem }
  const unappliedFields = listUnappliedFields(object, valid.spec)
  return { spec: 'previous', problem, settings: { ...settings, isPrevious: true }, valid, unappliedFields }
}
