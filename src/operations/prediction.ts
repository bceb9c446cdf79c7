/** Predicts whether the manager rejects a VirtualCluster that the host accepts. Every dry run on a host ends here, and so does the check before a write. */
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { isEverything, matchesLabels } from '../machinery/selector/labels.ts'
import { isReason } from '../machinery/status.ts'
import { readCapabilities } from '../manager/api/capabilities.ts'
import { collectClassDefaults, listDefaultClasses, type VirtualClusterClass } from '../manager/api/class.ts'
import { shortenMessage } from '../manager/api/conditions.ts'
import { getEffectiveSpec, selectCreationFields } from '../manager/api/effective-spec.ts'
import { InvalidSpecError } from '../manager/api/errors.ts'
import { hasPhase } from '../manager/api/readiness.ts'
import {
  STATE_ANNOTATION,
  type AppliedClass,
  type ClassDefaults,
  type VirtualCluster,
  type VirtualClusterSpec,
} from '../manager/api/virtual-cluster.ts'
import { getNamespaceSelector } from '../manager/controller/classes/catalog.ts'
import { keepValues } from '../manager/controller/classes/held-fields.ts'
import { explainUnusableClass, findClassProblem } from '../manager/controller/classes/validation.ts'
import { InitError } from '../manager/init/content.ts'
import { ASSUMED_ISOLATION, predictSpecProblem, type HostFacts } from '../manager/runtime/settings/field-checks.ts'
import { isAllowed } from './access.ts'
import { printAuditWarning } from './audit-notes.ts'
import {
  checkForkPolicy,
  checkKubeconfigSecret,
  checkServiceName,
  checkSource,
  readHostRanges,
} from './dry-run/host-objects.ts'
import type { Change } from './dry-run/init.ts'
import { References } from './dry-run/references.ts'
import { CliError } from './errors.ts'
import { isNamespaceUnserved, listActiveLeases } from './manager-liveness.ts'
import type { Host } from './virtual-clusters.ts'

/** The real command would fail. Any other error of a prediction means that the host could not be read. */
export class PredictedFailureError extends CliError {}

export interface ClassInForce {
  readonly name: string
  readonly defaults: ClassDefaults
}

const createFailure = ({ metadata }: VirtualCluster, problem: string): PredictedFailureError =>
  new PredictedFailureError(`virtual cluster "${metadata.name!}" would fail: ${shortenMessage(problem)}`)

/** Runs a check, and returns undefined if it cannot read what it needs. */
type Attempt = <T>(subject: string, check: () => Promise<T>) => Promise<T | undefined>

/** @param onUnchecked gets each error that says nothing about the spec */
const createAttempt =
  (object: VirtualCluster, onUnchecked: (subject: string, error: unknown) => void): Attempt =>
  (subject, check) =>
    check().catch((error: unknown) => {
      if (error instanceof InvalidSpecError || error instanceof InitError) throw createFailure(object, error.message)
      if (error instanceof PredictedFailureError) throw error
      onUnchecked(subject, error)
      return undefined
    })

/** The check of a dry run, which warns about what the user may not read. @throws PredictedFailureError, StatusError, ConnectionError */
export async function checkPrediction(host: Host, object: VirtualCluster, change: Change): Promise<void> {
  const attempt = createAttempt(object, (subject, error) => {
    if (!isReason(error, 'Forbidden')) throw error
    host.notify(`warning: ${subject} is not checked: ${(error as Error).message}`)
  })
  await runChecks(
    host,
    object,
    change,
    attempt,
    await attempt('the class', () => predictWithClass(host.client, object)),
  )
}

/**
 * The same checks before a write. They report only a definite failure, because the manager checks the rest afterwards.
 * @throws PredictedFailureError
 */
export async function checkBeforeWrite(host: Host, object: VirtualCluster, change: Change): Promise<void> {
  const quiet = { ...host, notify: () => undefined }
  const attempt = createAttempt(object, () => undefined)
  try {
    const wanted = await attempt('the class', () => predictWithClass(host.client, object))
    await runChecks(quiet, object, { ...change, needsCertainty: true }, attempt, chooseCheckedSpec(object, wanted))
  } catch (error) {
    if (!(error instanceof PredictedFailureError)) throw error
    const isInvalid = change.existing?.status?.conditions?.some(
      ({ type, status }) => type === 'SpecValid' && status === 'False',
    )
    const advice = ' The stored spec is invalid too, so correct it in the same upgrade; the value null removes a field.'
    throw new PredictedFailureError(error.message, error.code, `Nothing was changed.${isInvalid ? advice : ''}`)
  }
}

/** A cluster keeps the version of its class that is in force if the current one does not fit. Any user can read that version. */
function chooseCheckedSpec(
  object: VirtualCluster,
  wanted: VirtualClusterSpec | undefined,
): VirtualClusterSpec | undefined {
  const inForce = object.status?.class?.name
  if (inForce === undefined || inForce !== (object.spec.className ?? inForce)) return wanted
  const fits = wanted !== undefined && predictSpecProblem({ ...object, spec: wanted }, Date.now()) === undefined
  return fits ? wanted : getEffectiveSpec(object)
}

/** @param spec the effective spec, unless the class cannot be read */
async function runChecks(
  host: Host,
  object: VirtualCluster,
  change: Change,
  attempt: Attempt,
  spec: VirtualClusterSpec | undefined,
): Promise<void> {
  const { client } = host
  const isNew = !hasPhase(object)
  // A class may supply the fields that these need, and a new cluster may get the default class.
  const { expose: _expose, serviceCIDR: _range, kubernetes: _kubernetes, ...independent } = object.spec
  const { className = isNew ? undefined : '' } = object.spec
  const isComplete = spec !== undefined || className === ''
  const effective = { ...object, spec: spec ?? (isComplete ? object.spec : independent) }
  // Without `spec.kubernetes`, the version in the status would look like a move to the own API server.
  const { status: _status, ...unstarted } = effective
  printAuditWarning(host, object, effective.spec)
  const facts = await readFacts(client, effective, attempt)
  if (isComplete) checkSpec(object, effective.spec, facts)
  else checkSpec(unstarted, independent, { ...facts, capabilities: undefined })
  if (facts.capabilities === undefined) {
    const problem = predictSpecProblem(effective, Date.now(), { capabilities: { sandbox: false, nodeServices: false } })
    if (problem !== undefined)
      host.notify(`warning: the manager's options cannot be read, and their defaults would cause a failure: ${problem}`)
  }
  // A VirtualCluster that names its data continues with it, and copies nothing.
  if (isNew && effective.spec.from !== undefined && object.metadata.annotations?.[STATE_ANNOTATION] === undefined) {
    await attempt('spec.from', () => checkSource(client, effective))
    await attempt('the admission policy for forks', () => checkForkPolicy(client, effective))
  }
  if (isNew) {
    await attempt('the name of the kubeconfig Secret', () => checkKubeconfigSecret(client, object))
    await attempt('the name of the Service', () => checkServiceName(client, object))
  }
  if (effective.spec.init === undefined) return
  const { checkInitContent } = await import('./dry-run/init.ts')
  await attempt('spec.init', () => checkInitContent(host, effective, change))
}

/** The command confirms the source of a class with a patch, which the host checks like an own `spec.from`. */
async function predictWithClass(host: Client, object: VirtualCluster): Promise<VirtualClusterSpec> {
  const found = await predictClass(host, object)
  const spec = predictSpec(object, found)
  const from = found?.defaults.from
  if (from === undefined || spec.from !== undefined || hasPhase(object)) return spec
  const { name = '', namespace = '' } = object.metadata
  const problem = `it cannot fork the source of the class "${found!.name}"`
  if (!(await isAllowed(host, { verb: 'patch', namespace, name })))
    throw createFailure(object, `${problem}, because you may not patch virtualclusters in namespace "${namespace}"`)
  const confirmed = { ...object, metadata: { name, namespace }, spec: { className: found!.name, from } }
  await host.create(resources.virtualclusters, confirmed, { namespace, dryRun: true }).catch((error: unknown) => {
    throw isReason(error, 'Forbidden') || isReason(error, 'Invalid')
      ? createFailure(object, `${problem}: ${(error as Error).message}`)
      : error
  })
  return { ...spec, from }
}

/** @param object has the effective spec */
async function readFacts(host: Client, object: VirtualCluster, attempt: Attempt): Promise<HostFacts> {
  const { authenticationFrom, serviceCIDR } = object.spec
  const namespace = object.metadata.namespace!
  const managers = (await listActiveLeases(host)).map(readCapabilities)
  const responsible = managers.filter((one) => one?.namespaces?.includes(namespace) !== false)
  if (managers.length > 0 && responsible.length === 0 && (await isNamespaceUnserved(host, namespace)))
    throw createFailure(object, `no manager serves the namespace "${namespace}"; select another one with -n`)
  const text =
    authenticationFrom &&
    (await attempt('spec.authenticationFrom', () => new References(host, namespace).read(authenticationFrom)))
  if (text instanceof Error) throw createFailure(object, `spec.authenticationFrom: ${text.message}`)
  const hasNewRange = serviceCIDR !== undefined && object.status?.state === undefined
  return {
    capabilities: responsible.length === 1 ? responsible[0] : undefined,
    ranges: hasNewRange ? await attempt('spec.serviceCIDR', () => readHostRanges(host)) : undefined,
    authentication: text,
  }
}

/** @throws PredictedFailureError */
export function checkSpec(object: VirtualCluster, spec: VirtualClusterSpec, facts?: HostFacts): void {
  const problem = predictSpecProblem({ ...object, spec }, Date.now(), facts)
  if (problem !== undefined) throw createFailure(object, problem)
}

export function predictSpec(object: VirtualCluster, found: ClassInForce | undefined): VirtualClusterSpec {
  const { defaults = {} } = found ?? {}
  const created = !hasPhase(object) && selectCreationFields(object, defaults)
  return { ...getEffectiveSpec(object, defaults), ...created }
}

/** @throws PredictedFailureError, StatusError, ConnectionError */
export async function predictClass(host: Client, object: VirtualCluster): Promise<ClassInForce | undefined> {
  const { spec, status, metadata } = object
  const namespace = metadata.namespace!
  const name =
    spec.className ?? (hasPhase(object) ? status?.class?.name : await findDefaultClass(host, namespace)) ?? ''
  if (name === '') return undefined
  const found = await ignoreNotFound(host.get<VirtualClusterClass>(resources.virtualclusterclasses, name))
  const inForce = status?.class?.name === name ? status.class : undefined
  const unusable = explainUnusableClass(found, {
    name,
    namespace,
    isInForce: inForce !== undefined,
    isSelected: found !== undefined && (await selects(host, found, namespace)),
    problem: found && findClassProblem(found.spec, { isolation: ASSUMED_ISOLATION, rules: {} }),
  })
  if (unusable === undefined) return { name, defaults: predictDefaults(object, inForce, collectClassDefaults(found!)) }
  // A cluster keeps the version of the class that it has.
  if (inForce !== undefined) return inForce
  throw createFailure(object, `spec.className: ${unusable.message}`)
}

/** A cluster keeps the fields that it holds back, unless the edit needs the new values. */
function predictDefaults(
  object: VirtualCluster,
  inForce: AppliedClass | undefined,
  wanted: ClassDefaults,
): ClassDefaults {
  if (inForce?.heldBack === undefined) return wanted
  const kept = keepValues(wanted, inForce.defaults, inForce.heldBack)
  const fits = (defaults: ClassDefaults): boolean =>
    predictSpecProblem({ ...object, spec: getEffectiveSpec(object, defaults) }, Date.now()) === undefined
  return fits(kept) || !fits(wanted) ? kept : wanted
}

async function findDefaultClass(host: Client, namespace: string): Promise<string | undefined> {
  const classes = await ignoreNotFound(host.list<VirtualClusterClass>(resources.virtualclusterclasses))
  for (const candidate of listDefaultClasses(classes?.items ?? []))
    if (await selects(host, candidate, namespace)) return candidate.metadata.name
  return undefined
}

/** A command creates a missing namespace without labels of its own. */
async function selects(host: Client, found: VirtualClusterClass, name: string): Promise<boolean> {
  const selector = getNamespaceSelector(found)
  if (isEverything(selector)) return true
  const namespace = await ignoreNotFound(host.get(resources.namespaces, name))
  return matchesLabels(selector, namespace?.metadata.labels ?? { 'kubernetes.io/metadata.name': name })
}
