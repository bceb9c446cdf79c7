/** Reads all objects of the source cluster. */
import type { Connection } from '../../client/connection.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { listAll } from '../../client/list-all.ts'
import { retryTransient } from '../../client/retry.ts'
import { Transport, type Call, type Wire } from '../../client/transport.ts'
import { discover } from '../../controllers/discovery.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'
import { CliError, exitCodes } from '../errors.ts'
import { findSimilar } from '../similar.ts'
import { formatResource, type Finding, type ImportOptions, type Inventory, type OnProgress } from './contract.ts'
import { RawFieldLister } from './raw-fields.ts'
import { API_SERVICES, CRDS, findOmissionReason } from './skips.ts'

const AGGREGATED = 'an aggregated API server provides them'

/** Lets only GET requests through, so that no code of the import can change the source. */
export class ReadOnlyWire implements Wire {
  readonly #wire: Wire

  constructor(wire: Wire) {
    this.#wire = wire
  }

  get server(): string {
    return this.#wire.server
  }

  async call(call: Call): Promise<string> {
    return this.#wire.call(checkReadOnly(call))
  }

  async open(call: Call): Promise<AsyncIterable<Uint8Array>> {
    return this.#wire.open(checkReadOnly(call))
  }

  close(): Promise<void> {
    return this.#wire.close()
  }
}

function checkReadOnly(call: Call): Call {
  if (call.method !== 'GET') throw new TypeError(`${call.method} ${call.path}: the source of an import is read-only`)
  return call
}

export const openSource = (connection: Connection): Client =>
  new HttpsClient(new ReadOnlyWire(new Transport(connection, { userAgent: 'tenantry-import' })))

const withRetries = (client: Pick<Client, 'list'>): Pick<Client, 'list'> => ({
  list: (resource, query) => retryTransient(() => client.list(resource, query)),
})

/** @throws StatusError if discovery or the namespaces cannot be read, ConnectionError, CliError for a wrong option */
export async function readSource(client: Client, options: ImportOptions, onProgress: OnProgress): Promise<Inventory> {
  const discovered = await discover(client)
  const listable = discovered.resources.filter(({ verbs }) => verbs.includes('list'))
  checkNames('exclude-resources', options.excludedResources, listable.map(formatResource))
  // These are always read, and first, because they determine how the other resources are read.
  const isFirst = (resource: Resource): boolean => ['namespaces', CRDS, API_SERVICES].includes(formatResource(resource))
  const ordered = [...listable.filter(isFirst), ...listable.filter((resource) => !isFirst(resource))]
  const read = new Map<string, { readonly resource: Resource; readonly items: readonly KubeObject[] }>()
  const itemsOf = (name: string): readonly KubeObject[] => read.get(name)?.items ?? []
  const isAggregated = (group: string, version: string): boolean =>
    itemsOf(API_SERVICES).some(({ spec }) => spec.service && spec.group === group && spec.version === version)
  const skipped: Finding[] = []
  const failed: Finding[] = []
  const omittedKinds = new Set<string>()
  const rawFields = new RawFieldLister(client)

  for (const [index, served] of ordered.entries()) {
    onProgress('reading resources', index, ordered.length)
    const name = formatResource(served)
    const omission = isFirst(served) ? undefined : findOmissionReason(name, options)
    const reason = isAggregated(served.group, served.version) ? AGGREGATED : omission
    const resource = { ...served, version: findStorageVersion(itemsOf(CRDS), name) ?? served.version }
    if (reason !== undefined) {
      omittedKinds.add(`${served.kind}.${served.group}`)
      // Listing an aggregated API can be slow, and its objects need not be stored at all.
      const count = reason === AGGREGATED ? undefined : await countObjects(client, resource)
      if (count !== 0) skipped.push({ resource: name, reason, ...(count !== undefined && { count }), objects: [] })
      continue
    }
    try {
      read.set(name, { resource, items: await listAll(withRetries(rawFields), resource) })
    } catch (error) {
      if (!(error instanceof StatusError) || error.code === 401 || name === 'namespaces') throw error
      const excluded = findOmissionReason(name, options)
      if (excluded !== undefined) skipped.push({ resource: name, reason: excluded, objects: [] })
      else failed.push({ resource: name, reason: `the source did not list them: ${error.message}`, objects: [] })
    }
  }
  onProgress('reading resources', ordered.length, ordered.length)

  for (const [groupVersion, error] of discovered.failures) {
    const [group = '', version = ''] = groupVersion.split('/')
    const reason = `the source did not list the resources of this API: ${(error as Error).message}`
    if (isAggregated(group, version)) skipped.push({ resource: groupVersion, reason: AGGREGATED, objects: [] })
    else failed.push({ resource: groupVersion, reason, objects: [] })
  }
  const namespaces = new Map(itemsOf('namespaces').map(({ metadata }) => [metadata.name!, metadata.uid]))
  checkNames('exclude-namespaces', options.excludedNamespaces, [...namespaces.keys()])
  const objects = [...read.values()].flatMap(({ resource, items }) =>
    items.map((object) => ({ resource, object, rawFields: rawFields.get(object) })),
  )
  return { id: namespaces.get('kube-system') ?? 'unknown', objects, omittedKinds, skipped, failed }
}

/** A misspelt exclusion would copy what the user wants to leave out. */
function checkNames(flag: string, given: ReadonlySet<string>, known: readonly string[]): void {
  const unknown = [...given].find((name) => !known.includes(name))
  if (unknown === undefined) return
  const meant = known.find((name) => name.startsWith(`${unknown}.`)) ?? findSimilar(unknown, known)
  throw new CliError(`--${flag}: the source has no "${unknown}"`, exitCodes.usage, meant && `Did you mean ${meant}?`)
}

/** A custom resource in its storage version needs no conversion webhook, and that webhook cannot run yet in the copy. */
function findStorageVersion(crds: readonly KubeObject[], name: string): string | undefined {
  const versions: { name: string; served: boolean; storage: boolean }[] | undefined = crds.find(
    ({ metadata }) => metadata.name === name,
  )?.['spec'].versions
  return versions?.find(({ served, storage }) => served && storage)?.name
}

/** Returns undefined if the source does not report the number. */
async function countObjects(client: Client, resource: Resource): Promise<number | undefined> {
  try {
    const { items, metadata } = await client.list(resource, { limit: 1 })
    if (!metadata.continue) return items.length
    return metadata.remainingItemCount === undefined ? undefined : items.length + metadata.remainingItemCount
  } catch (error) {
    if (error instanceof StatusError) return undefined
    throw error
  }
}
