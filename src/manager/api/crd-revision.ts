/** Recognizes the CRD of a later release. The host erases the fields that a CRD lacks, so an earlier CRD must never replace it. */
import type { KubeObject } from '../../machinery/object.ts'

const REVISION_ANNOTATION = 'tenantry.dev/schema-revision'

/** Increase the revision when a schema accepts more than before. New fields and enum values are recognized without that. */
export const REVISION_ANNOTATIONS = { [REVISION_ANNOTATION]: '4' }

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly enum?: readonly string[]
}

interface Version {
  readonly name: string
  readonly schema?: { readonly openAPIV3Schema?: Schema }
}

/** Returns a sentence if `existing` has something that `own` lacks. No release removes a version, a field or a value. */
export function explainNewerCrd(existing: KubeObject, own: KubeObject): string | undefined {
  const [theirs, ours] = [existing, own].map(({ metadata }) => Number(metadata.annotations?.[REVISION_ANNOTATION] ?? 0))
  const addition =
    theirs! > ours! ? `the schema revision ${theirs!}` : listAdditions(toSchema(existing), toSchema(own), '')[0]
  return addition && `the CRD ${own.metadata.name!} is of a later release: it has ${addition}`
}

function toSchema(crd: KubeObject): Schema {
  const versions = crd['spec'].versions as readonly Version[]
  return { properties: Object.fromEntries(versions.map(({ name, schema }) => [name, schema?.openAPIV3Schema ?? {}])) }
}

function listAdditions(theirs: Schema, ours: Schema | undefined, path: string): string[] {
  if (ours === undefined) return [path]
  return [
    ...Object.entries(theirs.properties ?? {}).flatMap(([name, inner]) =>
      listAdditions(inner, ours.properties?.[name], path === '' ? name : `${path}.${name}`),
    ),
    ...(theirs.items === undefined ? [] : listAdditions(theirs.items, ours.items, `${path}[]`)),
    ...(theirs.enum ?? []).filter((value) => ours.enum?.includes(value) === false).map((value) => `${path}=${value}`),
  ]
}
