/** The flag that adds manifests and charts to `spec.init`. */
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { readStrings, type Command, type Input } from '../command.ts'
import { printMessage } from '../output.ts'

export const initOption: Command['options'][string] = {
  type: 'string',
  value: 'FILE',
  description:
    'manifests or a Helm chart to apply before the cluster is ready: a file, folder, URL or oci:// reference',
  multiple: true,
}

/** @throws CliError */
export async function addInitFlags(manifest: VirtualCluster, input: Input): Promise<VirtualCluster> {
  const sources = readStrings(input, 'init')
  if (sources.length === 0) return manifest
  const { addInitSources } = await import('../../operations/init-sources/sources.ts')
  return { ...manifest, spec: await addInitSources(manifest.spec, sources, { option: '--init', notify: printMessage }) }
}
