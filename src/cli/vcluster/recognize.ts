/** Recognizes the keys of a vcluster.yaml among the values of `-f` and `--set`. The converter is loaded only for them. */
import type { Values } from '../../install/set.ts'
import { mergeSources } from '../../install/values.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import type { Input } from '../command.ts'

/** The top-level keys of a vcluster.yaml that are no fields of a VirtualCluster's spec. */
// prettier-ignore
const SECTIONS: ReadonlySet<string> = new Set([
  'controlPlane', 'deletion', 'deploy', 'experimental', 'exportKubeConfig', 'external', 'global', 'integrations', 'logging',
  'networking', 'platform', 'plugin', 'plugins', 'policies', 'privateNodes', 'pro', 'rbac', 'sleepMode', 'snapshots', 'sync',
  'telemetry',
])

export const isVclusterKey = (key: string, value: unknown): boolean =>
  SECTIONS.has(key) || (key === 'sleep' && isObject(value) && 'auto' in value)

/**
 * Replaces the keys of a vcluster.yaml in a spec with their equivalents. The spec's own fields take precedence.
 * @throws CliError for an unsupported key
 */
export async function convertVclusterKeys(manifest: VirtualCluster, input: Input): Promise<VirtualCluster> {
  const entries: [string, unknown][] = Object.entries(manifest.spec)
  if (!entries.some(([key, value]) => isVclusterKey(key, value))) return manifest
  // In a vcluster.yaml, `serviceCIDR` describes the host. The field of that name needs `isolation.services`.
  const isForeign = ([key, value]: [string, unknown]): boolean =>
    isVclusterKey(key, value) || (key === 'serviceCIDR' && manifest.spec.isolation?.services === undefined)
  const { convertAndReport } = await import('./report.ts')
  const converted = await convertAndReport(Object.fromEntries(entries.filter(isForeign)), input)
  const own = Object.fromEntries(entries.filter((entry) => !isForeign(entry)))
  return {
    ...manifest,
    spec: mergeSources({ files: [converted, own] as Values[] }) as unknown as VirtualCluster['spec'],
  }
}
