import type { UpstreamServer } from './kubernetes.ts'
import { getQuarantineLevel } from './quarantine.ts'
import type { VirtualCluster, VirtualClusterSpec } from './virtual-cluster.ts'

export type EngineName = VirtualClusterSpec['engine']

/** Returns the engine that must run the control plane. A change of the result moves a running control plane. */
export function getEngineName(object: VirtualCluster, server: UpstreamServer | undefined): EngineName {
  return server === undefined && getQuarantineLevel(object.status?.quarantine) === 'none'
    ? object.spec.engine
    : 'dedicated'
}

/** Returns the version of kube-apiserver that has last served or, until the first start, the one that is requested. */
export function getShownVersion({ spec, status }: VirtualCluster): string | undefined {
  if (status?.version !== undefined) return status.kubernetes?.version
  return (spec.kubernetes?.version ?? status?.class?.defaults.kubernetes?.version) || undefined
}

/** Returns the engine to show to a user. A quarantine has a condition of its own. */
export const getShownEngine = (object: VirtualCluster): EngineName =>
  getShownVersion(object) === undefined ? object.spec.engine : 'dedicated'
