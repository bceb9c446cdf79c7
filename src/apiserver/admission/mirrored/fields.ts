import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'

const ENVELOPE: readonly string[] = ['apiVersion', 'kind', 'metadata']

/**
 * Returns the path of the first field outside the metadata that differs, such as `spec.capacity`.
 *
 * @param allowed paths of at most two segments that may differ
 */
export function findChangedField(
  object: KubeObject,
  old: KubeObject,
  allowed: readonly string[] = [],
): string | undefined {
  for (const part of Object.keys({ ...old, ...object })) {
    if (ENVELOPE.includes(part) || allowed.includes(part) || equalJson(object[part], old[part])) continue
    if (part !== 'spec' && part !== 'status') return part
    for (const field of Object.keys({ ...old[part], ...object[part] })) {
      const path = `${part}.${field}`
      if (!allowed.includes(path) && !equalJson(object[part]?.[field], old[part]?.[field])) return path
    }
  }
  return undefined
}
