/**
 * Reconcile step: finds the class of a virtual cluster, and gives the later steps the effective spec.
 *
 * `status.class` holds the version of the class that is in force. A cluster keeps that version, also across restarts of
 * the manager, until it has run with a newer one.
 */
import { createHash } from 'node:crypto'
import { equalJson } from '../../../machinery/equality.ts'
import { isObject } from '../../../machinery/json-value.ts'
import { formatLabelSelector } from '../../../machinery/selector/labels.ts'
import { collectClassDefaults } from '../../api/class.ts'
import {
  getEffectiveSpec,
  listOverrides,
  selectClassBoundFields,
  selectCreationFields,
} from '../../api/effective-spec.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import type { StateId } from '../../api/ids.ts'
import type { Reason } from '../../api/reasons.ts'
import type { AppliedClass, VirtualCluster } from '../../api/virtual-cluster.ts'
import type { IdentifiedState } from '../../state/identify.ts'
import { getNamespaceSelector } from '../classes/catalog.ts'
import type { ReconcileContext } from '../context.ts'

/** Why the current version of a class cannot be used. */
interface ClassProblem {
  readonly reason: Exclude<Reason<'ClassApplied'>, 'Applied'>
  readonly message: string
}

export interface ClassAssignment {
  readonly object: VirtualCluster
  /** Whether the manager has just written `spec.className`. */
  readonly isDefault: boolean
}

export interface ClassChoice {
  /** The VirtualCluster after the writes of this step. */
  readonly object: VirtualCluster
  /** Undefined for a virtual cluster without a class. */
  readonly wanted?: AppliedClass | ClassProblem
}

/**
 * Writes the default class into the spec of a VirtualCluster that no manager has seen yet, and writes it again after a
 * client has replaced the object with its original manifest. A failure must not be reported in the status, because the
 * cluster would then no longer count as new.
 */
export async function assignDefaultClass(context: ReconcileContext, cached: VirtualCluster): Promise<ClassAssignment> {
  const { statusWriter, classes } = context
  const object = statusWriter.getLatest(cached)
  const { spec, status, metadata } = object
  if (spec.className !== undefined) return { object, isDefault: false }
  const kept = status?.class?.default === true ? status.class.name : undefined
  const className = status === undefined ? await classes.findDefault(metadata.namespace!) : kept
  if (className === undefined) return { object, isDefault: false }
  return { object: await statusWriter.updateSpec(object, { className }), isDefault: true }
}

/** Looks up the class. A new virtual cluster is bound to it, and gets the fields that are fixed at creation. */
export async function chooseClass(
  context: ReconcileContext,
  { object, isDefault }: ClassAssignment,
  state: IdentifiedState,
): Promise<ClassChoice> {
  const { className = '' } = object.spec
  if (className === '') return { object }
  const wanted = await findVersion(context, object, className, isDefault)
  if ('reason' in wanted || !isNew(context, object, state)) return { object, wanted }
  const { statusWriter } = context
  // The CRD allows changes of the immutable fields only while the status shows a class and no endpoint.
  await reportClass(context, object, wanted)
  const latest = statusWriter.getLatest(object)
  // After a concurrent change of the spec, the old resource version makes the next write fail with a conflict.
  const current = latest.metadata.generation === object.metadata.generation ? latest : object
  const fields = selectCreationFields(current, wanted.defaults)
  return { object: Object.keys(fields).length === 0 ? current : await statusWriter.updateSpec(current, fields), wanted }
}

/**
 * A paused cluster no longer counts as new, so it would never get the fields that are fixed at creation.
 * @throws InvalidSpecError if a new virtual cluster cannot use its class yet
 */
export function requireClassIfNew(
  context: ReconcileContext,
  { object, wanted }: ClassChoice,
  state: IdentifiedState,
): void {
  if (wanted !== undefined && 'reason' in wanted && isNew(context, object, state))
    throw new InvalidSpecError(`spec.className: ${wanted.message}`)
}

/**
 * Stops the control plane of a cluster whose invalid spec keeps a changed class from being applied. Otherwise its owner
 * could keep the old grants. The pods stay, as they do after any change of a class.
 * @returns the error to report
 */
export async function stopIfClassOutdated(
  { classes, statusWriter, tracker }: ReconcileContext,
  object: VirtualCluster,
  id: StateId | undefined,
  error: InvalidSpecError,
): Promise<InvalidSpecError> {
  const inForce = statusWriter.getLatest(object).status?.class
  const current = inForce && classes.informer?.get('', inForce.name)
  if (inForce === undefined || current === undefined || id === undefined) return error
  if (classes.getProblem(current) !== undefined || equalJson(collectClassDefaults(current), inForce.defaults))
    return error
  if (tracker.running.has(id)) await tracker.stop(id)
  return new InvalidSpecError(
    `${error.message}. The API server is stopped until this is corrected, because the class "${inForce.name}" has changed`,
  )
}

/**
 * Calls `run` with the effective spec. If the class's current version cannot be used, the version in force stays.
 * @throws InvalidSpecError if the cluster has no version of the class to fall back to
 */
export async function runWithClass(
  context: ReconcileContext,
  object: VirtualCluster,
  { wanted }: ClassChoice,
  run: (effective: VirtualCluster) => Promise<void>,
): Promise<void> {
  const inForce = context.statusWriter.getLatest(object).status?.class
  if (wanted === undefined) {
    await run(object)
    if (inForce !== undefined) await context.statusWriter.updateClass(object, undefined)
    return
  }
  const runWith = ({ defaults }: AppliedClass) => run({ ...object, spec: getEffectiveSpec(object, defaults) })
  const fallback = inForce?.name === object.spec.className ? inForce : undefined
  let problem: ClassProblem
  if ('reason' in wanted) problem = wanted
  else {
    try {
      await runWith(wanted)
      return await reportClass(context, object, wanted)
    } catch (error) {
      if (!(error instanceof InvalidSpecError) || fallback === undefined || isSameVersion(fallback, wanted)) throw error
      problem = { reason: 'Conflict', message: `the class "${wanted.name}" does not fit this virtual cluster: ${error.message}` } // prettier-ignore
      // The escalation policy checks edits against the current version, so they must not run with an older one.
      if (fallback.specDigest !== undefined && fallback.specDigest !== digestSpec(object))
        throw new InvalidSpecError(`spec.className: ${problem.message}`)
    }
  }
  if (fallback === undefined) throw new InvalidSpecError(`spec.className: ${problem.message}`)
  await runWith(fallback)
  await reportClass(context, object, fallback, problem)
}

export async function findVersion(
  { classes }: ReconcileContext,
  { metadata, status }: VirtualCluster,
  name: string,
  isDefault: boolean,
): Promise<AppliedClass | ClassProblem> {
  if (classes.informer === undefined) return { reason: 'ClassNotFound', message: classes.explainUnavailable() }
  const found = await classes.find(name)
  const inForce = status?.class?.name === name ? status.class : undefined
  if (found === undefined)
    return { reason: 'ClassNotFound', message: `there is no VirtualClusterClass "${name}"; create it, or choose one from "kubectl get virtualclusterclasses"` } // prettier-ignore
  if (found.metadata.deletionTimestamp !== undefined && inForce === undefined)
    return { reason: 'ClassNotFound', message: `the class "${name}" is being deleted; choose another class` }
  if (!(await classes.selects(found, metadata.namespace!))) {
    const selector = formatLabelSelector(getNamespaceSelector(found))
    const message = `the class "${name}" is not allowed in namespace "${metadata.namespace!}", which does not match its namespaceSelector (${selector}); label the namespace, or choose another class`
    return { reason: 'NamespaceNotSelected', message }
  }
  const problem = classes.getProblem(found)
  if (problem !== undefined) return { reason: 'ClassInvalid', message: `the class "${name}" is invalid: ${problem}` }
  return {
    name,
    uid: found.metadata.uid!,
    generation: found.metadata.generation ?? 1,
    ...((isDefault || inForce?.default === true) && { default: true }),
    defaults: collectClassDefaults(found),
  }
}

/** Whether a virtual cluster has never run and starts empty. Existing data fixes the fields that it was created with. */
function isNew({ transfers }: ReconcileContext, object: VirtualCluster, { state }: IdentifiedState): boolean {
  const phase = object.status?.phase ?? 'Pending'
  return state === 'new' && (phase === 'Pending' || phase === 'Failed') && !transfers.isRestoreRequested(object)
}

const isSameVersion = (a: AppliedClass, b: AppliedClass): boolean => a.uid === b.uid && a.generation === b.generation

function digestSpec({ spec }: VirtualCluster): string {
  const sortKeys = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1))) : value
  return createHash('sha256')
    .update(JSON.stringify(selectClassBoundFields(spec), sortKeys))
    .digest('hex')
}

function reportClass(
  context: ReconcileContext,
  object: VirtualCluster,
  version: AppliedClass,
  problem?: ClassProblem,
): Promise<void> {
  const { statusWriter } = context
  const applied = { ...version, specDigest: digestSpec(object) }
  const inForce = `generation ${applied.generation} of the class "${applied.name}"`
  if (problem === undefined) {
    const overrides = listOverrides(object, applied.defaults)
    const except = overrides.length === 0 ? '' : `, except where the spec overrides it: ${overrides.join(', ')}`
    return statusWriter.updateClass(object, applied, [
      'ClassApplied',
      'True',
      'Applied',
      `${inForce} is in force${except}`,
    ])
  }
  const message = `${problem.message}. The virtual cluster keeps ${inForce}`
  if (statusWriter.getLatest(object).status?.conditions?.some((one) => one.message === message) !== true)
    context.event(object, 'Warning', 'ClassNotApplied', message)
  return statusWriter.updateClass(object, applied, ['ClassApplied', 'False', problem.reason, message])
}
