/** The work that changes in a virtual cluster cause for its pods, and for the objects that its pods refer to. */
import { isTerminal } from '../../../controllers/pods.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { NODE_RETENTION_MS } from '../../from-host/nodes/tenant-nodes.ts'
import { isBoundByTenant, wasOnHost } from '../../resources/pod/binding.ts'
import { getReferences } from '../../resources/pod/references.ts'
import { isOnlyBound } from '../../resources/pod/tenant-changes.ts'
import { isWildcardToleration } from '../../resources/pod/tolerations.ts'
import { validateNewPod } from '../../resources/pod/validation.ts'
import { getAccountName } from '../../resources/pod/workload-identity.ts'
import type { SyncedKind } from '../../resources/registry.ts'
import { certificateKey, certificateUses, parseCertificateKey } from '../../resources/projected/certificate-use.ts'
import { parseTokenKey, tokenKey, tokenUses } from '../../resources/projected/token-use.ts'
import { parseTrustKey, trustKey, trustUses } from '../../resources/projected/trust-use.ts'
import { needsSync } from '../../tenant/changes.ts'
import { queueObjects, type Session, type SessionEvents } from '../../tenant/session.ts'
import type { TenantHooks } from '../hooks.ts'
import { findPodDependency } from './dependencies.ts'
import { applyPatches } from '../../resources/translation.ts'
import { listAnnotatedData } from '../../resources/publishing/annotation-references.ts'

/** Index of pods by `spec.nodeName`. */
export const NODE_INDEX = 'node'
/** The key of unscheduled pods in that index. */
const UNSCHEDULED = ''
/** Index of pods that tolerate all taints. */
export const TOLERATES_ALL_INDEX = 'tolerates-all'
/** Index of pods that name a runtime class and have not been on the host. */
const RUNTIME_CLASS_INDEX = 'names-runtime-class'

export const podHooks: TenantHooks<Pod> = {
  indexes: {
    [NODE_INDEX]: ({ spec }) => [spec.nodeName ?? UNSCHEDULED],
    [RUNTIME_CLASS_INDEX]: (pod) => (pod.spec.runtimeClassName !== undefined && !wasOnHost(pod) ? ['yes'] : []),
    [TOLERATES_ALL_INDEX]: ({ spec }) => (spec.tolerations?.some(isWildcardToleration) === true ? ['yes'] : []),
  },

  isFinished: (pod) => isTerminal(pod) || wasOnHost(pod),

  onEvent(session, event, events) {
    const pod = event.object
    const old = event.type === 'update' ? event.old : undefined
    const gone = event.type === 'delete'
    if (gone) session.outdatedPods.forget(pod)
    if (old === undefined || !isOnlyBound(old, pod) || isTerminal(old) !== isTerminal(pod))
      updateReferences(session, pod, gone, events)
    const leavesQuota =
      session.isolation.quota !== undefined && old !== undefined && !isTerminal(old) && isTerminal(pod)
    if (leavesQuota || old === undefined || needsSync('Pod', old, pod))
      events.down('Pod', pod.metadata.namespace!, pod.metadata.name!)
    const node = pod.spec.nodeName
    // Pod-bound tokens and certificates name the pod's node.
    if (old !== undefined && node !== old.spec.nodeName) {
      for (const use of tokenUses(pod)) if (use.pod !== undefined) events.token(use)
      certificateUses(pod).forEach(events.certificate)
    }
    if (node !== undefined && gone) events.node(node, NODE_RETENTION_MS)
    else if (node !== undefined && session.nodes.get(node) === undefined) events.node(node, 0)
  },

  onClassesChange(session, events) {
    for (const pod of session.informers.Pod.byIndex(RUNTIME_CLASS_INDEX, 'yes')) {
      updateReferences(session, pod, false, events)
      events.down('Pod', pod.metadata.namespace!, pod.metadata.name!)
    }
  },

  // PodCertificateRequests name the node.
  onNodeChange(session, node, events) {
    if (!session.certificates.any) return
    for (const pod of session.informers.Pod.byIndex(NODE_INDEX, node)) certificateUses(pod).forEach(events.certificate)
  },

  // Unscheduled pods may now be allowed on other nodes.
  onNodeChoiceChange: (session, events) =>
    queueObjects(events, 'Pod', session.informers.Pod.byIndex(NODE_INDEX, UNSCHEDULED)),

  findDependency: findPodDependency,
}

/** Updates the references of a pod, and queues the objects that became needed or unneeded. */
function updateReferences(session: Session, source: Pod, gone: boolean, events: SessionEvents): void {
  const namespace = source.metadata.namespace!
  const keys = new Set<string>()
  const hasUnknownNode = isBoundByTenant(source) && session.hostNode(source.spec.nodeName!) === undefined
  // A pod that cannot be synced refers to nothing. A pod that is already on the host keeps its references.
  const { object: patched, failure } = applyPatches(session, 'Pod', source)
  const isRejected =
    hasUnknownNode || (!wasOnHost(source) && (failure ?? validateNewPod(patched as Pod, session)) !== undefined)
  // A running pod may be older than a patch, so it needs what the tenant wrote too.
  for (const pod of gone || isRejected ? [] : patched === source ? [source] : [source, patched as Pod]) {
    const references = getReferences(pod)
    for (const name of references.configMaps) keys.add(`ConfigMap/${namespace}/${name}`)
    for (const name of references.secrets) keys.add(`Secret/${namespace}/${name}`)
    if (session.rules.workloadIdentity !== undefined) keys.add(`ServiceAccount/${namespace}/${getAccountName(pod)}`)
    for (const key of listAnnotatedData(session, pod)) keys.add(key)
    // A pod that has ended no longer counts in the quota, so it keeps no objects of the syncer.
    if (isTerminal(source)) continue
    for (const use of trustUses(pod)) keys.add(`Trust/${namespace}/${trustKey(use)}`)
    for (const use of tokenUses(pod)) keys.add(`Token/${namespace}/${tokenKey(use)}`)
    for (const use of certificateUses(pod)) keys.add(`Certificate/${namespace}/${certificateKey(use)}`)
  }
  for (const key of session.references.set(`${namespace}/${source.metadata.name!}`, keys)) {
    const slash = key.indexOf('/', key.indexOf('/') + 1)
    const rest = key.slice(slash + 1)
    if (key.startsWith('Token/')) events.token(parseTokenKey(namespace, rest))
    else if (key.startsWith('Certificate/')) {
      const use = parseCertificateKey(namespace, rest)
      session.certificates.want(use, session.references.has(key))
      events.certificate(use)
    } else if (key.startsWith('Trust/')) {
      const use = parseTrustKey(rest)
      session.bundles.want(use, session.references.has(key))
      events.trust(use)
    } else events.down(key.slice(0, key.indexOf('/')) as SyncedKind, namespace, rest)
  }
}
