/** The CustomResourceDefinition type, and the served resources that are derived from a CRD. */
import type { Condition } from '../../machinery/conditions.ts'
import { ownsKeyPrefix } from '../../machinery/kinds/crd/reserved.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SchemaProps } from '../../machinery/schema/index.ts'
import { compareVersions, compileSchema } from '../../machinery/schema/index.ts'
import type { CompiledSchema } from '../../machinery/schema/index.ts'
import { MAX_DEFAULTED_BYTES } from '../../machinery/schema/defaults.ts'
import { errors } from '../../machinery/status.ts'
import type { FieldError } from '../../machinery/field.ts'
import type { ResourceInfo, SubresourceInfo } from '../../machinery/types/table.ts'
import type { Entry } from '../../store/contract.ts'
import { memoryPressure } from '../../store/pressure.ts'
import type { Conversion, CustomResource, ServedResource, CustomValidationOptions } from '../contract.ts'
import { runSteps } from '../registry/steps.ts'
import { scaleErrors } from './scale.ts'

export interface Names {
  plural: string
  singular?: string
  kind: string
  listKind?: string
  shortNames?: string[]
  categories?: string[]
}

export interface Version {
  name: string
  served: boolean
  storage: boolean
  deprecated?: boolean
  deprecationWarning?: string
  schema?: { openAPIV3Schema?: SchemaProps }
  subresources?: {
    status?: object
    scale?: { specReplicasPath: string; statusReplicasPath: string; labelSelectorPath?: string }
  }
  additionalPrinterColumns?: {
    name: string
    type: string
    format?: string
    description?: string
    priority?: number
    jsonPath: string
  }[]
  selectableFields?: { jsonPath: string }[]
}

export interface ConversionSpec {
  strategy?: string
  webhook?: {
    conversionReviewVersions?: string[]
    clientConfig?: {
      url?: string
      service?: { namespace: string; name: string; port?: number; path?: string }
      /** Base64 of a PEM bundle. */
      caBundle?: string
    }
  }
}

export interface Definition extends KubeObject {
  spec: {
    group: string
    names: Names
    scope: 'Namespaced' | 'Cluster'
    versions: Version[]
    conversion?: ConversionSpec
    preserveUnknownFields?: boolean
  }
  status?: { conditions?: Condition[]; acceptedNames?: Names; storedVersions?: string[] }
}

export const FINALIZER = 'customresourcecleanup.apiextensions.k8s.io'

export function conditionOf(definition: Definition, type: string): Condition | undefined {
  return definition.status?.conditions?.find((c) => c.type === type)
}

export const isTrue = (definition: Definition, type: string): boolean =>
  conditionOf(definition, type)?.status === 'True'

/** The key prefix of a CRD's custom resources in the keyspace. */
export const prefixOf = (definition: Definition): string => `${definition.spec.group}/${definition.spec.names.plural}/`

const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch']
const WRITES = ['get', 'patch', 'update']
const GROUP_PRIORITY = 1000
const VERSION_PRIORITY = 100
const AGE = [
  {
    name: 'Age',
    type: 'date',
    description: 'Time since the object was created.',
    jsonPath: '.metadata.creationTimestamp',
  },
]

/** Creates the conversion for a CRD's objects. Returns undefined if the versions differ only in apiVersion. */
export type Converters = (definition: Definition) => Conversion | undefined

/** The resources that a CRD serves. */
export interface Served {
  /** Served versions, preferred first. */
  readonly resources: readonly ServedResource[]
  /** The version that is stored, served or not. */
  readonly storage: ServedResource | undefined
}

/**
 * Builds the resources that a CRD serves. A CRD that does not own its key prefix
 * has no resources, so neither a request nor its finalizer reaches the keys.
 *
 * @param revision a revision no older than the CRD's last change
 */
export function servedResources(definition: Definition, revision: number, converters: Converters): Served {
  if (!ownsKeyPrefix(definition)) return { resources: [], storage: undefined }
  const family = new Map<string, CustomVersion>()
  const conversion = definition.spec.versions.length > 1 ? converters(definition) : undefined
  for (const version of definition.spec.versions)
    family.set(version.name, new CustomVersion(definition, version, revision, family, conversion))
  const resource = (version: Version): ServedResource => servedResource(definition, version, family.get(version.name)!)
  const versions = definition.spec.versions.filter((v) => v.served).toSorted((a, b) => compareVersions(b.name, a.name))
  const resources = versions.map(resource)
  const stored = definition.spec.versions.find((v) => v.storage)
  const storage = resources.find((r) => r.info.version === stored?.name)
  return { resources, storage: storage ?? (stored === undefined ? undefined : resource(stored)) }
}

function servedResource(definition: Definition, version: Version, custom: CustomResource): ServedResource {
  const { group, scope } = definition.spec
  const names = definition.status?.acceptedNames ?? definition.spec.names
  const deleting = definition.metadata.deletionTimestamp !== undefined
  const own = { group, version: version.name, kind: names.kind }
  const subresources: SubresourceInfo[] = []
  if (version.subresources?.scale !== undefined)
    subresources.push({ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: WRITES })
  if (version.subresources?.status !== undefined) subresources.push({ name: 'status', ...own, verbs: WRITES })
  const info: ResourceInfo = {
    ...own,
    // Admission derives keys from this name, and a client can write any name into the status.
    resource: definition.spec.names.plural,
    singular: names.singular ?? names.kind.toLowerCase(),
    listKind: names.listKind ?? `${names.kind}List`,
    namespaced: scope === 'Namespaced',
    verbs: VERBS,
    ...(deleting && { isTerminating: true }),
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    subresources,
    groupPriority: GROUP_PRIORITY,
    versionPriority: VERSION_PRIORITY,
  }
  return {
    info,
    prefix: prefixOf(definition),
    custom,
    subresources: new Map(subresources.map((s) => [s.name, s])),
  }
}

/** Returns the warning for a deprecated version, which recommends the best newer version. */
function deprecation({ group, names: { kind }, versions }: Definition['spec'], version: string): string {
  const newer = versions
    .filter((v) => v.served && v.deprecated !== true && compareVersions(v.name, version) > 0)
    .toSorted((a, b) => compareVersions(b.name, a.name))
  const instead = newer.length === 0 ? '' : `; use ${group}/${newer[0]!.name} ${kind}`
  return `${group}/${version} ${kind} is deprecated${instead}`
}

const OPEN: SchemaProps = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }

/** Compiled schemas, with their CEL rules, can be many times the size of their text. They are dropped when memory is short. */
let compiled = new WeakMap<CustomVersion, CompiledSchema>()
memoryPressure.onShortage(() => (compiled = new WeakMap()))
/** Estimated size of a compiled schema. It only determines when memory is measured next. */
const COMPILED_BYTES = 2 << 20

/** The text of a whole CRD, which all its versions share. */
const editions = new WeakMap<Definition, string>()

/** One version. Its schema is compiled when the first object needs it. */
class CustomVersion implements CustomResource {
  readonly storageVersion: string
  readonly served: readonly string[]
  readonly family: ReadonlyMap<string, CustomResource>
  readonly conversion?: Conversion
  readonly hasStatus: boolean
  readonly scale?: NonNullable<CustomResource['scale']>
  readonly printerColumns: CustomResource['printerColumns']
  readonly selectableFields: readonly string[]
  readonly fingerprint: string
  readonly schema?: object
  readonly deprecationWarning?: string
  readonly #props: SchemaProps
  readonly #since: number
  readonly #definition: Definition
  #text: string | undefined

  /** @param since objects stored after this revision already conform to the schema */
  constructor(
    definition: Definition,
    version: Version,
    since: number,
    family: ReadonlyMap<string, CustomResource>,
    conversion: Conversion | undefined,
  ) {
    this.#since = since
    this.family = family
    if (conversion !== undefined) this.conversion = conversion
    const { versions } = definition.spec
    const { uid = '', generation = 0, deletionTimestamp = '' } = definition.metadata
    const accepted = JSON.stringify(definition.status?.acceptedNames)
    this.#definition = definition
    this.fingerprint = `${uid} ${generation} ${deletionTimestamp} ${version.name} ${accepted}`
    this.storageVersion = versions.find((v) => v.storage)?.name ?? version.name
    this.served = versions.filter((v) => v.served).map((v) => v.name)
    this.hasStatus = version.subresources?.status !== undefined
    const scale = version.subresources?.scale
    if (scale !== undefined) this.scale = scale
    const columns = version.additionalPrinterColumns ?? []
    this.printerColumns = columns.length === 0 ? AGE : columns
    this.selectableFields = (version.selectableFields ?? []).map((f) => f.jsonPath.replace(/^\./, ''))
    const schema = version.schema?.openAPIV3Schema
    if (schema !== undefined) this.schema = schema
    this.#props =
      definition.spec.preserveUnknownFields === true
        ? { ...(schema ?? OPEN), 'x-kubernetes-preserve-unknown-fields': true }
        : (schema ?? OPEN)
    if (version.deprecated === true)
      this.deprecationWarning = version.deprecationWarning ?? deprecation(definition.spec, version.name)
  }

  get #schema(): CompiledSchema {
    let schema = compiled.get(this)
    if (schema === undefined) {
      compiled.set(this, (schema = compileSchema(this.#props)))
      memoryPressure.allocated(COMPILED_BYTES)
    }
    return schema
  }

  get edition(): string {
    const { metadata, spec, status } = this.#definition
    let edition = editions.get(this.#definition)
    if (edition === undefined)
      editions.set(this.#definition, (edition = JSON.stringify([metadata.uid, spec, status?.acceptedNames])))
    return edition
  }

  /** The serialized schema, computed lazily for comparing versions. */
  get #schemaText(): string {
    return (this.#text ??= JSON.stringify(this.#props))
  }

  sameSchema(other: CustomResource): boolean {
    return other === this || (other instanceof CustomVersion && other.#schemaText === this.#schemaText)
  }

  mayDiffer({ revision, created }: Pick<Entry, 'revision' | 'created'>): boolean {
    // A create drops the status after defaulting. Every later write stores the status that it has read.
    return (
      revision <= this.#since || (revision === created && this.#props.properties?.['status']?.default !== undefined)
    )
  }

  prune(object: KubeObject): void {
    this.#schema.prune(object)
  }

  defaults(object: KubeObject, keepNulls = false): void {
    if (this.#schema.defaults(object, keepNulls)) return
    const limit = `${MAX_DEFAULTED_BYTES >> 20} MiB`
    throw errors.requestEntityTooLarge(
      `the defaults of the CustomResourceDefinition add more than ${limit} to this object; use fewer items or smaller defaults`,
    )
  }

  validate(object: KubeObject, options: CustomValidationOptions): FieldError[] | Promise<FieldError[]> {
    const { scale } = this
    const { seat, ...rest } = options
    const more = scale === undefined ? undefined : (value: object) => scaleErrors(value, scale, options.part)
    return runSteps(this.#schema.validate(object, { ...rest, more }), seat)
  }

  unknownFields(object: KubeObject): string[] {
    return this.#schema.unknownFields(object)
  }
}
