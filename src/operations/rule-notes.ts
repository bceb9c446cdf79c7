/** Warns about the host rules of a new virtual cluster that have no effect, which its readiness does not show. */
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import type { Host } from './virtual-clusters.ts'

export function printRuleProblems(host: Pick<Host, 'notify'>, { status }: VirtualCluster): void {
  const applied = status?.conditions?.find(({ type }) => type === 'RulesApplied')
  if (applied?.status === 'False') host.notify(`warning: ${applied.message}`)
}
