/** Lists a resource page by page, because decoding one response with thousands of objects would block the event loop. */
import type { KubeObject } from '../machinery/object.ts'
import { StatusError } from '../machinery/status.ts'
import type { Client, ListQuery, Resource } from './contract.ts'

/** The page size of kubectl. */
const PAGE_SIZE = 500
/** How often a list starts again after its continue token has expired. */
const MAX_LIST_RESTARTS = 3

/** Lists all namespaces of the client. All pages of a namespace are of one revision. */
export async function listAll<T extends KubeObject = KubeObject>(
  client: Pick<Client, 'list' | 'namespaces'>,
  resource: Resource,
  query: Pick<ListQuery, 'labelSelector'> = {},
): Promise<T[]> {
  // A client of several namespaces merges their lists, and returns no continue token.
  const namespaces = resource.namespaced ? client.namespaces : undefined
  const queries = namespaces?.map((namespace) => ({ ...query, namespace })) ?? [query]
  return (await Promise.all(queries.map((one) => listPages<T>(client, resource, one)))).flat()
}

async function listPages<T extends KubeObject>(
  client: Pick<Client, 'list'>,
  resource: Resource,
  query: ListQuery,
): Promise<T[]> {
  let items: T[] = []
  for (let token = '', restarts = 0; ;) {
    try {
      const page = await client.list<T>(resource, { ...query, limit: PAGE_SIZE, continue: token })
      for (const item of page.items) items.push(item)
      token = page.metadata.continue ?? ''
      if (token === '') return items
    } catch (error) {
      if (!(error instanceof StatusError) || error.code !== 410 || restarts++ === MAX_LIST_RESTARTS) throw error
      items = []
      token = ''
    }
  }
}
