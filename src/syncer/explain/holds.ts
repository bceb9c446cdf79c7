/** What keeps an object from doing on the host what its tenant wants of it: sentences. */
import type { KubeObject } from '../../machinery/object.ts'
import { isApplied, touchedSince } from '../applied.ts'
import type { Upward } from '../contract.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../kinds.ts'
import { awaitedResources, waitsForScheduler } from '../kinds/pod/binding.ts'
import { keepHostAdditions } from '../merge/host-additions.ts'
import { renameReferences, type ReferredKind } from '../references.ts'
import type { Known } from './explanation.ts'
import { parseJson } from '../../machinery/codec/json.ts'

/** Why objects of a kind may have no place on the host. */
const UNWANTED: Partial<Readonly<Record<SyncedKind, string>>> = {
  Service: "it is the virtual cluster's own API server, which the manager serves",
  ConfigMap: 'nothing that is on the host needs it: it stays in the virtual cluster',
  Secret: 'nothing that is on the host needs it: it stays in the virtual cluster',
  PodDisruptionBudget: 'it is about no pods yet',
  EndpointSlice: 'the host makes the endpoints of this Service by itself',
}

export function holdsOf(known: Known): string[] {
  const { kind, object, host, wanted } = known
  const ending = endingOf(object)
  if (!wanted) return [...ending, UNWANTED[kind] ?? 'it stays in the virtual cluster']
  if (host === undefined) return [...ending, ...absence(known)]
  if (identityOf(host)?.uid !== object.metadata.uid)
    return [...ending, 'the host still has the object that had this name before: that goes first']
  return [
    ...ending,
    ...underWay(known, host),
    ...saidOf({ ...known, events: known.events.host, who: 'the host' }, host),
  ]
}

export function endingOf({ metadata }: KubeObject): string[] {
  const { deletionTimestamp, finalizers = [] } = metadata
  if (deletionTimestamp === undefined) return []
  return [`it is being deleted${finalizers.length === 0 ? '' : `, and waits for ${finalizers.join(', ')}`}`]
}

/** Why it is not on the host. */
function absence({ kind, object, view, missing, translated, events }: Known): string[] {
  if (kind === 'Pod' && waitsForScheduler(object, view.rules))
    return [`it waits for the scheduler ${object['spec'].schedulerName}, which is to run in the virtual cluster`]
  const awaited = kind === 'Pod' ? awaitedResources(object, view) : []
  if (awaited.length > 0) {
    const conditions: readonly Condition[] = object['status']?.conditions ?? []
    const why = conditions.find(({ type }) => type === 'PodScheduled')?.message
    return [`the virtual cluster places it, for ${awaited.join(', ')} of its own${why === undefined ? '' : `: ${why}`}`]
  }
  if (translated.object === undefined)
    return translated.told.length > 0 ? [...translated.told] : ['something that it needs is not on the host yet']
  if (missing !== undefined) return [missing]
  const refusals = events.tenant
    .filter(({ reason }) => reason === 'SyncError')
    .map((event) => event['message'] as string)
  if (refusals.length > 0) return [`the host refuses it: ${refusals.at(-1)!}`]
  return ['the manager has not carried it to the host yet']
}

/** What the syncer has still to write. */
function underWay({ kind, descriptor, object, view, translated }: Known, host: KubeObject): string[] {
  const out: string[] = []
  const desired = translated.object
  if (desired !== undefined && !isApplied(desired, host)) {
    const change = descriptor.change(keepHostAdditions(kind, desired, host), host, touchedSince(desired, host))
    if (change !== undefined) out.push(`the host has not yet what was changed of ${partsOf(change.body)}`)
  }
  const back = descriptor.toTenant?.(object, host, view) ?? {}
  if (isNews(back)) out.push('the virtual cluster does not show yet what the host says')
  return out
}

const partsOf = (body: Record<string, unknown>): string =>
  Object.entries(body)
    .flatMap(([part, value]) => (part === 'spec' ? Object.keys(value as object).map((key) => `spec.${key}`) : [part]))
    .join(', ')

const isNews = ({ bind, status, statusPatch, patch }: Upward): boolean =>
  [bind, status, statusPatch, patch].some((part) => part !== undefined)

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
}

interface Said extends Pick<Known, 'kind' | 'object' | 'there'> {
  /** Of who runs it, the oldest first. */
  readonly events: readonly KubeObject[]
  /** Who runs it. */
  readonly who: 'the host' | 'the virtual cluster'
}

/** What the cluster itself says that runs it. `there` is the object as that cluster has it. */
export function saidOf(said: Said, there: KubeObject): string[] {
  const { kind, who, events } = said
  const status = (there['status'] ?? {}) as KubeObject['status']
  const conditions = (status.conditions ?? []) as Condition[]
  if (kind === 'Pod') return ofPod(said, there, conditions)
  if (kind === 'PersistentVolumeClaim')
    return status.phase === 'Bound' ? [] : [`${who} has no volume for it yet${latest(events)}`]
  if (kind === 'Service')
    return there['spec'].type === 'LoadBalancer' && (status.loadBalancer?.ingress ?? []).length === 0
      ? [`${who} has given it no load balancer yet${latest(events)}`]
      : []
  return conditions
    .filter((one) => one.status === 'False')
    .map(
      ({ type, reason, message }) =>
        `${who} says that it is not ${type}: ${[reason, message].filter(Boolean).join(': ')}`,
    )
}

function latest(events: readonly KubeObject[]): string {
  const message = events.at(-1)?.['message'] as string | undefined
  return message === undefined ? '' : `: ${message}`
}

function ofPod({ object, there, who }: Said, host: KubeObject, conditions: readonly Condition[]): string[] {
  const { phase, message, reason, containerStatuses = [], initContainerStatuses = [] } = host['status'] ?? {}
  if (phase === 'Succeeded') return []
  if (phase === 'Failed')
    return [`it has failed: ${[reason, message].filter(Boolean).join(': ') || 'see its containers'}`]
  const out: string[] = []
  const scheduled = conditions.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') out.push(`${who} does not schedule it: ${scheduled.message ?? scheduled.reason}`)
  if (phase !== 'Running') out.push(...lacking(object, there))
  for (const { name, state } of [...initContainerStatuses, ...containerStatuses])
    if (state?.waiting !== undefined)
      out.push(`container ${name} waits: ${[state.waiting.reason, state.waiting.message].filter(Boolean).join(': ')}`)
  for (const { conditionType } of object['spec'].readinessGates ?? [])
    if (conditions.find(({ type }) => type === conditionType)?.status !== 'True')
      out.push(`its readiness gate ${conditionType} is not True`)
  return out
}

/** What a pod refers to and cannot do without, where it is not on the host. */
function lacking({ metadata, spec }: KubeObject, there: Known['there']): string[] {
  const needed = parseJson(
    JSON.stringify(spec, (_, value: { optional?: boolean } | null) => (value?.optional === true ? undefined : value)),
  ) as KubeObject['spec']
  const found = new Map<string, string>()
  renameReferences(needed, (kind: ReferredKind, name) => {
    const where = there(kind, name)
    const what = `${kind} ${metadata.namespace!}/${name}`
    if (where === 'nowhere') found.set(what, `it waits for ${what}, which is not there`)
    else if (where === 'tenant') found.set(what, `it waits for ${what}, which is not on the host yet`)
    return name
  })
  return [...found.values()]
}

/** Where an object is that a pod refers to. */
export type There = (kind: ReferredKind, name: string) => 'nowhere' | 'tenant' | 'host'
