/** The two directions of the sync are independent, so a status may come from a host object that has an earlier spec. */
import type { KubeObject } from '../../machinery/object.ts'
import { isApplied, applyMetadata, touchedSince } from '../translate/last-applied.ts'
import { patchForHost } from '../translate/patches.ts'
import type { Descriptor, TenantView } from '../types.ts'
import { translatePatched } from './patched.ts'
import { tryTranslation } from '../translate/budget.ts'

/**
 * Wraps a descriptor so that no status counts as current while the host object lacks a change of the tenant.
 * @param needsCheck spares other objects the translation to the host. @default all objects
 */
export function withGenerationCheck<T extends KubeObject = KubeObject>(
  descriptor: Descriptor<NoInfer<T>>,
  needsCheck: (object: T) => boolean = () => true,
): Descriptor<T> {
  return {
    ...descriptor,
    toTenant(object, host, view) {
      // The check has a budget of its own, so that an object which is too costly for the host still gets its status.
      if (!needsCheck(object) || tryTranslation(() => hasTenantSpec(descriptor, object, host, view)) === true)
        return descriptor.toTenant?.(object, host, view) ?? {}
      // No controller has observed the generation that the host object will have.
      const next = { ...host, metadata: { ...host.metadata, generation: (host.metadata.generation ?? 0) + 1 } }
      return descriptor.toTenant?.(object, next, view) ?? {}
    },
  }
}

function hasTenantSpec(descriptor: Descriptor, source: KubeObject, host: KubeObject, view: TenantView): boolean {
  const { object, failure } = patchForHost(view, descriptor, source)
  if (failure !== undefined) return false
  const translation =
    object === source
      ? descriptor.toHost(source, view, host)
      : translatePatched(descriptor, view, { source, patched: object }, host)
  if (!('object' in translation)) return false
  const desired = applyMetadata(descriptor, translation.object, object, view, translation.annotations, host).object
  if (isApplied(desired, host)) return true
  const touched = touchedSince(desired, host)
  const subresources = descriptor.subresources?.(desired, host, touched) ?? []
  return subresources.length === 0 && descriptor.buildPatch(desired, host, touched) === undefined
}
