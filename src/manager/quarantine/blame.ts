/**
 * Decides which virtual clusters are blamed for an exit of the manager. Pure.
 *
 * The cluster whose turn it was gets a strike. Without one, the recently active clusters become suspects, and each further
 * exit halves them: one half starts at once, and the other after a delay. A strike then needs both observations, that the
 * manager ran without the last suspect and that it exited with it. A manager that exits by its own fault therefore
 * quarantines nobody.
 */
import type { Strike, Suspicion } from '../api/quarantine.ts'

/** Bounds the writes of a report, and the exits that the bisection takes. */
export const MAX_SUSPECTS = 32

export interface ClusterReference {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

export interface WatchedCluster extends ClusterReference {
  /** Whether its control plane runs in this process. Otherwise only its syncer does. */
  readonly isPacked: boolean
  /** Whether the quarantine has stopped its syncer, so that only its reconciliation runs in this process. */
  readonly isUnsynced?: boolean
  /** For a suspect: whether it waits for its start, has started at once, or has started after its delay. */
  readonly trial?: 'waiting' | 'started' | 'started-late' | undefined
}

export interface Incident {
  readonly id: string
  readonly time: string
  readonly cause: Strike['cause']
  /** The only cluster that has run in the current callback. */
  readonly culprit?: { readonly cluster: WatchedCluster; readonly work: Strike['work'] } | undefined
  /** The clusters that have had a turn in this process or are suspects, the most recent first. */
  readonly clusters: readonly WatchedCluster[]
}

/** A merge patch for `status.quarantine`. */
export interface Finding extends ClusterReference {
  readonly patch: { readonly strikes?: Readonly<Record<string, Strike>>; readonly suspicion?: Suspicion | null }
}

export function blame({ id, time, cause, culprit, clusters }: Incident): Finding[] {
  const find = ({ namespace, name, uid }: ClusterReference, patch: Finding['patch']): Finding => ({
    namespace,
    name,
    uid,
    patch,
  })
  const strike = ({ isPacked, isUnsynced }: WatchedCluster, seen: Strike['work']): Record<string, Strike> => {
    const work = isUnsynced === true ? 'Reconcile' : seen === 'ControlPlane' && !isPacked ? 'Sync' : seen
    return { [id]: { time, cause, work } }
  }
  if (culprit !== undefined) return [find(culprit.cluster, { strikes: strike(culprit.cluster, culprit.work) })]

  const running = clusters.filter(({ trial }) => trial !== 'waiting')
  const tried = running.filter(({ trial }) => trial !== undefined)
  const suspects = (tried.length > 0 ? tried : running).slice(0, MAX_SUSPECTS)
  const isProven = tried.length === 1 && tried[0]!.trial === 'started-late'
  // The most recent cluster is the most likely cause, so the first round delays only that one.
  const delayedCount = tried.length > 0 ? Math.ceil(suspects.length / 2) : 1
  return [
    ...suspects.map((cluster, i) =>
      find(cluster, {
        suspicion: { time, delayed: i < delayedCount },
        ...(isProven && { strikes: strike(cluster, 'ControlPlane') }),
      }),
    ),
    ...clusters.filter(({ trial }) => trial === 'waiting').map((cluster) => find(cluster, { suspicion: null })),
  ]
}
