/** The keys below `sync.toHost`. */
import type { ClassRule } from '../../../syncer/policy/class-selectors.ts'
import { isLeftOn, mapped, unnecessary, unsupported, type Converter, type Row } from '../row.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'
import { offerClasses } from './classes.ts'
import { convertSyncedResources } from './custom-resources.ts'
import { convertPatches } from './patches.ts'

/** The kinds by the key of their patches. */
const PATCHED_KINDS: Readonly<Record<string, string>> = {
  'pods.patches': 'Pod',
  'services.patches': 'Service',
  'secrets.patches': 'Secret',
  'configMaps.patches': 'ConfigMap',
  'endpointSlices.patches': 'EndpointSlice',
  'persistentVolumeClaims.patches': 'PersistentVolumeClaim',
  'volumeSnapshots.patches': 'VolumeSnapshot',
  'networkPolicies.patches': 'NetworkPolicy',
  'podDisruptionBudgets.patches': 'PodDisruptionBudget',
  'resourceClaims.patches': 'ResourceClaim',
  'ingresses.patches': 'Ingress',
  'gatewayApi.patches': 'Gateway',
  'gatewayApi.httpRoutePatches': 'HTTPRoute',
  'gatewayApi.tlsRoutePatches': 'TLSRoute',
  'gatewayApi.backendTLSPolicyPatches': 'BackendTLSPolicy',
  'gatewayApi.gateways.patches': 'Gateway',
  'gatewayApi.httpRoutes.patches': 'HTTPRoute',
  'gatewayApi.tlsRoutes.patches': 'TLSRoute',
  'gatewayApi.backendTLSPolicies.patches': 'BackendTLSPolicy',
  'gatewayApi.referenceGrants.patches': 'ReferenceGrant',
}

/** The annotations by which EKS, GKE and AKS give a ServiceAccount a cloud identity. */
const IDENTITY_ANNOTATIONS = [
  'eks.amazonaws.com/role-arn',
  'iam.gke.io/gcp-service-account',
  'azure.workload.identity/client-id',
  'azure.workload.identity/tenant-id',
]

/** Converts a switch whose value false leaves the decision to the host rules. */
const whenOn =
  (convert: Converter): Converter =>
  (flag, target) => {
    if (flag.flag() === true) convert(flag, target)
    else flag.ignore('it is off unless the host rules of the manager or the class allow it')
  }

const offers = (rule: ClassRule): Converter => whenOn((flag, target) => offerClasses(flag, target, rule))

function convertTolerations(list: Setting, target: Target): void {
  const tolerations = list.items().flatMap((item) => {
    const text = item.text()
    if (text === '*') return [{ operator: 'Exists' }]
    const [, key, value, effect] = /^([^=:]+)(?:=([^=:]*))?(?::(\w+))?$/.exec(text ?? '') ?? []
    if (key === undefined) item.reject('it must be KEY, KEY=VALUE, KEY:EFFECT or KEY=VALUE:EFFECT')
    const operator = value === undefined && effect !== undefined ? 'Exists' : 'Equal'
    return key === undefined ? [] : [{ key, operator, value, effect }]
  })
  if (tolerations.length > 0) target.set(list, { isolation: { tolerations } })
}

function convertImages(setting: Setting, target: Target): void {
  const images = setting.textMap()
  if (images === undefined) return setting.ignore('it is empty or turned off')
  const expression = `${JSON.stringify(images)}[?value].orValue(value)`
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'])
    target.append(setting, 'patches', { kind: 'Pod', path: `spec.${list}[*].image`, expression })
}

// prettier-ignore
export const TO_HOST_ROWS: readonly Row[] = [
  unsupported('sync.toHost.{pods,services,endpoints,endpointSlices,secrets,configMaps,persistentVolumeClaims}.enabled', 'these kinds are always synced; to forbid one, give it a quota of 0 in `isolation.quota`', isLeftOn),
  unnecessary('sync.toHost.{networkPolicies,podDisruptionBudgets}.enabled', 'these kinds are always synced'),
  unsupported('sync.toHost.{secrets,configMaps}.all', 'only objects that something on the host refers to are synced; list further references in `reads` of the rule `customResources`'),
  mapped('sync.toHost.pods.translateImage', 'the rule `patches`; for whole registries, `imageMirrors` is shorter', convertImages),
  mapped('sync.toHost.pods.enforceTolerations', '`isolation.tolerations`', convertTolerations),
  mapped('sync.toHost.pods.runtimeClassName', '`isolation.runtimeClass`', (name, target) => {
    const runtimeClass = name.text()
    if (runtimeClass !== undefined) target.set(name, { isolation: { runtimeClass } })
  }),
  mapped('sync.toHost.pods.hybridScheduling', 'the rule `schedulers`', (section, target) => {
    const schedulers = section.readEnabled() ? section.at('hostSchedulers').texts() : undefined
    if (schedulers !== undefined) target.set(section, { rules: { schedulers } })
  }),
  unsupported('sync.toHost.pods.priorityClassName', 'offer the class with the rule `priorityClasses`, and name it in the pods'),
  unnecessary('sync.toHost.pods.useSecretsForSATokens', 'tokens are always stored in Secrets'),
  unnecessary('sync.toHost.pods.rewriteHosts', 'pods need no init container for their host names'),
  mapped('sync.toHost.ingresses.enabled', 'the rule `ingressClasses`; allow the annotations of your controller with the rule `annotations`', offers('ingressClasses')),
  mapped('sync.toHost.gatewayApi.{enabled,gateways.enabled}', 'the rule `gatewayClasses`', offers('gatewayClasses')),
  unnecessary('sync.toHost.gatewayApi.{httpRoutes,tlsRoutes,backendTLSPolicies,referenceGrants}.enabled', 'these kinds are synced whenever the rule `gatewayClasses` or `gateways` offers something'),
  mapped('sync.toHost.priorityClasses.enabled', 'the rule `priorityClasses`; classes that preempt also need the rule `preemption`', offers('priorityClasses')),
  mapped('sync.toHost.{resourceClaims,resourceClaimTemplates}.enabled', 'the rule `deviceClasses`', offers('deviceClasses')),
  mapped('sync.toHost.serviceAccounts.enabled', 'the rule `workloadIdentity`, with any value for the annotations of EKS, GKE and AKS; narrow the values, and trust the new names of the host accounts',
    whenOn((flag, target) => {
      const annotations = Object.fromEntries(IDENTITY_ANNOTATIONS.map((key) => [key, ['*']]))
      target.set(flag, { rules: { workloadIdentity: { annotations } } })
    }),
  ),
  unnecessary('sync.toHost.{volumeSnapshots,volumeSnapshotContents}.enabled', 'snapshots work whenever the host has a VolumeSnapshotClass'),
  unsupported('sync.toHost.persistentVolumes.enabled', "the volumes of claims are mirrored without it, and a tenant's own volumes need their type in the rule `volumes`"),
  unsupported('sync.toHost.storageClasses.enabled', 'tenants cannot create classes on the host; create them there, and offer them with the rule `storageClasses`'),
  mapped('sync.toHost.namespaces.enabled', '`placement`: `namespaces` if true, `single` if false', (flag, target) => {
    const isOn = flag.flag()
    if (isOn !== undefined) target.set(flag, { placement: isOn ? 'namespaces' : 'single' })
  }),
  mapped('sync.toHost.namespaces.extraLabels', 'the rule `namespaceLabels`', (labels, target) => {
    const namespaceLabels = labels.textMap()
    if (namespaceLabels !== undefined) target.set(labels, { rules: { namespaceLabels } })
  }),
  unsupported('sync.toHost.namespaces.{mappings,mappingsOnly,patches}', 'the names of host namespaces are generated; find them by the labels of the rule `namespaceLabels`, and bound their number with the quota `count/namespaces`'),
  mapped('sync.toHost.customResources', 'the rule `customResources`, with references as `reads`; move Secrets that the operator generates to `makes`, and grant the manager access to the kinds', convertSyncedResources),
  mapped(`sync.toHost.{${Object.keys(PATCHED_KINDS).join()}}`, 'the rule `patches`, for constants and concatenations of strings', (patches, target) =>
    convertPatches(patches, target, { kind: PATCHED_KINDS[patches.path.slice(2).join('.')]! }),
  ),
  unsupported('sync.toHost.{endpoints,persistentVolumes,volumeSnapshotContents,storageClasses,serviceAccounts,priorityClasses,resourceClaimTemplates}.patches', 'these objects are not copied to the host; patch the Pod, EndpointSlice, PersistentVolumeClaim or ResourceClaim with the rule `patches`'),
]
