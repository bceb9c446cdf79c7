/** CEL types of the kinds that policies match: built-in kinds from the type table, custom kinds from their CRDs. */
import type { Client, Informer, Resource } from '../../client/contract.ts'
import type { CelType } from '../../machinery/cel/contract.ts'
import { typeOfBuiltin } from '../../machinery/cel/builtin-type.ts'
import { typeOfSchema } from '../../machinery/cel/schema-type.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { SchemaProps } from '../../machinery/schema/index.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { KnownKind, ResourceVersion } from './type-check.ts'

const KINDS: Cost = {
  cause: 'looking up the kinds that it matches',
  fix: 'name fewer resources in spec.matchConstraints',
}

const DEFINITIONS: Resource = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  resource: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
}

interface Definition extends KubeObject {
  readonly spec: {
    readonly group: string
    readonly names: { readonly plural: string; readonly singular?: string; readonly kind: string }
    readonly versions: readonly {
      readonly name: string
      readonly served: boolean
      readonly schema?: { readonly openAPIV3Schema?: SchemaProps }
    }[]
  }
}

/** CRDs per list page. Each may be larger than a megabyte. */
const PAGE_SIZE = 16

/** Holds no schema, because all CRDs decoded at once may not fit into memory. */
interface DefinitionSummary {
  readonly spec: Pick<Definition['spec'], 'group' | 'names'>
  read(): Definition | undefined
}

function summarize(
  { metadata: { name }, spec: { group, names } }: Definition,
  all: Informer<Definition>,
): DefinitionSummary {
  return { spec: { group, names }, read: () => all.get('', name!) }
}

export class Kinds {
  readonly #client: Client
  readonly #definitions: DefinitionSummary[] = []

  constructor(client: Client) {
    this.#client = client
  }

  /** Loads the CRDs of groups that are not in the type table. Built-in groups need no request. */
  async load(groups: Iterable<string>): Promise<void> {
    const foreign = [...groups].some((group) => !typeTable.resources.some((one) => one.group === group))
    if (!foreign) return
    const informer = this.#client.informer<Definition>(DEFINITIONS)
    if (!informer.synced) await informer.ready()
    let next = ''
    do {
      const query = { limit: PAGE_SIZE, ...(next !== '' && { continue: next }) }
      const page = await this.#client.list<Definition>(DEFINITIONS, query)
      for (const definition of page.items) this.#definitions.push(summarize(definition, informer))
      next = page.metadata.continue ?? ''
    } while (next !== '')
  }

  /** As in upstream's REST mapper, a resource without a group matches any group. */
  ofResource({ group, version, resource }: ResourceVersion): readonly KnownKind[] {
    chargeWork((typeTable.resources.length + this.#definitions.length) / 2, KINDS)
    const name = resource.toLowerCase()
    const builtin = typeTable.resources.filter(
      (one) =>
        (group === '' || one.group === group) &&
        one.version === version &&
        (one.resource === name || one.singular === name),
    )
    const custom = this.#definitions.filter(
      ({ spec }) =>
        (group === '' || spec.group === group) && (spec.names.plural === name || spec.names.singular === name),
    )
    return [
      ...builtin.flatMap((one) =>
        one.type === undefined
          ? []
          : [{ group: one.group, version, kind: one.kind, type: typeOfBuiltin(typeTable, one.type) }],
      ),
      ...custom.flatMap((definition) => {
        const type = schemaType(definition, version)
        return type === undefined
          ? []
          : [{ group: definition.spec.group, version, kind: definition.spec.names.kind, type }]
      }),
    ]
  }

  ofKind(group: string, version: string, kind: string): CelType | undefined {
    const builtin = typeTable.kind(group, version, kind)
    if (builtin !== undefined) return typeOfBuiltin(typeTable, builtin.name)
    const definition = this.#definitions.find(({ spec }) => spec.group === group && spec.names.kind === kind)
    return definition === undefined ? undefined : schemaType(definition, version)
  }
}

function schemaType(definition: DefinitionSummary, version: string): CelType | undefined {
  const schema = definition.read()?.spec.versions.find(({ name, served }) => served && name === version)
    ?.schema?.openAPIV3Schema
  const type = schema === undefined ? undefined : typeOfSchema(schema, true)
  return type?.kind === 'object' ? withMetadata(type) : type
}

/** Schema rules see only part of the metadata, but a custom resource's published type has all of it. */
function withMetadata(type: CelType & { readonly kind: 'object' }): CelType {
  const metadata = typeOfBuiltin(typeTable, 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
  return { kind: 'object', name: type.name, field: (name) => (name === 'metadata' ? metadata : type.field(name)) }
}
