/** Predicts whether the manager rejects a VirtualCluster that the host accepts. Every dry run on a host ends here. */
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { isEverything, matchesLabels } from '../machinery/selector/labels.ts'
import { isReason } from '../machinery/status.ts'
import { collectClassDefaults, listDefaultClasses, type VirtualClusterClass } from '../manager/api/class.ts'
import { getEffectiveSpec, selectCreationFields } from '../manager/api/effective-spec.ts'
import type { ClassDefaults, VirtualCluster, VirtualClusterSpec } from '../manager/api/virtual-cluster.ts'
import { getNamespaceSelector } from '../manager/controller/classes/catalog.ts'
import { explainUnusableClass, findClassProblem } from '../manager/controller/classes/validation.ts'
import { describeMissingSource } from '../manager/fork/source.ts'
import { ASSUMED_ISOLATION, predictSpecProblem } from '../manager/runtime/settings/field-checks.ts'
import { CliError } from './errors.ts'
import type { Host } from './virtual-clusters.ts'

/** The real command would fail. Any other error of a prediction means that the host could not be read. */
export class PredictedFailureError extends CliError {}

export interface ClassInForce {
  readonly name: string
  readonly defaults: ClassDefaults
}

const createFailure = ({ metadata }: VirtualCluster, problem: string): PredictedFailureError =>
  new PredictedFailureError(`virtual cluster "${metadata.name!}" would fail: ${problem}`)

/** Warns about what the user may not read. @throws PredictedFailureError, StatusError, ConnectionError */
export async function checkPrediction(host: Host, object: VirtualCluster): Promise<void> {
  const warnIfForbidden = (what: string) => (error: unknown) => {
    if (!isReason(error, 'Forbidden')) throw error
    host.notify(`warning: ${what} is not checked: ${(error as Error).message}`)
    // A named class may supply the fields that these need.
    const { expose: _expose, serviceCIDR: _range, kubernetes: _kubernetes, ...independent } = object.spec
    return (object.spec.className ?? '') === '' ? object.spec : independent
  }
  const spec = await predictClass(host.client, object).then(
    (found) => predictSpec(object, found),
    warnIfForbidden('the class'),
  )
  checkSpec(object, spec)
  if (object.status === undefined) await checkSource(host.client, object, spec).catch(warnIfForbidden('spec.from'))
}

/** @throws PredictedFailureError */
export function checkSpec(object: VirtualCluster, spec: VirtualClusterSpec): void {
  const problem = predictSpecProblem({ ...object, spec }, Date.now())
  if (problem !== undefined) throw createFailure(object, problem)
}

export function predictSpec(object: VirtualCluster, found: ClassInForce | undefined): VirtualClusterSpec {
  const { defaults = {} } = found ?? {}
  const created = object.status === undefined && selectCreationFields(object, defaults)
  return { ...getEffectiveSpec(object, defaults), ...created }
}

/** @throws PredictedFailureError, StatusError, ConnectionError */
export async function predictClass(host: Client, object: VirtualCluster): Promise<ClassInForce | undefined> {
  const { spec, status, metadata } = object
  const namespace = metadata.namespace!
  const name =
    spec.className ?? (status === undefined ? await findDefaultClass(host, namespace) : status.class?.name) ?? ''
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
  if (unusable === undefined) return { name, defaults: collectClassDefaults(found!) }
  // A cluster keeps the version of the class that it has.
  if (inForce !== undefined) return inForce
  throw createFailure(object, `spec.className: ${unusable.message}`)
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

async function checkSource(host: Client, object: VirtualCluster, { from }: VirtualClusterSpec): Promise<void> {
  if (from === undefined) return
  const { name, namespace = object.metadata.namespace! } = from
  const source = await ignoreNotFound(host.get(resources.virtualclusters, name, { namespace }))
  if (source === undefined || source.metadata.deletionTimestamp !== undefined)
    throw createFailure(object, describeMissingSource(namespace, name))
}
