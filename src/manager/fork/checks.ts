/** The checks of a fork that need only the two VirtualClusters, so that a dry run has them too. */
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { InvalidSpecError } from '../api/errors.ts'
import { applyMinimumVersion, getDataVersion, resolveServer, validateMove } from '../api/kubernetes.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'

/** @param fork has the effective spec @throws InvalidSpecError */
export function validateFork(fork: VirtualCluster, source: VirtualCluster): void {
  const { serviceCIDR, nodes, from } = fork.spec
  const original = getEffectiveSpec(source)
  // A fork that allocates cluster IPs itself keeps those of its source.
  if (serviceCIDR !== undefined && serviceCIDR !== original.serviceCIDR)
    throw new InvalidSpecError(
      "spec.serviceCIDR differs from that of the source; use the source's range, or remove the field",
    )
  if (nodes === 'own' && original.nodes !== 'own')
    throw new InvalidSpecError('spec.nodes: own needs a source that has only its own nodes too; choose shared or mixed')
  validateMove(fork, getDataVersion(source), resolveServer(applyMinimumVersion(fork, fork.spec)), true)
  if (from?.volumes === true && nodes === 'own')
    throw new InvalidSpecError(
      'spec.from.volumes applies only to volumes on the host, not with spec.nodes: own; remove it',
    )
}
