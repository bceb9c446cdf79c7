/** The VirtualClusterClass resource of the host: `tenantry.dev/v1alpha1`. */
import type { KubeObject } from '../../machinery/object.ts'
import type { LabelSelectorObject } from '../../machinery/selector/labels.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import type { ClassDefaults, Condition } from './virtual-cluster.ts'

export interface VirtualClusterClassSpec {
  /** The namespaces whose virtual clusters may use the class. @default all namespaces */
  readonly namespaceSelector?: LabelSelectorObject
  /** Values for the fields that a VirtualCluster does not set. */
  readonly defaults?: ClassDefaults
  /** Host rules. Each replaces the manager's rule of the same name. */
  readonly rules?: Partial<HostRules>
}

export interface ClassCondition extends Omit<Condition, 'type'> {
  readonly type: 'Ready'
}

export interface VirtualClusterClassStatus {
  /** The number of virtual clusters that use the class. */
  readonly virtualClusters?: number
  /** How many of them have not taken the current generation as a whole. */
  readonly virtualClustersBehind?: number
  readonly observedGeneration?: number
  readonly conditions?: readonly ClassCondition[]
}

export interface VirtualClusterClass extends KubeObject {
  spec: VirtualClusterClassSpec
  status?: VirtualClusterClassStatus
}

/** A class has this finalizer while a virtual cluster uses it. */
export const CLASS_FINALIZER = 'tenantry.dev/class-in-use'

/** With the value `true`, new virtual clusters without `spec.className` get this class. */
export const DEFAULT_CLASS_ANNOTATION = 'tenantry.dev/is-default-class'

/** The reasons of a class's condition Ready. */
export const CLASS_REASONS = {
  Valid: 'Virtual clusters can use the class.',
  Invalid: 'A field is invalid, and the message names it. Virtual clusters keep the last valid version.',
  InUse: 'The class is deleted as soon as the virtual clusters in the message are deleted or use another class.',
  PolicyOutdated: 'The manager cannot write the class into the escalation policy. The message gives the cause.',
} as const

/** Returns the part of a VirtualCluster's spec that a class stands for: its `defaults` with its `rules`. */
export function collectClassDefaults({ spec: { defaults = {}, rules } }: VirtualClusterClass): ClassDefaults {
  return rules === undefined ? defaults : { ...defaults, rules: { ...defaults.rules, ...rules } }
}

/** Returns the default classes in order of precedence: the newest first, as for StorageClasses. */
export function listDefaultClasses(classes: readonly VirtualClusterClass[]): VirtualClusterClass[] {
  const getOrder = ({ metadata }: VirtualClusterClass): string => `${metadata.creationTimestamp!} ${metadata.name!}`
  return classes
    .filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS_ANNOTATION] === 'true')
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .toSorted((a, b) => (getOrder(a) < getOrder(b) ? 1 : -1))
}
