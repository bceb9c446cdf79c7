/** DefaultTolerationSeconds: a pod stays for five minutes on a node that is not ready or unreachable. */
import type { Toleration } from '../../../machinery/types/kinds.ts'
import type { Sparse } from '../../../machinery/types/sparse.ts'
import type { AdmissionPlugin } from '../contract.ts'

const SECONDS = 300
const TAINTS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']

export const defaultTolerationSeconds: AdmissionPlugin = {
  name: 'DefaultTolerationSeconds',
  handles: (operation, info, subresource) =>
    operation !== 'DELETE' && subresource === '' && info.group === '' && info.resource === 'pods',
  mutate({ object }) {
    const spec = object['spec'] as { tolerations?: Toleration[] } | undefined
    if (spec === undefined) return
    for (const key of TAINTS) {
      if ((spec.tolerations ?? []).some((t) => tolerates(t, key))) continue
      ;(spec.tolerations ??= []).push({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: SECONDS })
    }
  },
}

function tolerates({ key = '', effect = '' }: Sparse<Toleration>, taint: string): boolean {
  return (key === taint || key === '') && (effect === 'NoExecute' || effect === '')
}
