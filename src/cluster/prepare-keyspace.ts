/** Brings a cluster's keyspace into the state from which it starts: opened or restored, adapted after a fork, and resumed. */
import { bootstrapEntries, DEFAULT_SERVICE_CIDR } from '../apiserver/bootstrap/entries.ts'
import type { Range } from '../store/contract.ts'
import type { ClusterOptions } from './contract.ts'
import { IDENTITY_KEY } from './pki/identity.ts'
import { openRange } from './storage/keyspace.ts'
import { prepareResume } from './storage/resume.ts'
import { checkObservedRevision } from './storage/revision-check.ts'

interface PreparedKeyspace {
  readonly range: Range
  /** Whether the revision was raised to one that clients have already seen. */
  readonly revisionAdvanced: boolean
}

/** @throws StaleStateError if the stored state is older than `options.seen` allows */
export async function prepareKeyspace(options: ClusterOptions): Promise<PreparedKeyspace> {
  const range = await openOrRestoreRange(options, options.serviceCidr ?? DEFAULT_SERVICE_CIDR)
  // Only the keyspace of a fork that has never started has data and no identity.
  if (options.incoming?.copy !== true && range.revision > 1 && range.latest(IDENTITY_KEY) === undefined) {
    const { adaptFork } = await import('./backup/fork.ts')
    await adaptFork(range, {
      hostedServices: options.serviceHost !== undefined,
      ownsServiceCidr: options.ownsServiceCidr === true,
    })
  }
  const revisionAdvanced = options.seen !== undefined && checkObservedRevision(range, options.seen)
  if (options.pausedAt !== undefined)
    await prepareResume(range, { since: options.pausedAt, until: options.runtime.now() }, options.mixed === true)
  return { range, revisionAdvanced }
}

async function openOrRestoreRange(
  { runtime, id, seen, incoming, serviceHost, ownsServiceCidr = false }: ClusterOptions,
  serviceCidr: string,
): Promise<Range> {
  const { store } = runtime
  if (incoming === undefined) return openRange(store, id, serviceCidr)
  const { restore } = await import('./backup/restore.ts')
  const base = bootstrapEntries({ serviceCidr })
  const range = await restore(
    { store, id, base, seen: seen?.revision ?? 0 },
    { ...incoming, hostedServices: serviceHost !== undefined, ownsServiceCidr },
  )
  await incoming.done?.()
  return range
}
