/** Helpers for translations that refer to a class, such as a StorageClass, or to another object mirrored from the host. */
import type { KubeObject } from '../../machinery/object.ts'
import { annotations } from '../identity.ts'
import type { ClassKind } from '../types.ts'

/** Returns the message for an object whose class the host does not offer. @param field a field of the spec */
export function describeUnofferedClass(
  view: { offered(kind: ClassKind): readonly string[] },
  kind: ClassKind,
  field: string,
  name: string | undefined,
): string {
  const names = view.offered(kind)
  const offered = names.length === 0 ? 'the host administrator offers none' : `offered: ${names.join(', ')}`
  const problem =
    name === undefined
      ? 'is not set, and no class is the default'
      : `is ${JSON.stringify(name)}, which the host does not offer`
  return `spec.${field} ${problem}; ${offered}`
}

export const MIRROR_MARKER = 'host'

/** Whether a tenant's object mirrors a host object. */
export const isMirrored = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[annotations.view] === MIRROR_MARKER
