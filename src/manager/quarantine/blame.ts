/**
 * Decides which virtual clusters are blamed for an exit or for long blocks. Pure.
 *
 * The cluster that has caused an exit gets a strike. Without one, the likely causes become suspects.
 *
 * In a manager without workers, each further crash or stall halves the suspects: one half starts at once, and the other after
 * a delay. A strike then needs both observations, that the manager ran without the last suspect and that it exited with it. A
 * manager that exits by its own fault therefore quarantines nobody. With workers, the supervisor separates the suspects
 * until one is alone in a worker.
 */
import type { QuarantineStatus, Strike, Suspicion } from '../api/quarantine.ts'
import type { ClusterReference, Culprit, Evidence, WatchedCluster } from './evidence.ts'
import type { Block } from './protocol.ts'

/** The suspects of a crash, of which busy time and memory are no sign. Bounds the writes of a report, and the bisection. */
export const MAX_CRASH_SUSPECTS = 32
/** The suspects of any other exit, and of every exit of a worker. */
export const MAX_SUSPECTS = 4

/** A change of `status.quarantine`. Its strikes are added, and its suspicion replaces the earlier one. */
export interface Finding extends ClusterReference {
  readonly patch: { readonly strikes?: Readonly<Record<string, Strike>>; readonly suspicion?: Suspicion | null }
}

export interface WorkerExit {
  readonly worker: string
  /** What the supervisor knows. Undefined for a signal from outside, and for a frozen worker. */
  readonly cause: Strike['cause'] | undefined
  /** Whether the worker is the one that the suspects share. */
  readonly isIsolated: boolean
  readonly now: number
}

const toFinding = ({ namespace, name, uid }: ClusterReference, patch: Finding['patch']): Finding => ({
  namespace,
  name,
  uid,
  patch,
})

function giveStrike({ cluster, work: seen }: Culprit, id: string, strike: Omit<Strike, 'work'>): Finding {
  const work = cluster.isUnsynced === true ? 'Reconcile' : seen === 'ControlPlane' && !cluster.isPacked ? 'Sync' : seen
  return toFinding(cluster, { strikes: { [id]: { ...strike, work } } })
}

/**
 * Blames a series of long blocks. Without a culprit, the cluster that had the latest turn before each becomes a suspect, which
 * moves it away from the other clusters of a worker.
 */
export function blameBlocks(
  { cluster, work }: Block,
  id: string,
  series: Pick<Strike, 'time' | 'blocks' | 'worker'>,
): Finding {
  if (work !== undefined) return giveStrike({ cluster, work }, id, { ...series, cause: 'Stall' })
  const delayed = series.worker !== undefined && cluster.trial === 'started-late'
  return toFinding(cluster, { suspicion: { ...series, delayed } })
}

/** Blames the exit of a manager without workers, or of a worker whose supervisor has ended too. */
export function blameManager(evidence: Evidence, now: number): Finding[] {
  const { id, worker, cause, symptom, culprit, ranked, onTrial } = evidence
  const time = new Date(now).toISOString()
  if (worker !== undefined)
    return blameWorker({ ...evidence, isAlone: false }, { worker, cause, isIsolated: false, now })
  const likelyCause = cause ?? symptom
  // A healthy manager was killed, and every cluster is needed back at once.
  if (likelyCause === undefined)
    return ranked.map((cluster) => toFinding(cluster, { suspicion: { time, delayed: false } }))

  const strike = (one: Culprit): Finding => giveStrike(one, id, { time: evidence.time, cause: likelyCause })
  if (culprit !== undefined && (cause !== undefined || symptom === 'OutOfMemory')) return [strike(culprit)]
  const { suspects, delayedCount, isProven } =
    cause === undefined ? delayFirst(evidence) : bisect([...ranked, ...onTrial])
  return [
    ...suspects.map((cluster, i) =>
      toFinding(cluster, {
        suspicion: { time, delayed: i < delayedCount },
        ...(isProven && i === 0 && strike({ cluster, work: 'ControlPlane' }).patch),
      }),
    ),
    ...onTrial.filter(({ trial }) => trial === 'waiting').map((cluster) => toFinding(cluster, { suspicion: null })),
  ]
}

interface Round {
  readonly suspects: readonly WatchedCluster[]
  readonly delayedCount: number
  /** Whether the first suspect gets a strike. */
  readonly isProven: boolean
}

function bisect(clusters: readonly WatchedCluster[]): Round {
  const running = clusters.filter(({ trial }) => trial !== 'waiting')
  const tried = running.filter(({ trial }) => trial !== undefined)
  const suspects = (tried.length > 0 ? tried : running).slice(0, MAX_CRASH_SUSPECTS)
  return {
    suspects,
    // The first cluster is the most likely cause, so the first round delays only that one.
    delayedCount: tried.length > 0 ? Math.ceil(suspects.length / 2) : 1,
    isProven: tried.length === 1 && tried[0]!.trial === 'started-late',
  }
}

/** The exit may have been a signal from outside, so a strike also needs the growth to be the suspect's own. */
const delayFirst = ({ ranked, symptom, isDominant }: Evidence): Round => ({
  suspects: ranked,
  delayedCount: 1,
  isProven: symptom === 'OutOfMemory' && isDominant && ranked[0]?.trial === 'started-late',
})

export function blameWorker(evidence: Evidence, exit: WorkerExit): Finding[] {
  const { worker, isIsolated } = exit
  const time = new Date(exit.now).toISOString()
  const cause = evidence.cause ?? exit.cause
  const [first] = evidence.ranked
  // A large step explains no other exit than one for lack of memory.
  const seen = evidence.cause !== undefined || cause === 'OutOfMemory' ? evidence.culprit : undefined
  const culprit =
    seen ?? (evidence.isAlone && first !== undefined ? { cluster: first, work: 'ControlPlane' } : undefined)
  if (cause !== undefined && culprit !== undefined) return [giveStrike(culprit, evidence.id, { time, cause, worker })]
  return evidence.ranked.slice(0, MAX_SUSPECTS).map((cluster) => {
    const delayed = cluster.trial === 'started-late' || (cluster === first && isIsolated && cause !== undefined)
    return toFinding(cluster, { suspicion: { time, delayed, worker } })
  })
}

/** Returns the status that the host has once the finding is reported. */
export function applyFinding(status: QuarantineStatus | undefined, { patch }: Finding): QuarantineStatus {
  const strikes = patch.strikes === undefined ? status?.strikes : { ...status?.strikes, ...patch.strikes }
  const suspicion = patch.suspicion === undefined ? status?.suspicion : patch.suspicion
  return { ...(strikes && { strikes }), ...(suspicion && { suspicion }) }
}

/** Returns the fields of a log line, with each cluster as `namespace/name`. */
export function nameBlamed(findings: readonly Finding[]): { strike: string | undefined; suspects: string[] } {
  const listNames = (selects: (patch: Finding['patch']) => unknown): string[] =>
    findings.filter(({ patch }) => selects(patch)).map(({ namespace, name }) => `${namespace}/${name}`)
  return { strike: listNames(({ strikes }) => strikes)[0], suspects: listNames(({ suspicion }) => suspicion) }
}
