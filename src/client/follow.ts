/** Watches a resource without a cache, for changes that matter only when they happen. */
import type { KubeObject } from '../machinery/object.ts'
import type { Client, InformerOptions, Resource } from './contract.ts'
import { Reflector } from './informer/reflector.ts'
import type { ReflectorOptions } from './informer/reflector.ts'

/**
 * Calls `onChange` for each object that is created or updated from now on. Changes are lost if the watch expires and
 * cannot resume. Returns a function that stops the watch.
 *
 * @param onChange must not throw or block. The same holds for `onDelete`, which receives an object's last state.
 */
export function follow<T extends KubeObject = KubeObject>(
  client: Pick<Client, 'list' | 'watch' | 'namespaces'>,
  resource: Resource,
  selection: InformerOptions,
  onChange: (object: T) => void,
  { onDelete = () => undefined, ...options }: ReflectorOptions & { readonly onDelete?: (object: T) => void } = {},
): () => void {
  const stopped = new AbortController()
  const sink = { put: onChange, delete: onDelete }
  const namespaces = selection.namespace === undefined ? client.namespaces : undefined
  for (const where of namespaces?.map((namespace) => ({ ...selection, namespace })) ?? [selection])
    void new Reflector<T>(client, resource, where, sink, options).run(stopped.signal)
  return () => stopped.abort()
}
