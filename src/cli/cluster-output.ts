/** What the commands print about a virtual cluster. */
import { humanDuration } from '../machinery/duration.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { getVirtualCluster, type Host } from '../operations/virtual-clusters.ts'
import { print } from './output.ts'

export function age(object: VirtualCluster, now = Date.now()): string {
  return humanDuration(now - Date.parse(object.metadata.creationTimestamp!))
}

/** Returns the fields of a virtual cluster that `--output json` and `yaml` print. */
export function summarizeCluster(object: VirtualCluster): Record<string, unknown> {
  return {
    name: object.metadata.name,
    namespace: object.metadata.namespace,
    uid: object.metadata.uid,
    created: object.metadata.creationTimestamp,
    ...(object.metadata.labels !== undefined && { labels: object.metadata.labels }),
    spec: object.spec,
    status: { phase: 'Pending', ...object.status },
  }
}

/** Serves `--no-wait`, which prints a result only for `--output json` and `yaml`. */
export async function printUnfinished(
  host: Host,
  { metadata }: VirtualCluster,
  format: string | undefined,
): Promise<void> {
  if (format !== 'json' && format !== 'yaml') return
  print(format, summarizeCluster(await getVirtualCluster(host, metadata.namespace!, metadata.name!)), () => '')
}
