/**
 * Resolves a workload to one of its pods. Deployments and other workloads are not synced to the host; their pods are.
 */
import type { Client, Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { sameTemplate } from '../../controllers/deployment/rollout.ts'
import { controllerOf } from '../../controllers/meta.ts'
import { isTerminal } from '../../controllers/pods.ts'
import { workloads } from '../../controllers/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { CliError } from '../errors.ts'
import { refreshQuotaMessage } from './quota.ts'
import { tryReplicaSet, type Impersonate } from './replica-set-trial.ts'

const { deployments, replicasets } = resources
const { statefulsets, daemonsets, jobs, cronjobs, replicationcontrollers } = workloads
const WORKLOAD_RESOURCES = [deployments, statefulsets, daemonsets, jobs, cronjobs, replicasets, replicationcontrollers]

/** Returns the names that kubectl accepts for a kind. */
export function listKindNames({ group, version, resource, kind }: Resource): readonly string[] {
  const short = typeTable.resource(group, version, resource)?.shortNames ?? []
  return [kind.toLowerCase(), resource, `${kind.toLowerCase()}.${group}`, `${resource}.${group}`, ...short]
}

export function findWorkload(word: string): Resource | undefined {
  return WORKLOAD_RESOURCES.find((one) => listKindNames(one).includes(word.toLowerCase()))
}

export interface WorkloadState {
  /** The pod that most needs attention. */
  readonly name: string
  readonly count: number
  /** Why pods are missing. */
  readonly blockers: readonly string[]
}

/** @throws CliError when the workload has no pod */
export async function selectPod(
  tenant: Client,
  workload: Resource,
  at: { readonly namespace: string; readonly name: string },
  impersonate?: Impersonate,
): Promise<WorkloadState> {
  const { namespace, name } = at
  const top = { ...(await tenant.get(workload, name, { namespace })), kind: workload.kind }
  const [sets, runs, pods] = await Promise.all(
    [replicasets, jobs, resources.pods].map(async (one) =>
      (await tenant.list(one, { namespace })).items.map((item): KubeObject => ({ ...item, kind: one.kind })),
    ),
  )
  // The pods of a Deployment belong to ReplicaSets, and those of a CronJob to Jobs.
  const owners = new Map<string | undefined, KubeObject>([[top.metadata.uid, top]])
  const isOwn = (object: KubeObject): boolean => owners.has(controllerOf(object)?.uid ?? '')
  for (const between of [...sets!, ...runs!]) if (isOwn(between)) owners.set(between.metadata.uid, between)
  const found = pods!.filter(isOwn)
  const { items } = await tenant.list(resources.events, { namespace, fieldSelector: 'type=Warning' })
  const warnings = items
    .filter(({ involvedObject }) => owners.has(involvedObject.uid))
    .toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
  const causes = [...owners.values()].flatMap((owner) => explainMissingPods(owner, found, warnings))
  if (top.kind === 'Deployment')
    causes.unshift(...(await explainMissingSet(top, [...owners.values()], warnings, impersonate)))
  const blockers = await Promise.all(causes.map((cause) => refreshQuotaMessage(tenant, namespace, cause)))
  const pod = found.find((one) => !isHealthy(one)) ?? found[0]
  if (pod !== undefined) return { name: pod.metadata.name!, count: found.length, blockers }
  const why = blockers[0] ?? (warnings.at(-1)?.['message'] as string | undefined)
  throw new CliError(`${workload.kind} "${name}" has no pods${why === undefined ? '' : `: ${why}`}`)
}

/** The controller reports a rejected ReplicaSet in a condition and in an event, unless admission rejects those too. */
async function explainMissingSet(
  deployment: KubeObject,
  owners: readonly KubeObject[],
  warnings: readonly KubeObject[],
  impersonate: Impersonate | undefined,
): Promise<string[]> {
  const { spec, status = {}, metadata } = deployment
  const isCurrent = (one: KubeObject): boolean =>
    one.kind === 'ReplicaSet' && sameTemplate(one['spec'].template, spec.template)
  if (spec.paused === true || owners.some(isCurrent)) return []
  const isFailure = ({ reason }: KubeObject): boolean => reason === 'ReplicaSetCreateError'
  const reported = warnings.findLast(isFailure) ?? ((status.conditions ?? []) as readonly KubeObject[]).find(isFailure)
  const cause = reported?.['message'] ?? (impersonate && (await tryReplicaSet(impersonate, deployment)))
  return cause === undefined ? [] : [`Deployment ${metadata.name!} cannot create its ReplicaSet: ${cause}`]
}

/** A pod that admission rejected does not exist, so the reason is in a condition or an event of its controller. */
function explainMissingPods(owner: KubeObject, pods: readonly KubeObject[], warnings: readonly KubeObject[]): string[] {
  const { uid, name } = owner.metadata
  const active = pods.filter((pod) => controllerOf(pod)?.uid === uid && !isTerminal(pod))
  const missing = countWanted(owner) - active.length
  if (missing <= 0) return []
  const conditions = (owner['status']?.conditions ?? []) as readonly KubeObject[]
  const first = conditions.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
  const latest = warnings.findLast(
    ({ involvedObject, reason }) => involvedObject.uid === uid && reason === 'FailedCreate',
  )
  const cause = first === undefined || latest?.['lastTimestamp'] >= first['lastTransitionTime'] ? latest : first
  if (cause === undefined) return []
  return [`${owner.kind!} ${name!} cannot create ${missing} ${missing === 1 ? 'pod' : 'pods'}: ${cause['message']}`]
}

/** Returns how many pods a controller wants to own directly at this moment. */
function countWanted({ kind, spec, status = {} }: KubeObject): number {
  if (kind === 'Deployment' || kind === 'CronJob') return 0
  if (kind === 'DaemonSet') return status.desiredNumberScheduled ?? 0
  if (kind !== 'Job') return spec.replicas ?? 1
  const conditions = (status.conditions ?? []) as readonly KubeObject[]
  const isOver = conditions.some((one) => ['Complete', 'Failed'].includes(one['type']) && one['status'] === 'True')
  if (isOver || spec.suspend === true) return 0
  return Math.min(spec.parallelism ?? 1, (spec.completions ?? Infinity) - (status.succeeded ?? 0))
}

function isHealthy({ status }: KubeObject): boolean {
  const conditions = (status?.conditions ?? []) as readonly { readonly type: string; readonly status: string }[]
  return status?.phase === 'Succeeded' || conditions.some((one) => one.type === 'Ready' && one.status === 'True')
}
