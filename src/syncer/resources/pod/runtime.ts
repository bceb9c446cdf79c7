/** Maps a pod's `runtimeClassName` to one of the host's runtime classes. */
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView, HostRuntimeClass } from '../../types.ts'
import type { PartialObject } from '../../policy/partial-object.ts'

type RuntimeClassLookup = Pick<TenantView, 'runtimes' | 'class'>

/** Returns the handler of a class in the virtual cluster. */
function getHandler(view: RuntimeClassLookup, name: string): string | undefined {
  const found: PartialObject<{ handler: string }> | undefined = view.class('RuntimeClass', name)
  return found?.handler
}

/**
 * Returns the allowed class with the pod's class name. A class that the tenant created maps to the allowed class with
 * the same handler; its other fields never reach the host.
 */
export function resolveRuntimeClass(pod: Pod, view: RuntimeClassLookup): HostRuntimeClass | undefined {
  const name = pod.spec.runtimeClassName
  if (name === undefined) return undefined
  const offered = view.runtimes()
  const named = offered.find((one) => one.name === name)
  if (named !== undefined) return named
  const handler = getHandler(view, name)
  return offered.find((one) => one.handler === handler)
}

/** Returns an error message if the pod's runtime class maps to no allowed class. */
export function checkRuntimeClass(pod: Pod, view: RuntimeClassLookup): string | undefined {
  const name = pod.spec.runtimeClassName
  if (name === undefined || resolveRuntimeClass(pod, view) !== undefined) return undefined
  const handler = getHandler(view, name)
  const detail = handler === undefined ? '' : ` with the handler ${handler}`
  const offered = view.runtimes().map((one) => `${one.name} (${one.handler})`)
  const all = offered.length === 0 ? 'none is allowed' : `allowed: ${offered.join(', ')}`
  return `spec.runtimeClassName is ${name}${detail}, which the host administrator does not allow; ${all}`
}
