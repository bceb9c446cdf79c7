/**
 * Finds the class of a virtual cluster.
 *
 * `status.class` holds the version of the class that is in force. A cluster keeps that version, also across restarts of
 * the manager, until it has taken a newer one. held-fields.ts decides about a version that fits only in part.
 */
import { digestJson } from '../../../machinery/json-digest.ts'
import { collectClassDefaults } from '../../api/class.ts'
import {
  getEffectiveSpec,
  listOverrides,
  selectClassBoundFields,
  selectCreationFields,
} from '../../api/effective-spec.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import type { StateId } from '../../api/ids.ts'
import { readStop } from '../../api/lifecycle.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { AppliedClass, VirtualCluster } from '../../api/virtual-cluster.ts'
import type { IdentifiedState } from '../../state/identify.ts'
import { keepValues } from './held-fields.ts'
import { explainUnusableClass } from './validation.ts'
import type { ClassProblem } from '../../runtime/context.ts'
import { resources } from '../../../client/resources.ts'
import { applyMinimumVersion } from '../../api/kubernetes.ts'
import type { RestoreTarget } from '../../backup/transfers.ts'
import { describeTarget } from '../../runtime/actions/copy.ts'
import type { ControllerContext } from '../context.ts'
import { hasPhase } from '../../api/readiness.ts'
import type { StatusUpdate } from '../../runtime/status-writer.ts'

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
export async function assignDefaultClass(context: ControllerContext, cached: VirtualCluster): Promise<ClassAssignment> {
  const { statusWriter, classes } = context
  const object = statusWriter.getLatest(cached)
  const { spec, status, metadata } = object
  if (spec.className !== undefined) return { object, isDefault: false }
  const kept = status?.class?.default === true ? status.class.name : undefined
  const isSeen = hasPhase(object) && status?.classPending !== true
  const className = isSeen ? kept : await classes.findDefault(metadata.namespace!)
  if (className === undefined) return { object, isDefault: false }
  return { object: await statusWriter.updateSpec(object, { className }), isDefault: true }
}

/** Looks up the class. A new virtual cluster is bound to it, and gets the fields that are fixed at creation. @param record writes the binding */
export async function chooseClass(
  context: ControllerContext,
  { object, isDefault }: ClassAssignment,
  state: IdentifiedState,
  record: (update: StatusUpdate) => Promise<void>,
): Promise<ClassChoice> {
  const { className = '' } = object.spec
  if (className === '') return { object }
  const wanted = await findVersion(context, object, className, isDefault)
  context.trials.beginStep(state.id)
  if ('reason' in wanted || !isNew(context, object, state)) return { object, wanted }
  const { statusWriter } = context
  // The CRD allows changes of the immutable fields only while the status shows a class and no endpoint.
  const { applied, condition } = describeClass(object, wanted)
  const phase = statusWriter.getLatest(object).status?.phase ?? 'Pending'
  await record({ fields: { phase, class: applied }, conditions: { ClassApplied: condition } })
  context.trials.beginStep(state.id)
  const latest = statusWriter.getLatest(object)
  // After a concurrent change of the spec, the old resource version makes the next write fail with a conflict.
  const current = latest.metadata.generation === object.metadata.generation ? latest : object
  const fields = selectCreationFields(current, wanted.defaults)
  return { object: Object.keys(fields).length === 0 ? current : await statusWriter.updateSpec(current, fields), wanted }
}

/** Reads the spec and the class again, because the client decides how long its upload takes. @throws InvalidSpecError */
export async function findRestoreTarget(
  context: ControllerContext,
  requested: VirtualCluster,
  id: StateId,
): Promise<RestoreTarget> {
  const { namespace = '', name = '' } = requested.metadata
  const object = await context.host.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
  if (object.metadata.uid !== requested.metadata.uid)
    throw new InvalidSpecError('the virtual cluster was recreated during the upload; restore again')
  const { className = '' } = object.spec
  const describe = (spec: VirtualCluster['spec']): RestoreTarget => ({
    ...describeTarget(context, { ...object, spec }, id),
    object: { ...object, spec: applyMinimumVersion(object, spec) },
  })
  if (className === '') return describe(object.spec)
  let version = await findVersion(context, object, className, false)
  if ('reason' in version) {
    if (object.status?.class?.name !== className)
      throw new InvalidSpecError(`spec.className of VirtualCluster ${namespace}/${name}: ${version.message}`)
    version = object.status.class
  }
  const { defaults = {}, heldBack = [] } = object.status?.class?.name === className ? object.status.class : {}
  return describe(getEffectiveSpec(object, keepValues(version.defaults, defaults, heldBack)))
}

async function findVersion(
  { classes }: ControllerContext,
  { metadata, status }: VirtualCluster,
  name: string,
  isDefault: boolean,
): Promise<AppliedClass | ClassProblem> {
  if (classes.informer === undefined) return { reason: 'ClassNotFound', message: classes.explainUnavailable() }
  const found = await classes.find(name)
  const inForce = status?.class?.name === name ? status.class : undefined
  const namespace = metadata.namespace!
  const unusable = explainUnusableClass(found, {
    name,
    namespace,
    isInForce: inForce !== undefined,
    isSelected: found !== undefined && (await classes.selects(found, namespace)),
    problem: found && classes.getProblem(found),
  })
  if (unusable !== undefined) return unusable
  const { uid, generation = 1 } = found!.metadata
  return {
    name,
    uid: uid!,
    generation,
    ...((isDefault || inForce?.default === true) && { default: true }),
    defaults: collectClassDefaults(found!),
  }
}

/** Whether a virtual cluster has never run and starts empty. Existing data fixes the fields that it was created with. */
export function isNew({ transfers }: ControllerContext, object: VirtualCluster, { state }: IdentifiedState): boolean {
  const phase = object.status?.phase ?? 'Pending'
  // A pause has ended the creation, also if the resume fails.
  if (readStop(object.status) !== undefined) return false
  const isQuarantined = object.status?.conditions?.some(
    ({ type, reason }) => type === 'Ready' && reason === 'Quarantined',
  )
  const hasNotStarted = phase === 'Pending' || phase === 'Failed' || (phase === 'Waiting' && isQuarantined === true)
  return state === 'new' && hasNotStarted && !transfers.awaiting.has(object)
}

export const digestSpec = ({ spec }: VirtualCluster): string => digestJson(selectClassBoundFields(spec))

/** `status.class` and the condition ClassApplied. */
export interface ClassReport {
  readonly applied: AppliedClass
  readonly condition: ConditionUpdate
}

/** @param problem why `version` is not the current one */
export function describeClass(object: VirtualCluster, version: AppliedClass, problem?: ClassProblem): ClassReport {
  const applied = { ...version, specDigest: digestSpec(object) }
  const inForce = `generation ${applied.generation} of the class "${applied.name}"`
  if (problem !== undefined) {
    const kept =
      problem.reason === 'Conflict'
        ? `holds back ${applied.heldBack!.join(', ')}, and takes the other fields of the class`
        : `keeps ${inForce}`
    const message = `${problem.message}. The virtual cluster ${kept}`
    return { applied, condition: ['ClassApplied', 'False', problem.reason, message] }
  }
  const overrides = listOverrides(object, applied.defaults)
  const except = overrides.length === 0 ? '' : `, except where the spec overrides it: ${overrides.join(', ')}`
  return { applied, condition: ['ClassApplied', 'True', 'Applied', `${inForce} is in force${except}`] }
}
