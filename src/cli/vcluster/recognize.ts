/** Recognizes the keys of a vcluster.yaml among the values of `-f` and `--set`. The converter is loaded only for them. */
import type { Values } from '../../install/set.ts'
import { mergeSources } from '../../install/values.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { isSpecField, isVclusterKey } from '../../operations/vcluster/formats.ts'
import type { Input } from '../command.ts'

/**
 * Replaces the keys of a vcluster.yaml in a spec with their equivalents. The spec's own fields take precedence.
 * @throws CliError for an unsupported key
 */
export async function convertVclusterKeys(manifest: VirtualCluster, input: Input): Promise<VirtualCluster> {
  const entries: [string, unknown][] = Object.entries(manifest.spec)
  if (!entries.some(([key, value]) => isVclusterKey(key, value))) return manifest
  const skipsUnknownKeys = input.options['skip-unsupported'] === true
  // In a vcluster.yaml, `serviceCIDR` describes the host. The field of that name needs `isolation.services`.
  const isForeign = ([key, value]: [string, unknown]): boolean =>
    isVclusterKey(key, value) ||
    (skipsUnknownKeys && !isSpecField(key)) ||
    (key === 'serviceCIDR' && manifest.spec.isolation?.services === undefined)
  const { convertAndReport } = await import('./report.ts')
  const converted = await convertAndReport(Object.fromEntries(entries.filter(isForeign)), input)
  const own = Object.fromEntries(entries.filter((entry) => !isForeign(entry)))
  return {
    ...manifest,
    spec: mergeSources({ files: [converted, own] as Values[] }) as unknown as VirtualCluster['spec'],
  }
}
