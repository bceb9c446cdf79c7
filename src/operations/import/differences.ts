/** Compares a planned copy with an object that the virtual cluster has already. Pure. */
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { formatResource, type PlannedObject } from './contract.ts'
import { isFinishedJob } from './jobs.ts'

/** Returns the fields of the copy that have another value. Further fields do not count, because the server adds some. */
export function listDifferences({ resource, object, copy }: PlannedObject, existing: KubeObject): string[] {
  const { status: _, metadata, ...content } = copy
  const wanted = { ...content, metadata: { labels: metadata.labels, annotations: metadata.annotations } }
  const isResumed = formatResource(resource) === 'jobs.batch' && isFinishedJob(object)
  return compare(wanted, existing, '').filter((path) => !isResumed || path !== 'spec.suspend')
}

function compare(wanted: unknown, actual: unknown, path: string): string[] {
  if (wanted === undefined || wanted === null || equalJson(wanted, actual)) return []
  if (Array.isArray(wanted)) {
    const items: readonly unknown[] = Array.isArray(actual) ? actual : []
    if (items.length !== wanted.length) return [path]
    return wanted.flatMap((item, index) => compare(item, items[index], `${path}[${index}]`))
  }
  if (!isObject(wanted)) return [path]
  return Object.entries(wanted).flatMap(([key, value]) =>
    compare(value, isObject(actual) ? actual[key] : undefined, path === '' ? key : `${path}.${key}`),
  )
}
