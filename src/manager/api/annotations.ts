/** Writes and completes the requests that clients make through annotations. */
import type { Client, Resource } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'

const toPath = (key: string): string => `/metadata/annotations/${key.replaceAll('/', '~1')}`

/** Fails if the object has been recreated. */
export async function addAnnotations(
  host: Client,
  resource: Resource,
  { metadata: { uid, name = '', namespace = '' } }: KubeObject,
  annotations: Readonly<Record<string, string>>,
): Promise<void> {
  await host.patch(resource, name, { type: 'merge', body: { metadata: { uid, annotations } } }, { namespace })
}

/**
 * Removes the annotation `key` and applies `changes`, in which null removes an annotation. Does nothing if `key` no longer
 * has the value that it has in `object`, because a newer request has replaced it.
 */
export async function replaceAnnotations(
  host: Client,
  resource: Resource,
  { metadata: { name = '', namespace = '', annotations } }: KubeObject,
  key: string,
  changes: Readonly<Record<string, string | null>> = {},
): Promise<void> {
  const body: { op: string; path: string; value?: unknown }[] = [
    { op: 'test', path: toPath(key), value: annotations?.[key] },
  ]
  for (const [changed, value] of Object.entries({ ...changes, [key]: null })) {
    // A JSON patch cannot remove a key that is absent.
    body.push({ op: 'add', path: toPath(changed), value: value ?? '' })
    if (value === null) body.push({ op: 'remove', path: toPath(changed) })
  }
  try {
    await host.patch(resource, name, { type: 'json', body }, { namespace })
  } catch (error) {
    if (!isReason(error, 'Invalid') && !isReason(error, 'NotFound')) throw error
  }
}
