/** Separates what an installer has set in an object from what controllers and other users have added. */
import type { KubeObject } from '../machinery/object.ts'

/** The field manager of `tenantry install`, in every release. */
export const FIELD_MANAGER = 'tenantry-install'

type FieldSet = { readonly [key: string]: FieldSet | undefined }

interface Entry {
  readonly manager?: string
  readonly fieldsV1?: FieldSet
}

const listEntries = (object: KubeObject): readonly Entry[] => (object.metadata.managedFields ?? []) as Entry[]

/** Whether `tenantry install` has applied the object. Printed manifests and restored objects have other field managers. */
export const isAppliedByInstall = (object: KubeObject): boolean =>
  listEntries(object).some(({ manager }) => manager === FIELD_MANAGER)

/**
 * Whether `tenantry install` has set a field. True for every field of an object that the command has never applied.
 * @param path in the notation of managedFields: `f:spec`, `k:{"name":"manager"}`
 */
export function isSetByInstaller(object: KubeObject, ...path: readonly string[]): boolean {
  const own = listEntries(object).filter(({ manager }) => manager === FIELD_MANAGER)
  return own.length === 0 || own.some(({ fieldsV1 }) => path.reduce((set, key) => set?.[key], fieldsV1) !== undefined)
}
