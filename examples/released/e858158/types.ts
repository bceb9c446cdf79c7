/** Uses of the types of commit e858158 that only have to compile. Never adapt this file to a change. */
import { resources } from 'tenantry'
import type { Client, CreateVirtualClusterOptions, HostRules, VirtualCluster, VirtualClusterSpec } from 'tenantry'
import type * as inProcess from 'tenantry/in-process'

// prettier-ignore
type Rule =
  | 'annotations' | 'reservedLabels' | 'reservedTaints' | 'runtimeClasses' | 'nodeLabels' | 'schedulers' | 'csiDrivers'
  | 'volumes' | 'endpoints' | 'ingressClasses' | 'gatewayClasses' | 'gateways' | 'storageClasses'
  | 'volumeAttributesClasses' | 'volumeSnapshotClasses' | 'deviceClasses' | 'priorityClasses' | 'preemption'
  | 'customResources' | 'fromHost' | 'exclusiveHosts' | 'serviceAccount'

export const complete = (rules: Pick<HostRules, Rule>): HostRules & inProcess.HostRules => rules

const ports = [{ protocol: 'TCP', port: 443 }]
const to = [{ podSelector: { matchExpressions: [{ key: 'a', operator: 'Exists' }] } }]
const isolation = { networkPolicy: { egress: [{ to, ports }], ingress: [{ from: to, ports }] } }
export const options: CreateVirtualClusterOptions = { name: 'a', isolation }
export const localOptions: inProcess.CreateVirtualClusterOptions = { name: 'a', isolation }
const spec: VirtualClusterSpec = { engine: 'packed', placement: 'single', nodeView: 'all', weight: 1, isolation }
export const cluster: VirtualCluster = { metadata: {}, spec }

export const create = <T extends object>(client: Client, object: T): Promise<T> =>
  client.create<T>(resources.pods, object)
export const update = <T extends object>(client: Client, object: T): Promise<T> =>
  client.update<T>(resources.pods, object)
