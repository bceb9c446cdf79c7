/** The keys below `sync.fromHost`. */
import type { ClassRule } from '../../../syncer/policy/class-selectors.ts'
import { isLeftOn, mapped, unnecessary, unsupported, type Row } from '../row.ts'
import { isOff, type Setting } from '../setting.ts'
import type { Target } from '../target.ts'
import { offerClasses } from './classes.ts'
import { convertMappings, convertMirroredResources, NO_MIRROR_PATCHES } from './custom-resources.ts'

function convertClasses(section: Setting, target: Target): void {
  if (!section.readEnabled()) return
  if (isOff(section.at('selector').value)) section.at('selector').ignore('it is empty or turned off')
  offerClasses(section, target, section.name as ClassRule)
}

/** Offering these classes also lets objects reach the host, which only the keys of `sync.toHost` request. */
function convertClassesInUse(section: Setting, target: Target): void {
  if (target.spec.rules?.[section.name as ClassRule] !== undefined) convertClasses(section, target)
  else section.ignore('the classes appear once the kind that uses them is enabled in `sync.toHost`')
}

function convertGateways(section: Setting, target: Target): void {
  if (!section.readEnabled()) return
  for (const mapping of section.at('mappings.byName').entries()) {
    if (mapping.text() === mapping.name) target.append(mapping, 'gateways', mapping.name)
    else mapping.reject('routes name a Gateway as the host does; map it to its own namespace and name')
  }
}

// prettier-ignore
export const FROM_HOST_ROWS: readonly Row[] = [
  unnecessary('sync.fromHost.nodes.{enabled,clearImageStatus}', 'the nodes of the host are always mirrored, without their images'),
  mapped('sync.fromHost.nodes.selector.all', '`nodeView`', (flag, target) => {
    if (flag.flag() === true) target.set(flag, { nodeView: 'all' })
  }),
  mapped('sync.fromHost.nodes.selector.labels', '`isolation.nodeSelector`', (labels, target) => {
    const nodeSelector = labels.textMap()
    if (nodeSelector !== undefined) target.set(labels, { isolation: { nodeSelector } })
  }),
  unsupported('sync.fromHost.nodes.syncBackChanges', 'tenants cannot change nodes of the host; their labels and taints apply to their own pods without it'),
  unsupported('sync.fromHost.events.enabled', 'the events of synced objects are always copied; remove the key', isLeftOn),
  mapped('sync.fromHost.{storageClasses,runtimeClasses,priorityClasses}', 'the rule of the same name, or `classSelectors` for a selector; PriorityClasses that preempt also need the rule `preemption`', convertClasses),
  mapped('sync.fromHost.{ingressClasses,gatewayClasses,deviceClasses}', 'the rule of the same name, or `classSelectors` for a selector', convertClassesInUse),
  unnecessary('sync.fromHost.volumeSnapshotClasses.enabled', 'the rule `volumeSnapshotClasses` offers all classes by default'),
  mapped('sync.fromHost.gateways', 'the rule `gateways`', convertGateways),
  unsupported('sync.fromHost.gateways.{selector,allowedRoutes}', 'list the Gateways in the rule `gateways`, and restrict routes with the rule `hostNames`'),
  unnecessary('sync.fromHost.gateways.{status,metadata,sanitize}', 'routes attach to a Gateway of the host without a copy of it'),
  mapped('sync.fromHost.{configMaps,secrets}', 'the rule `fromHost`, for mappings of whole namespaces', (section, target) => {
    if (section.readEnabled()) convertMappings(section, target, { resource: section.name.toLowerCase() })
  }),
  mapped('sync.fromHost.customResources', 'the rule `fromHost`; grant the manager access to the kinds', convertMirroredResources),
  mapped('sync.fromHost.{csiNodes,csiDrivers}', 'the rule `fromHost`; grant the manager access to the kinds', (section, target) => {
    const [resource, kind] = [`${section.name.toLowerCase()}.storage.k8s.io`, `CSI${section.name.slice(3, -1)}`]
    if (section.readEnabled()) target.append(section, 'fromHost', { resource, kind, version: 'v1' })
  }),
  unsupported('sync.fromHost.csiStorageCapacities.enabled', 'use the rule `fromHost` with the namespace of the CSI driver'),
  unsupported('sync.fromHost.{nodes,events,storageClasses,runtimeClasses,priorityClasses,ingressClasses,gatewayClasses,deviceClasses,volumeSnapshotClasses,gateways,configMaps,secrets,csiNodes,csiDrivers,csiStorageCapacities}.patches', NO_MIRROR_PATCHES),
]
