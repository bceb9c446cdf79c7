/**
 * Labels and taints nodes that join a virtual cluster with mixed nodes, so that only pods that select them run there.
 */
import { SYNCER_USER } from '../authn/engine.ts'
import { NODES_LABEL, OWN_NODES } from '../mixed-nodes.ts'
import type { AdmissionPlugin } from './contract.ts'

const TAINT = { key: NODES_LABEL, value: OWN_NODES, effect: 'NoSchedule' }
/** kube-router creates routes only between nodes with the same value, so it ignores the host's nodes. */
const ROUTED = { 'kube-router.io/node.asn': '64512' }

export const ownNodes: AdmissionPlugin = {
  name: 'OwnNodes',
  handles: (operation, info, subresource) =>
    operation === 'CREATE' && subresource === '' && info.group === '' && info.resource === 'nodes',
  mutate({ object, call }) {
    if (call.user === SYNCER_USER) return
    const { metadata } = object
    metadata.labels = { ...metadata.labels, [NODES_LABEL]: OWN_NODES }
    metadata.annotations = { ...ROUTED, ...metadata.annotations }
    const spec = (object['spec'] ??= {}) as { taints?: (typeof TAINT)[] }
    spec.taints = [...(spec.taints ?? []).filter(({ key }) => key !== NODES_LABEL), TAINT]
  },
}
