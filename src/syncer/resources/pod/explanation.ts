/** Explains why a host pod differs from the tenant's, and what keeps it from running. */
import { parseJson } from '../../../machinery/codec/json.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import {
  PROJECT_VOLUME_ACTION,
  RENAMED_REASON,
  SELECTOR_REASON,
  type KindExplanation,
  type StatusSource,
} from '../../policy/kind-explanation.ts'
import { renameReferences } from './references.ts'
import { createTypeLookup } from '../../../machinery/lookups.ts'

const DOWNWARD_API_REASON = 'the downward API returns the values from the virtual cluster'
const SERVICE_ACCOUNT_REASON =
  'the pod runs as a host ServiceAccount without permissions; its tokens are for the virtual cluster'
const SERVICE_LINKS_REASON = 'environment variables point to the API server and the Services of the virtual cluster'
const HOSTNAME_REASON = 'the pod keeps the hostname that it has in its virtual cluster'
const NODE_CONSTRAINTS_REASON =
  'the isolation settings, and the cordons, taints and labels in the virtual cluster, restrict the nodes of the pod'

export const podExplanation: KindExplanation = {
  changeReasons: [
    [/\]\.image(\.reference)?$/, 'the host pulls the image from a mirror (rule imageMirrors)'],
    [/^spec\.(serviceAccount|serviceAccountName|automountServiceAccountToken)$/, SERVICE_ACCOUNT_REASON],
    [/^spec\.(hostname|hostnameOverride|setHostnameAsFQDN)$/, HOSTNAME_REASON],
    [/^spec\.(dnsPolicy|dnsConfig)\b/, 'the pod uses the DNS server of the virtual cluster'],
    [/^spec\.(schedulerName|nodeName)$/, 'the host schedules the pod'],
    [
      /^spec\.(priority|priorityClassName|preemptionPolicy)$/,
      'the pod gets the nearest priority class that the host allows (rule priorityClasses)',
    ],
    [
      /^spec\.tolerations\b/,
      'the pod gets the tolerations in spec.isolation of the VirtualCluster, and its own do not cover reserved taints (rule reservedTaints)',
    ],
    [/^spec\.(nodeSelector|affinity\.nodeAffinity)\b/, NODE_CONSTRAINTS_REASON],
    [/^spec\.affinity$/, NODE_CONSTRAINTS_REASON],
    [/^spec\.(affinity|topologySpreadConstraints)\b/, SELECTOR_REASON],
    [/\.resources\.(requests|limits)\b/, 'the tenant declared this extended resource, and the host does not have it'],
    [
      /^spec\.runtimeClassName$/,
      'the pod gets the allowed host runtime class with the same handler, or the one in spec.isolation of the VirtualCluster',
    ],
    [/^spec\.enableServiceLinks$|\.env\[\w+\]$/, SERVICE_LINKS_REASON],
    [/\.valueFrom\.(configMap|secret)KeyRef\b/, RENAMED_REASON],
    [/\.env\[[^\]]*\]\.value(From)?\b|\.fieldRef\b/, DOWNWARD_API_REASON],
    [
      /\.sources\[\d+\]\.(serviceAccountToken|clusterTrustBundle|podCertificate|secret|configMap)$/,
      'tokens, certificates and trust bundles of the virtual cluster are mounted from a Secret or ConfigMap',
    ],
    [
      /^spec\.volumes\[[^\]]*\]\.(ephemeral|persistentVolumeClaim)$/,
      'the virtual cluster creates the claims of ephemeral volumes',
    ],
    [/^spec\.resourceClaims\b/, RENAMED_REASON],
    [/\.(name|secretName|claimName)$|^spec\.(imagePullSecrets|subdomain)\b/, RENAMED_REASON],
  ],
  describeStatus: (source, copy) => describePodStatus(source, copy as Pod),
}

function describePodStatus({ object, locate, cluster, syncerEvents }: StatusSource, host: Pod): string[] {
  const {
    phase,
    message,
    reason,
    conditions = [],
    containerStatuses = [],
    initContainerStatuses = [],
  } = host.status ?? {}
  if (phase === 'Succeeded') return []
  if (phase === 'Failed')
    return [`the pod has failed: ${[reason, message].filter(Boolean).join(': ') || 'see its containers'}`]
  const out: string[] = []
  // Tokens, trust bundles and certificates are not tenant objects, so their events are recorded on the pod.
  const volumeEvent = syncerEvents.findLast((event) => event['action'] === PROJECT_VOLUME_ACTION)
  if (phase === 'Pending' && volumeEvent !== undefined) out.push(volumeEvent['message'] as string)
  const scheduled = conditions.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False')
    out.push(`${cluster} cannot schedule the pod: ${scheduled.message ?? scheduled.reason}`)
  const waits = [...initContainerStatuses, ...containerStatuses].some(({ state }) => state?.waiting !== undefined)
  if (phase !== 'Running' || waits) out.push(...describeMissingReferences(object as Pod, locate))
  for (const { name, state } of [...initContainerStatuses, ...containerStatuses])
    if (state?.waiting !== undefined)
      out.push(
        `container ${name} is waiting: ${[state.waiting.reason, state.waiting.message].filter(Boolean).join(': ')}`,
      )
  const findCondition = createTypeLookup(conditions)
  for (const { conditionType } of (object as Pod).spec.readinessGates ?? [])
    if (findCondition(conditionType)?.status !== 'True') out.push(`readiness gate ${conditionType} is not True`)
  return out
}

/** Describes the required references of a pod that are missing on the host. */
function describeMissingReferences({ metadata, spec }: Pod, locate: StatusSource['locate']): string[] {
  const needed = parseJson(
    JSON.stringify(spec, (_, value: { optional?: boolean } | null) => (value?.optional === true ? undefined : value)),
  ) as unknown as PodSpec
  const found = new Map<string, string>()
  renameReferences(needed, (kind, name) => {
    const where = locate(kind, name)
    const what = `${kind} ${metadata.namespace!}/${name}`
    if (where === 'nowhere') found.set(what, `the pod waits for ${what}, which does not exist`)
    else if (where === 'tenant')
      found.set(what, `the pod waits for ${what}, which is not on the host; its events give the reason`)
    return name
  })
  return [...found.values()]
}
