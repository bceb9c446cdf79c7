/** Reads the resources that a cluster serves from its discovery documents. */
import type { Client, Resource } from '../client/contract.ts'
import { isReason } from '../machinery/status.ts'
import { BoundedCache } from '../machinery/bounded-cache.ts'
import { parseJson } from '../machinery/codec/json.ts'

export interface DiscoveredResource extends Resource {
  readonly verbs: readonly string[]
}

/** The resources of aggregated API servers. The set changes at run time. */
export interface AggregatedResources {
  served(): readonly DiscoveredResource[]
  onChange(listener: () => void): void
}

export interface Discovered {
  /** Each resource once, in its group's preferred version if that has it. Subresources are left out. */
  readonly resources: readonly DiscoveredResource[]
  /** Discovery errors by group version. */
  readonly failures: ReadonlyMap<string, unknown>
}

interface ApiGroupList {
  groups: { name: string; versions: { version: string }[]; preferredVersion?: { version: string } }[]
}

interface ApiResourceList {
  resources: { name: string; kind: string; namespaced: boolean; verbs: string[] }[]
}

/**
 * Reads `/api`, `/apis` and the resources of every version. Versions that cannot be read are listed in `failures`.
 * @throws StatusError when the group lists cannot be read
 */
export async function discover(client: Client, signal?: AbortSignal): Promise<Discovered> {
  const [core, groups] = await Promise.all([
    read<{ versions: string[] }>(client, '/api', signal),
    read<ApiGroupList>(client, '/apis', signal),
  ])
  const versions = [
    ...core.versions.map((version) => ({ group: '', version })),
    ...groups.groups.flatMap((served) => ranked(served).map((version) => ({ group: served.name, version }))),
  ]
  const failures = new Map<string, unknown>()
  const lists = await Promise.all(
    versions.map(async ({ group, version }) => {
      try {
        return await read<ApiResourceList>(client, pathOf(group, version), signal)
      } catch (error) {
        failures.set(group === '' ? version : `${group}/${version}`, error)
        return { resources: [] } satisfies ApiResourceList
      }
    }),
  )
  const found = new Map<string, DiscoveredResource>()
  for (const [i, { group, version }] of versions.entries()) {
    for (const resource of describe(lists[i]!, group, version)) {
      const key = `${group}/${resource.resource}`
      if (!found.has(key)) found.set(key, resource)
    }
  }
  return { resources: [...found.values()], failures }
}

/** The versions of one group, the preferred one first; none if the group is not served. */
export async function preferredVersions(client: Client, group: string, signal?: AbortSignal): Promise<string[]> {
  let found: ApiGroupList['groups'][number]
  try {
    found = await read(client, `/apis/${group}`, signal)
  } catch (error) {
    if (isReason(error, 'NotFound')) return []
    throw error
  }
  return ranked(found)
}

/** The resource of a kind, in the preferred version that has it. */
export async function discoverKind(
  client: Client,
  group: string,
  kind: string,
  signal?: AbortSignal,
): Promise<DiscoveredResource | undefined> {
  for (const version of group === '' ? ['v1'] : await preferredVersions(client, group, signal)) {
    const list = await read<ApiResourceList>(client, pathOf(group, version), signal)
    const found = describe(list, group, version).find((resource) => resource.kind === kind)
    if (found !== undefined) return found
  }
  return undefined
}

function ranked({ versions, preferredVersion }: ApiGroupList['groups'][number]): string[] {
  const preferred = preferredVersion?.version
  return versions.map(({ version }) => version).sort((a, b) => Number(b === preferred) - Number(a === preferred))
}

const pathOf = (group: string, version: string): string =>
  group === '' ? `/api/${version}` : `/apis/${group}/${version}`

/** Tenants determine the size of their documents. */
const MAX_PARSED_CHARACTERS = 2 << 20
/** The clusters of a process serve identical documents, so each is parsed once and the result is shared. */
const parsed = new BoundedCache<string, unknown>(MAX_PARSED_CHARACTERS)
const described = new WeakMap<ApiResourceList, readonly DiscoveredResource[]>()

function describe(list: ApiResourceList, group: string, version: string): readonly DiscoveredResource[] {
  let out = described.get(list)
  if (out === undefined) {
    out = list.resources.flatMap(({ name, kind, namespaced, verbs }) =>
      name.includes('/') ? [] : [{ group, version, resource: name, kind, namespaced, verbs }],
    )
    described.set(list, out)
  }
  return out
}

async function read<T>(client: Client, path: string, signal: AbortSignal | undefined): Promise<T> {
  const text = await client.raw('GET', path, undefined, signal)
  let document = parsed.get(text)
  if (document === undefined) {
    document = parseJson(text)
    parsed.set(text, document, text.length)
  }
  return document as T
}
