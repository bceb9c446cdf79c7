/** Decides in which kind of worker a virtual cluster runs. Pure. */
import type { KubeObject } from '../../machinery/object.ts'
import { wantsOwnWorker } from '../api/engine-name.ts'
import { getQuarantineLevel, type QuarantineStatus } from '../api/quarantine.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { parseRequest } from '../backup/requests.ts'
import type { WorkerKind } from '../replicas/coordinator.ts'

export interface PlacementFacts {
  /** Whether its spec or its class asks for a worker of its own. */
  readonly wantsOwnWorker: boolean
  readonly isPaused: boolean
  readonly quarantine: QuarantineStatus | undefined
}

/** All that the supervisor keeps of a VirtualCluster. */
export type PlacedCluster = KubeObject & PlacementFacts

export function keepPlacement(object: KubeObject): PlacedCluster {
  const cluster = object as VirtualCluster
  const { metadata, spec, status } = cluster
  const { namespace, name, uid, resourceVersion } = metadata
  const wantsOwn = wantsOwnWorker(cluster)
  // A restore loads the data of a paused cluster too.
  const isRestoring = wantsOwn && parseRequest(cluster)?.verb === 'restore'
  return {
    metadata: { namespace: namespace!, name: name!, uid: uid!, resourceVersion: resourceVersion! },
    wantsOwnWorker: wantsOwn,
    isPaused: spec.paused === true && status?.phase === 'Paused' && !isRestoring,
    quarantine: status?.quarantine,
  }
}

/** Returns the kinds in the order of preference. A dedicated worker needs memory, so another kind follows it. */
export function listWorkerKinds(cluster: PlacementFacts | undefined): readonly WorkerKind[] {
  if (cluster === undefined) return ['shared']
  const { isPaused, quarantine } = cluster
  const isBlamed = quarantine?.suspicion !== undefined || Object.keys(quarantine?.strikes ?? {}).length > 0
  const fallback = isBlamed ? 'isolated' : 'shared'
  const level = getQuarantineLevel(quarantine)
  // Nothing of the tenant runs for a cluster that is paused or stopped.
  if (isPaused || level === 'stopped') return [fallback]
  return cluster.wantsOwnWorker || level !== 'none' || quarantine?.suspicion?.delayed === true
    ? ['dedicated', fallback]
    : [fallback]
}
