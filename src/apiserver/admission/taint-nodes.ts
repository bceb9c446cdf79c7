/** TaintNodesByCondition: taints a new node as not ready, so that no pod is scheduled there before it reports Ready. */
import { SYNCER_USER } from '../authn/engine.ts'
import type { AdmissionPlugin } from './contract.ts'

const NOT_READY = 'node.kubernetes.io/not-ready'
const EFFECT = 'NoSchedule'

export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  handles: (operation, info, subresource) =>
    operation === 'CREATE' && subresource === '' && info.group === '' && info.resource === 'nodes',
  mutate({ object, call }) {
    // The host has already determined the state of a mirrored node.
    if (call.user === SYNCER_USER) return
    const spec = (object['spec'] ??= {}) as { taints?: { key: string; effect: string }[] }
    if ((spec.taints ?? []).some((t) => t.key === NOT_READY && t.effect === EFFECT)) return
    ;(spec.taints ??= []).push({ key: NOT_READY, effect: EFFECT })
  },
}
