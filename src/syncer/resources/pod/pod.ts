/** Syncs pods: the spec goes to the host, and the binding and status come back to the tenant. */
import { addLateDefaults } from '../../../apiserver/cluster-quota/late-defaults.ts'
import { copyJson } from '../../../apiserver/registry/json.ts'
import { resources } from '../../../client/resources.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { Descriptor, TenantView, Translation, TenantUpdate } from '../../types.ts'
import { translateTolerations } from './tolerations.ts'
import { avoidClosedNodes, pinToNode, restrictAffinity } from './affinity.ts'
import { getAutoscalerAnnotations, getKarpenterWarnings } from './autoscaling.ts'
import { getAwaitedResources, isBoundByTenant, waitsForScheduler } from './binding.ts'
import { hasStaleNodeConstraints, diffPodSpec, getPodParts, diffPodSubresources } from './changes.ts'
import { translateConfigErrors } from './config-errors.ts'
import { translateResourceClaims, translateClaimStatuses } from './devices.ts'
import { translateDownwardApi } from './downward.ts'
import { setHostname } from './hostname.ts'
import { applyDnsConfig } from './dns.ts'
import { dropRejectedEphemeralContainers, validateNewPod } from './validation.ts'
import { canBypassScheduler } from './named-node.ts'
import { resolveRuntimeClass } from './runtime.ts'
import {
  CONDITION_FIELDS,
  getReadinessGates,
  canReplaceStatus,
  isOnlyScheduled,
  buildPodStatusPatch,
  toTenantPodStatus,
  withoutGeneration,
} from './status.ts'
import { hostPriority } from './priority.ts'
import { projectCertificates } from './certificates.ts'
import { dropOwnResources } from './own-resources.ts'
import { projectTokens } from './tokens.ts'
import { chooseHostAccount, getIdentityLabels } from './workload-identity.ts'
import { projectTrust } from './trust.ts'
import { setVariables } from './variables.ts'
import { getPolicyDirections } from '../network-policy.ts'
import { addWaitContainer, getOwnRangeWarnings, getServiceRoutingLabel } from './node-agent.ts'
import { POLICY_DIRECTIONS_LABEL } from '../../policy/network-isolation.ts'
import { translateTenantNodeLabels } from './node-choice.ts'
import { renameReferences } from './references.ts'
import { getReservedTaints } from '../../policy/host-rules.ts'
import { findSelectorConflict, applyIsolation } from '../../policy/isolation.ts'
import { translatePodAnnotations } from '../publishing/pod-annotations.ts'
import { inlineTenantVolumes } from '../storage/tenant-volumes.ts'
import { findAwaitedClaim, resolveHostName } from '../storage/references.ts'
import { mirrorImages, restoreImages } from './images.ts'
import { checkPodLimits } from './outdated.ts'
import { getUnpatched } from '../../translate/patches.ts'
import { podExplanation } from './explanation.ts'
import { POD_FIELDS } from './fields.ts'
import { createTypeLookup } from '../../../machinery/lookups.ts'

export const pods: Descriptor<Pod> = {
  kind: 'Pod',
  resource: resources.pods,
  paired: true,
  followsHostDeletion: true,
  hostLabels: 'original',
  fieldTable: { fields: POD_FIELDS, type: 'io.k8s.api.core.v1.PodSpec', at: 'spec' },
  explanation: podExplanation,

  toHost(pod, view, host): Translation {
    const { placement, searchDomains, clusterDomains } = view.tenant
    const tenantSpec = pod.spec
    const hostSpec = host?.spec
    const rejected = host === undefined ? validateNewPod(pod, view) : undefined
    if (rejected !== undefined) return { rejected }
    // A gated pod can gain a selector later, and the isolation settings can change. A pod that has a node keeps it.
    const conflict = hostSpec?.nodeName === undefined ? findSelectorConflict(pod, view.isolation) : undefined
    if (conflict !== undefined) return { rejected: conflict }
    if (host === undefined && waitsForScheduler(pod, view.rules)) return { absent: undefined }
    if (hostSpec?.nodeName === undefined && getAwaitedResources(pod, view).length > 0) return { absent: undefined }
    const chosen = isBoundByTenant(pod) ? tenantSpec.nodeName : undefined
    const node = chosen === undefined ? undefined : view.hostNode(chosen)
    if (chosen !== undefined && node === undefined)
      return {
        rejected: `spec.nodeName is ${chosen}, which is not a node of the host cluster: create the pod again without the field, or with a host node`,
      }
    const named = translatePodAnnotations(view, pod, host)
    if (named?.rejected !== undefined) return { rejected: named.rejected }
    const spec = copyJson(tenantSpec)
    // Ephemeral containers can only be added to an existing pod.
    const debugWarnings = host === undefined ? [] : dropRejectedEphemeralContainers(spec, view.isolation.podSecurity)
    if (host === undefined) delete spec.ephemeralContainers
    const namespace = pod.metadata.namespace!
    delete spec.nodeName
    for (const field of DROPPED_FIELDS) delete (spec as PodSpec & { workloadRef?: unknown })[field]
    if (!view.rules.schedulers.includes(spec.schedulerName!)) delete spec.schedulerName
    spec.serviceAccountName = chooseHostAccount(pod, view)
    spec.automountServiceAccountToken = false
    const runtime = resolveRuntimeClass(pod, view)
    if (runtime !== undefined) spec.runtimeClassName = runtime.name
    dropOwnResources(spec, pod, view, host)
    const priorityWarnings = setPriorityClass(spec, tenantSpec, view)
    const hostnameWarnings = setHostname(spec, pod.metadata, view)
    // The virtual cluster creates the claims of generic ephemeral volumes.
    for (const volume of spec.volumes ?? []) {
      if (volume.ephemeral === undefined) continue
      delete volume.ephemeral
      volume.persistentVolumeClaim = { claimName: `${pod.metadata.name!}-${volume.name}` }
    }
    if (!translateResourceClaims(spec, pod, placement) && host === undefined) return { absent: undefined }
    const volumeBlocker = inlineTenantVolumes(spec, namespace, view)
    if (volumeBlocker !== undefined && host === undefined) return volumeBlocker
    const claimBlocker = findAwaitedClaim(spec, namespace, view, host)
    if (claimBlocker !== undefined) return claimBlocker
    // Runs before the renaming, because it looks up the sources of `envFrom` in the virtual cluster.
    const variableWarnings = setVariables(spec, namespace, view)
    renameReferences(
      spec,
      (kind, name) =>
        (kind === 'PersistentVolumeClaim' ? resolveHostName(view, kind, namespace, name) : undefined) ??
        placement.sealedName(namespace, name),
    )
    // Runs after the renaming, because token Secrets already have host names.
    projectTokens(pod, spec, view)
    projectTrust(pod, spec, view)
    projectCertificates(pod, spec, view)
    const dnsWarnings = applyDnsConfig(spec, namespace, view.nameServers, searchDomains, clusterDomains?.[0])
    const annotations = translateDownwardApi(pod, spec, view)
    const topologyWarnings = translateTenantNodeLabels(spec, view.labelledNodes)
    const affinityError = restrictAffinity(spec, view, pod)
    if (affinityError !== undefined) return { rejected: affinityError }
    if (node === undefined) avoidClosedNodes(spec, view.closedNodes(spec.tolerations ?? []), view)
    else if (canBypassScheduler(pod, spec, node, view)) spec.nodeName = node.metadata.name!
    else pinToNode(spec, node.metadata.name!)
    const { tolerations, warnings: tolerationWarnings } = translateTolerations(
      spec.tolerations ?? [],
      getReservedTaints(view.rules),
      view.hostTaints(),
    )
    if (spec.tolerations !== undefined) spec.tolerations = tolerations as typeof spec.tolerations
    mirrorImages(spec, view.rules.imageMirrors, hostSpec)
    // A deadline from a new patch would end a pod that is already running.
    if (host !== undefined && getUnpatched(pod).spec.activeDeadlineSeconds === undefined)
      delete spec.activeDeadlineSeconds
    applyIsolation(spec, view.isolation)
    addWaitContainer(spec, pod, view, host)
    return {
      object: {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          name: placement.name(namespace, pod.metadata.name!),
          namespace: placement.namespace(namespace),
          labels: {
            ...(view.isolation.networkPolicy !== undefined && {
              [POLICY_DIRECTIONS_LABEL]: getPolicyDirections(pod, view.policies(namespace)),
            }),
            ...getIdentityLabels(pod, view, host),
            ...getServiceRoutingLabel(view.isolation, host),
          },
        },
        spec,
      },
      annotations: { ...named?.annotations, ...annotations, ...getAutoscalerAnnotations(pod) },
      warnings: [
        ...priorityWarnings,
        ...hostnameWarnings,
        ...variableWarnings,
        ...dnsWarnings,
        ...getOwnRangeWarnings(spec, view),
        ...tolerationWarnings,
        ...topologyWarnings,
        ...debugWarnings,
        ...getKarpenterWarnings(pod, view, host),
      ],
    }
  },

  checkAdmission: (pod, { isolation }) => checkPodLimits(pod, isolation),

  addDefaults: (pod, source, { isolation }) => addLateDefaults(pod, isolation, source),

  parts: getPodParts,

  buildPatch(desired, host, touched = () => undefined) {
    const spec = diffPodSpec(desired.spec, host.spec, touched)
    return Object.keys(spec).length === 0 ? undefined : { type: 'strategic', body: { spec } }
  },

  needsRecreate: (desired, host, touched) => hasStaleNodeConstraints(desired.spec, host, touched),

  subresources: (desired, host, touched) => diffPodSubresources(desired.spec, host.spec, touched),

  buildStatusPatch(pod, host) {
    const gates = getReadinessGates(pod)
    if (gates.size === 0) return undefined
    const findOnHost = createTypeLookup(host.status?.conditions)
    const conditions = (pod.status?.conditions ?? [])
      .filter((c) => gates.has(c.type))
      .filter((c) => {
        const now = findOnHost(c.type)
        return now === undefined || CONDITION_FIELDS.some((field) => (now[field] ?? '') !== (c[field] ?? ''))
      })
    if (conditions.length === 0) return undefined
    // `observedGeneration` refers to the tenant pod and is meaningless on the host.
    return { conditions: conditions.map(withoutGeneration) }
  },

  toTenant(pod, host, view): TenantUpdate {
    const out: { bind?: string; status?: object; statusPatch?: object } = {}
    const { nodeName } = host.spec
    if (nodeName !== undefined && pod.spec.nodeName === undefined) out.bind = nodeName
    // The binding already sets PodScheduled. The kubelet's first status follows soon and is synced immediately.
    if (out.bind !== undefined && isOnlyScheduled(host)) return out
    const status = toTenantPodStatus(pod, host)
    restoreImages(status, pod, host, view.rules)
    translateClaimStatuses(status, pod, view.tenant.placement)
    translateConfigErrors(status, host, pod, view.tenant)
    if (!equalJson(status, pod.status)) {
      if (canReplaceStatus(pod, host)) out.status = status
      else out.statusPatch = buildPodStatusPatch(pod.status, status)
    }
    return out
  },
}

/** Sets the host pod's priority class. Returns warnings for the tenant. */
function setPriorityClass(
  spec: PodSpec,
  { priorityClassName, priority = 0, ...own }: PodSpec,
  view: TenantView,
): string[] {
  const found = hostPriority({ ...own, priority, priorityClassName }, view.priorities())
  if (found !== undefined) spec.priorityClassName = found.name
  if (found !== undefined || priority <= 0) return []
  const what = `spec.priorityClassName ${priorityClassName ?? 'of the default class'} has no effect on the host`
  return [`${what}: the host administrator allows no priority class at or below its value (rule priorityClasses)`]
}

/**
 * Fields that are not copied to the host. The tenant's service accounts, priority classes, pod groups and eviction
 * responders do not exist there, and a tenant must not refer to the host's. The overhead comes from the host's runtime
 * class.
 */
// prettier-ignore
const DROPPED_FIELDS = [
  'serviceAccountName', 'serviceAccount', 'priority', 'priorityClassName', 'preemptionPolicy',
  'overhead', 'workloadRef', 'schedulingGroup', 'evictionResponders',
] as const
