/** Copies raw fields as text, because kube-apiserver keeps their bytes and controllers compare them. */
import type { Client, ListQuery, Resource } from '../../client/contract.ts'
import { queryString, resourcePath } from '../../client/path.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import {
  isSpellingOf,
  listRawFields,
  RAW_SHAPES,
  replaceRawFields,
  type RawShape,
} from '../../machinery/codec/raw-fields.ts'
import { apiVersionOf, type KubeList, type KubeObject } from '../../machinery/object.ts'
import type { PlannedObject } from './contract.ts'

const findShape = ({ group, resource }: Resource): RawShape | undefined => RAW_SHAPES.get(`${group}/${resource}`)

/** Lists all namespaces like its client, and remembers the raw fields of the items. */
export class RawFieldLister implements Pick<Client, 'list'> {
  readonly #client: Client
  readonly #fields = new WeakMap<KubeObject, readonly string[]>()

  constructor(client: Client) {
    this.#client = client
  }

  async list<T extends KubeObject>(resource: Resource, query: ListQuery = {}): Promise<KubeList<T>> {
    const shape = findShape(resource)
    if (shape === undefined) return this.#client.list<T>(resource, query)
    const page = queryString({ limit: query.limit, continue: query.continue })
    const text = await this.#client.raw('GET', resourcePath(resource, '') + page)
    const items = listRawFields(text, { items: [true] }).map((itemText) => {
      const item = { apiVersion: apiVersionOf(resource), kind: resource.kind, ...(parseJson(itemText) as T) }
      this.#fields.set(item, listRawFields(itemText, shape))
      return item
    })
    return { ...(parseJson(text) as KubeList<T>), items }
  }

  get(item: KubeObject): readonly string[] | undefined {
    return this.#fields.get(item)
  }
}

/** Returns the JSON of the copy, with the source's text for each raw field that has the source's value. */
export function stringifyCopy({ resource, copy, rawFields = [] }: PlannedObject): string {
  const [plain, shape] = [JSON.stringify(copy), findShape(resource)]
  if (shape === undefined) return plain
  return replaceRawFields(plain, shape, (field, index) =>
    isSpellingOf(rawFields[index], field) ? rawFields[index] : field,
  )
}
