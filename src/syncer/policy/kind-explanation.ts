/** What a synced kind contributes to `tenantry explain`. */
import type { KubeObject } from '../../machinery/object.ts'

export type ReferredKind = 'ConfigMap' | 'Secret' | 'PersistentVolumeClaim'

/** An object in the cluster that runs it. */
export interface StatusSource {
  /** The tenant's object. */
  readonly object: KubeObject
  readonly cluster: 'the host' | 'the virtual cluster'
  /** Events from that cluster, oldest first. */
  readonly events: readonly KubeObject[]
  /** The syncer's events on the tenant's object, oldest first. */
  readonly syncerEvents: readonly KubeObject[]
  /** Locates an object that the object refers to. */
  readonly locate: (kind: ReferredKind, name: string) => 'nowhere' | 'tenant' | 'host'
}

export interface KindExplanation {
  /** Why the syncer changes a path, such as `spec.containers[web].image`. The first match wins, then the field table. */
  readonly changeReasons?: readonly (readonly [path: RegExp, why: string])[]
  /** Why an object may not be synced at all. */
  readonly unwantedReason?: string
  /** Why an annotation does not reach the host. @default the rule `annotations` */
  readonly droppedAnnotationReason?: string
  /** The field whose values are never shown. */
  readonly secretField?: string
  /** Returns the blockers in the status of the running copy. @default its conditions that are False */
  describeStatus?(source: StatusSource, copy: KubeObject): string[]
}

export const RENAMED_REASON = 'the referenced object has a different name on the host'
export const SELECTOR_REASON = "selectors match only the virtual cluster's own pods, by their labels on the host"

/** Returns the message of the latest event as the end of a sentence. */
export function formatLatestEvent({ events }: StatusSource): string {
  const message = events.at(-1)?.['message'] as string | undefined
  return message === undefined ? '' : `: ${message}`
}

/** The `action` of a pod's events about its tokens, trust bundles and certificates. */
export const PROJECT_VOLUME_ACTION = 'ProjectVolume'
