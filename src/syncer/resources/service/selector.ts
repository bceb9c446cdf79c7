/**
 * A host Service never loses its selector. The host's controllers would stop updating its endpoints without deleting them, and
 * their addresses would later belong to the pods of other tenants. It gets a selector that matches no pod instead.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { StringMap } from '../../../machinery/object.ts'
import type { ServiceSpec } from '../../../machinery/types/kinds.ts'
import { labels } from '../../identity.ts'

const NO_PODS: StringMap = { [labels.cluster]: 'none' }

const isEmpty = (selector: StringMap): boolean => Object.keys(selector).length === 0

/** Whether a host Service gets its endpoints from its selector. */
export const selectsPods = ({ selector = {} }: ServiceSpec): boolean =>
  !isEmpty(selector) && !equalJson(selector, NO_PODS)

/** Returns the merge patch of a host Service's selector, or undefined if it stays. */
export function diffSelector(
  desired: StringMap = {},
  actual: StringMap = {},
): Record<string, string | null> | undefined {
  const wanted = isEmpty(desired) && !isEmpty(actual) ? NO_PODS : desired
  if (equalJson(wanted, actual)) return undefined
  return { ...Object.fromEntries(Object.keys(actual).map((key) => [key, null])), ...wanted }
}
