/** `spec.from` and `status.fork`: a virtual cluster that starts as a copy of another one. */
import type { ObjectMeta } from '../../machinery/object.ts'
import { selectFields } from './fields.ts'

export interface ForkSource {
  readonly name: string
  /** @default the namespace of the fork */
  readonly namespace?: string
  /** Whether claims get the data of the source's volumes, where the storage has CSI snapshots. @default false */
  readonly volumes?: boolean
}

/** A claim of the source that had a volume. The fork's claim has the same namespace, name and uid. */
export interface ForkedVolume {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  /** `Cloning`: the snapshot is ready, and the fork's claim is not bound yet. */
  readonly phase: 'Snapshotting' | 'Cloning' | 'Cloned' | 'Empty'
  /** Why the claim is empty, or the last error of a pending snapshot. */
  readonly message?: string
}

export interface ForkStatus {
  /** `namespace/name` */
  readonly source: string
  readonly time: string
  /** The number of the source's claims that had a volume on the host. */
  readonly claims: number
  /** Set with `spec.from.volumes`. */
  readonly volumes?: readonly ForkedVolume[]
}

export const MAX_FORKED_VOLUMES = 200

const text = (description: string) => ({ type: 'string', description })

export const FROM_SCHEMA = {
  type: 'object',
  required: ['name'],
  description:
    'The virtual cluster whose objects this one starts with. Setting it requires the permissions for a backup of that cluster. It has no effect once the copy is made.',
  properties: {
    name: { ...text('The name of the source.'), maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$' },
    namespace: {
      ...text('The namespace of the source. Defaults to that of this VirtualCluster.'),
      maxLength: 63,
      pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$',
    },
    volumes: {
      type: 'boolean',
      description: 'Clones the volumes of claims through CSI snapshots, where the storage can. Other claims are empty.',
    },
  },
}

/** A cluster whose class names a source waits until a user sets the field. */
export const FROM_RULE = {
  rule: "!has(self.spec.from) || has(oldSelf.spec.from) && self.spec.from == oldSelf.spec.from || has(oldSelf.status) && has(oldSelf.status.phase) && !has(oldSelf.status.endpoint) && !has(oldSelf.status.fork) && (has(oldSelf.spec.from) || oldSelf.status.phase == 'Waiting')",
  fieldPath: '.spec.from',
  message: 'applies only to a new virtual cluster; delete and recreate the virtual cluster',
}

export const FORK_STATUS_SCHEMA = {
  type: 'object',
  description: 'The copy that spec.from has requested.',
  properties: {
    source: text('The namespace and name of the source.'),
    time: { ...text('When the objects were copied.'), format: 'date-time' },
    claims: { type: 'integer', description: "The number of the source's claims that had a volume on the host." },
    volumes: {
      type: 'array',
      maxItems: MAX_FORKED_VOLUMES,
      description: 'These claims, if spec.from.volumes is set.',
      items: {
        type: 'object',
        required: ['namespace', 'name', 'uid', 'phase'],
        properties: {
          namespace: text('The namespace of the claim.'),
          name: text('The name of the claim.'),
          uid: text('The uid of the claim.'),
          phase: text('Snapshotting, Cloning (until the claim is bound), Cloned or Empty.'),
          message: text('Why the claim is empty, or the last error of a pending snapshot.'),
        },
      },
    },
  },
}

/**
 * Returns the fields of a source's spec that the command and the library give to a fork. Whatever names an address, an
 * identity or a destination of the source is left out.
 */
export function selectInheritedFields(spec: object): Record<string, unknown> {
  const { rules, serviceAccountIssuer } = spec as { rules?: Record<string, unknown>; serviceAccountIssuer?: string }
  const { publishedServices: _, ...ownRules } = rules ?? {}
  return {
    ...selectFields(spec, 'fork', true),
    ...(rules && { rules: ownRules }),
    ...(serviceAccountIssuer?.includes('{name}') === true && { serviceAccountIssuer }),
  }
}

/** Returns the library's options for a fork of a VirtualCluster. */
export function buildForkOptions<T extends { readonly volumes?: boolean }>(
  { metadata, spec }: { readonly metadata: ObjectMeta; readonly spec: object },
  { volumes, ...options }: T,
): Omit<T, 'volumes'> & { readonly from: ForkSource } {
  const namespace = metadata.namespace!
  const from = { name: metadata.name!, namespace, ...(volumes === true && { volumes }) }
  return { ...selectInheritedFields(spec), namespace, ...options, from }
}
