/** Builds resource URLs. Names and namespaces are escaped. */
import { apiVersionOf, type KubeObject } from '../machinery/object.ts'
import type { Resource } from './contract.ts'

/** `/api/v1`, `/apis/apps/v1` */
function root(resource: Resource): string {
  return `${resource.group === '' ? '/api' : '/apis'}/${apiVersionOf(resource)}`
}

/**
 * Returns the path of a collection or of one object.
 *
 * @throws TypeError if a name is empty, '.' or '..'
 */
export function resourcePath(resource: Resource, namespace = '', name?: string, subresource?: string): string {
  let path = root(resource)
  if (resource.namespaced && namespace !== '') path += `/namespaces/${segment(namespace, 'namespace')}`
  path += `/${resource.resource}`
  if (name !== undefined) path += `/${segment(name, 'name')}`
  if (subresource !== undefined && subresource !== '') path += `/${subresource}`
  return path
}

function segment(text: string, what: string): string {
  if (text === '' || text === '.' || text === '..') {
    throw new TypeError(`${JSON.stringify(text)} is not a valid resource ${what}`)
  }
  return encodeURIComponent(text)
}

/** Returns a query string, including the `?`, with the values that are not undefined, empty or false. */
export function queryString(values: Readonly<Record<string, string | number | boolean | undefined>>): string {
  const query = new URLSearchParams()
  for (const [key, value] of Object.entries(values)) {
    if (value !== undefined && value !== '' && value !== false) query.set(key, String(value))
  }
  const text = query.toString()
  return text === '' ? '' : `?${text}`
}

export function getNamespaceQuery({ metadata }: KubeObject): { namespace?: string } {
  return metadata.namespace === undefined ? {} : { namespace: metadata.namespace }
}
