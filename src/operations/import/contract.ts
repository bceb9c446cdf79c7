/**
 * The data of `tenantry import`, which reads a source cluster, plans the copy, and writes it to a virtual cluster.
 *
 * Guarantees:
 *  1. The source receives only GET requests.
 *  2. Every object of the source is copied, or is counted in the report with a reason.
 *  3. Writing a plan again completes an interrupted import, and replaces no object that is complete.
 *  4. An object that exists with other content is reported, and is not counted as copied.
 */
import type { Resource } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'

export interface SourceObject {
  readonly resource: Resource
  readonly object: KubeObject
  /** The text of its raw fields, such as the data of a ControllerRevision. Undefined for a kind without any. */
  readonly rawFields?: readonly string[] | undefined
}

/** Objects of one resource that share a reason. */
export interface Finding {
  /** `deployments.apps` */
  readonly resource: string
  readonly reason: string
  /** Absent if the source did not report the number. */
  readonly count?: number
  /** `namespace/name` or `name`. Empty if the objects were not read. */
  readonly objects: readonly string[]
}

/** What was read from the source. */
export interface Inventory {
  /** Identifies the source across changes of its address. */
  readonly id: string
  readonly objects: readonly SourceObject[]
  /** The kinds that were left out as a whole, as `Kind.group`. */
  readonly omittedKinds: ReadonlySet<string>
  readonly skipped: readonly Finding[]
  /** Resources that should have been read and could not be. */
  readonly failed: readonly Finding[]
}

export interface ImportOptions {
  readonly excludedNamespaces: ReadonlySet<string>
  /** Names such as `secrets` or `deployments.apps`. */
  readonly excludedResources: ReadonlySet<string>
  /** Maps a StorageClass of the source to one of the virtual cluster. */
  readonly storageClasses: ReadonlyMap<string, string>
  /** Whether the virtual cluster has only its own nodes, and so needs its own storage and node agents. */
  readonly ownNodes: boolean
  /** `spec.kubernetes.version` of the virtual cluster. @default the own API server */
  readonly kubernetesVersion?: string | undefined
}

export interface PlannedObject extends SourceObject {
  /** The object to create. It has no owner references and no managed fields yet. */
  readonly copy: KubeObject
}

/** Objects that may be created concurrently, after those of all earlier stages. */
export interface Stage {
  readonly name: string
  readonly objects: readonly PlannedObject[]
}

export interface Plan {
  readonly stages: readonly Stage[]
  readonly skipped: readonly Finding[]
  readonly warnings: readonly Finding[]
}

export interface Report {
  /** The number of objects by resource whose copy is now in the virtual cluster. */
  readonly copied: Readonly<Record<string, number>>
  readonly skipped: readonly Finding[]
  readonly failed: readonly Finding[]
  /** Objects in the virtual cluster that differ from the source in a way that may need action. */
  readonly warnings: readonly Finding[]
}

/** Receives the progress of one step after another. */
export type OnProgress = (step: string, done: number, total: number) => void

export const formatResource = ({ group, resource }: Pick<Resource, 'group' | 'resource'>): string =>
  group === '' ? resource : `${resource}.${group}`

export const formatName = ({ metadata: { namespace, name = '' } }: KubeObject): string =>
  namespace === undefined ? name : `${namespace}/${name}`

/** Groups objects by resource and reason. */
export class Findings {
  readonly #groups = new Map<string, { resource: string; reason: string; objects: string[] }>()

  add({ resource, object }: SourceObject, reason: string): void {
    const key = `${formatResource(resource)}\n${reason}`
    const group = this.#groups.get(key) ?? { resource: formatResource(resource), reason, objects: [] }
    group.objects.push(formatName(object))
    this.#groups.set(key, group)
  }

  list(): Finding[] {
    return [...this.#groups.values()].map(({ resource, reason, objects }) => ({
      resource,
      reason,
      count: objects.length,
      objects: objects.toSorted(),
    }))
  }
}

/** Returns the number of objects by resource, sorted by name. */
export function countByResource(objects: Iterable<SourceObject>): Record<string, number> {
  const counts = new Map<string, number>()
  for (const name of [...objects].map(({ resource }) => formatResource(resource)).toSorted())
    counts.set(name, (counts.get(name) ?? 0) + 1)
  return Object.fromEntries(counts)
}
