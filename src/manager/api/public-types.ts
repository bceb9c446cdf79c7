/**
 * The types of the library's inputs. They are wider than the internal ones, so that a value that compiled with an earlier
 * release still compiles.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { LabelSelectorObject } from '../../machinery/selector/labels.ts'
import type { HostRules as AllHostRules } from '../../syncer/policy/host-rules.ts'
import type { VirtualClusterClassSpec, VirtualClusterClassStatus } from './class.ts'
import type { VirtualClusterSpec as InternalSpec, VirtualClusterStatus } from './virtual-cluster.ts'

type RequiredRule =
  | 'annotations'
  | 'reservedLabels'
  | 'reservedTaints'
  | 'runtimeClasses'
  | 'nodeLabels'
  | 'schedulers'
  | 'csiDrivers'
  | 'volumes'
  | 'endpoints'
  | 'ingressClasses'
  | 'gatewayClasses'
  | 'gateways'
  | 'storageClasses'
  | 'volumeAttributesClasses'
  | 'volumeSnapshotClasses'
  | 'deviceClasses'
  | 'priorityClasses'
  | 'preemption'
  | 'customResources'
  | 'fromHost'
  | 'exclusiveHosts'
  | 'serviceAccount'

/** The policy for what virtual clusters may sync to the host. Rules that were added later are optional. */
export type HostRules = Pick<AllHostRules, RequiredRule> & Partial<Omit<AllHostRules, RequiredRule>>

interface Peer {
  readonly podSelector?: LabelSelectorObject
  readonly namespaceSelector?: LabelSelectorObject
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] }
}

/** `protocol` is any string, because TypeScript widens a literal in a variable. The manager validates it. */
interface Port {
  readonly protocol?: string
  readonly port?: number | string
  readonly endPort?: number
}

type Isolation = NonNullable<InternalSpec['isolation']>

export interface VirtualClusterSpec extends Omit<InternalSpec, 'isolation'> {
  /** How pods are isolated on the host: a profile, and settings that override parts of it. */
  readonly isolation?: Omit<Isolation, 'networkPolicy'> & {
    /** Network isolation for the pods. @default that of the profile */
    readonly networkPolicy?: Omit<NonNullable<Isolation['networkPolicy']>, 'ingress' | 'egress'> & {
      /** Additional ingress rules, written as in a NetworkPolicy on the host. */
      readonly ingress?: readonly { readonly from?: readonly Peer[]; readonly ports?: readonly Port[] }[]
      /** Additional egress rules. */
      readonly egress?: readonly { readonly to?: readonly Peer[]; readonly ports?: readonly Port[] }[]
    }
  }
}

export interface VirtualClusterClass extends KubeObject {
  spec: Omit<VirtualClusterClassSpec, 'defaults'> & {
    /** Values for the fields that a VirtualCluster does not set. */
    readonly defaults?: Partial<Omit<VirtualClusterSpec, 'className'>>
  }
  status?: VirtualClusterClassStatus
}

export interface VirtualCluster extends KubeObject {
  spec: VirtualClusterSpec
  status?: VirtualClusterStatus
}
