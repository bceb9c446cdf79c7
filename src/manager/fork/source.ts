/** Finds the state that a fork copies, and decides whether it may be copied now. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { InvalidSpecError } from '../api/errors.ts'
import type { ForkSource } from '../api/fork.ts'
import { toStateId, type StateId } from '../api/ids.ts'
import { STATE_ANNOTATION, type VirtualCluster } from '../api/virtual-cluster.ts'
import { explainUncheckedFork } from '../escalation/fork-policy.ts'
import { keyOf, type StateRegistry } from '../state/registry.ts'
import { describeOutdatedCopy, explainOutdated, type RevisionSources } from '../state/outdated.ts'

/** The host checks the permissions once, so an object must not be kept waiting until after they were revoked. */
const AUTHORIZED_FOR_MS = 3_600_000

/** The source may still appear or get its data back, so the fork is tried again. */
export class SourceMissingError extends InvalidSpecError {}

export const describeMissingSource = (namespace: string, name: string): string =>
  `spec.from: there is no virtual cluster "${name}" in namespace "${namespace}"; create it, or correct the field`

export interface SourceLookup extends RevisionSources {
  readonly host: Client
  readonly states: StateRegistry
  now(): number
}

export interface Source {
  readonly object: VirtualCluster
  /** Undefined if this manager has no state of the source. */
  readonly id: StateId | undefined
}

/** Whether the manager is applying `spec.init`, or is about to for the first time. */
export function isInitializing(source: VirtualCluster): boolean {
  const { phase, conditions } = source.status ?? {}
  if ((phase !== 'Running' && phase !== 'Pending') || getEffectiveSpec(source).init === undefined) return false
  const find = (wanted: string) => conditions?.find(({ type }) => type === wanted)
  const initialized = find('Initialized')
  return initialized === undefined ? find('Ready')?.status !== 'True' : initialized.reason === 'Initializing'
}

/** @throws InvalidSpecError */
export async function findSource(
  lookup: SourceLookup,
  fork: VirtualCluster,
  { name, namespace = fork.metadata.namespace! }: ForkSource,
): Promise<Source> {
  const { host, states, now } = lookup
  if (`${namespace}/${name}` === keyOf(fork))
    throw new InvalidSpecError('spec.from names the virtual cluster itself; name another one')
  const unchecked = await explainUncheckedFork(host, fork)
  if (unchecked !== undefined) throw new InvalidSpecError(`spec.from: ${unchecked}`)
  if (now() - Date.parse(fork.metadata.creationTimestamp!) > AUTHORIZED_FOR_MS)
    throw new InvalidSpecError(
      'spec.from: the source was not copied within an hour after this object was created, so its permissions must be checked again; delete and recreate the virtual cluster',
    )
  const object = await ignoreNotFound(host.get<VirtualCluster>(resources.virtualclusters, name, { namespace }))
  if (object === undefined || object.metadata.deletionTimestamp !== undefined)
    throw new SourceMissingError(describeMissingSource(namespace, name))
  // The owner of the source can write its annotation, but not the manager's record.
  const named = toStateId(object.metadata.annotations?.[STATE_ANNOTATION] ?? '')
  const { id } = states.getCreationSettings(object, named)
  const outdated = id && (await explainOutdated(lookup, object, id))
  if (outdated !== undefined)
    throw new SourceMissingError(`spec.from: ${describeOutdatedCopy(keyOf(object), outdated)}`)
  return { object, id }
}
