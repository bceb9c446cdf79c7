/** Custom resources are stored under `<group>/<plural>/`, in one keyspace with built-in objects and internal data. */
import { invalid, type FieldError } from '../../field.ts'
import { isDns1035Label, isDns1123Subdomain } from '../../names.ts'
import type { KubeObject } from '../../object.ts'
import { typeTable } from '../../types/index.ts'

/** The first segment of all keys that hold no API object, such as the key of a cluster's CA. */
export const INTERNAL_GROUP = 'tenantry.internal'

/** Other resources in the groups of Kubernetes have a key prefix of their own, and are allowed. */
export function findReservedName(group: string, plural: string): FieldError | undefined {
  if (group === INTERNAL_GROUP)
    return invalid('spec.group', group, "is reserved for the cluster's internal data; choose another group")
  if (typeTable.resources.some((builtin) => builtin.group === group && builtin.resource === plural))
    return invalid('spec.names.plural', plural, `is a built-in resource of ${group}; choose another plural or group`)
  return undefined
}

/**
 * Whether the keys under the prefix of a stored CRD belong to that CRD alone. A CRD from an earlier release or from a
 * backup file may have any names, so this function relies on no validation.
 */
export function ownsKeyPrefix({ metadata, spec }: KubeObject): boolean {
  const [group, plural]: unknown[] = [spec?.group, spec?.names?.plural]
  return (
    typeof group === 'string' &&
    typeof plural === 'string' &&
    !metadata.namespace &&
    metadata.name === `${plural}.${group}` &&
    group.includes('.') &&
    isDns1123Subdomain(group).length + isDns1035Label(plural).length === 0 &&
    findReservedName(group, plural) === undefined
  )
}
