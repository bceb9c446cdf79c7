/** Connects the rule `patches` (translate/patches.ts) to the translation of any kind. */
import type { KubeObject } from '../../machinery/object.ts'
import { patchForTenant, readReferences } from '../translate/patches.ts'
import type { Descriptor, TenantUpdate, TenantView, Translation } from '../types.ts'
import { isRoutingKind, lacksRestriction } from './publishing/annotations.ts'

/** Wraps a descriptor so that it finds the references of the patched object, and copies the patched status. */
export function withPatches(descriptor: Descriptor): Descriptor {
  return {
    ...descriptor,
    ...(descriptor.uses !== undefined && {
      uses: (object, view) => readReferences(view, descriptor, object, (patched) => descriptor.uses!(patched, view)),
    }),
    ...(descriptor.toTenant !== undefined && {
      toTenant: (object, host, view) =>
        view.rules.patches.length === 0
          ? descriptor.toTenant!(object, host, view)
          : buildPatchedUpdate(descriptor, object, host, view),
    }),
  }
}

function buildPatchedUpdate(
  descriptor: Descriptor,
  object: KubeObject,
  host: KubeObject,
  view: TenantView,
): TenantUpdate {
  const patched = patchForTenant(view, descriptor, object, host)
  const update = descriptor.toTenant!(object, patched.object, view)
  if (patched.failure !== undefined) {
    // The patch may exist to hide a value of the host, so the unpatched status is not copied.
    const { status: _status, statusPatch: _statusPatch, ...rest } = update
    return { ...rest, warning: `the status is not copied from the host: ${patched.failure}` }
  }
  const changed = Object.entries(patched.annotations).filter(
    ([key, value]) => object.metadata.annotations?.[key] !== value,
  )
  return changed.length === 0
    ? update
    : { ...update, annotations: { ...update.annotations, ...Object.fromEntries(changed) } }
}

/** The translation of an object whose patch has failed. The host object stays, unless it is more open than the tenant wants. */
export function translateFailure(failure: string, source: KubeObject, host: KubeObject | undefined): Translation {
  return host !== undefined && lacksRestriction(source, host) ? { absent: failure } : { rejected: failure }
}

export const describePatched = (reason: string): string =>
  `${reason} (checked after the host's rule patches changed the object)`

/** Translates an object that a patch has changed. A patch never causes the deletion of a host object that may hold data. */
export function translatePatched(
  descriptor: Descriptor,
  view: TenantView,
  { source, patched }: { readonly source: KubeObject; readonly patched: KubeObject },
  host: KubeObject | undefined,
): Translation {
  let translation: Translation
  try {
    translation = descriptor.toHost(patched, view, host)
  } catch (error) {
    // Translations rely on the fields that the API server requires, and a patch can remove one.
    if (!(error instanceof TypeError)) throw error
    return translateFailure(describePatched('the object lacks a required field'), source, host)
  }
  if ('object' in translation) return translation
  if ('rejected' in translation) return { rejected: describePatched(translation.rejected) }
  const mustStay =
    host !== undefined && !isRoutingKind(descriptor.kind) && !('absent' in descriptor.toHost(source, view, host))
  if (mustStay) return { rejected: describePatched(translation.absent ?? 'the object cannot be synced') }
  return { absent: translation.absent && describePatched(translation.absent) }
}
