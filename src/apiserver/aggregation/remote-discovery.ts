/** Fetches and caches the discovery documents of extension API servers. */
import type { RemoteService } from './apiservice.ts'
import { serviceKey } from './apiservice.ts'
import type { Backends } from './backend.ts'
import { parseUntrustedJson } from '../../machinery/codec/json.ts'
import { measureJson } from '../../machinery/codec/decoded-size.ts'
import type { HttpLog } from '../http/contract.ts'

const TIMEOUT = 5000
const MAX_RESPONSE_BYTES = 2 * 1024 * 1024
/** Maximum number of Services whose documents are cached. */
const MAX_SERVICES = 16
/** The decoded size of all served entries of a cluster, and again of all cached responses. */
export const MAX_DISCOVERY_BYTES = 4 << 20
/** Includes subresources. The conversion makes a short entry several times larger; the core group has about 40. */
export const MAX_LEGACY_RESOURCES = 2048
const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** APIVersionDiscovery, as it appears in an aggregated document. */
export interface VersionDiscovery {
  readonly version: string
  readonly resources?: readonly object[]
  readonly freshness: 'Current' | 'Stale'
}

interface GroupDiscovery {
  readonly metadata?: { readonly name?: string }
  readonly versions?: readonly { readonly version?: string; readonly resources?: readonly ResourceDiscovery[] }[]
}

interface ResourceDiscovery {
  responseKind?: object | null
  subresources?: { responseKind?: object | null }[]
}

interface LegacyResource {
  readonly name: string
  readonly singularName?: string
  readonly namespaced?: boolean
  readonly group?: string
  readonly version?: string
  readonly kind: string
  readonly verbs?: readonly string[]
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
}

interface Sized {
  /** The decoded size. */
  readonly bytes: number
}

interface Entry extends Sized {
  readonly discovery: VersionDiscovery
}

/** Whether a value can replace that of `key` within {@link MAX_DISCOVERY_BYTES}. */
const hasRoom = (kept: ReadonlyMap<string, Sized>, key: string, { bytes }: Sized): boolean =>
  kept.entries().reduce((sum, [name, one]) => (name === key ? sum : sum + one.bytes), bytes) <= MAX_DISCOVERY_BYTES

interface Fetched extends Sized {
  readonly etag: string | undefined
  /** Resources by `group/version`. */
  readonly versions: ReadonlyMap<string, readonly object[]>
}

/** Keeps each service's last response, which is served as stale while the service does not respond. */
export class RemoteDiscovery {
  readonly #backends: Backends
  readonly #log: HttpLog
  readonly #fetched = new Map<string, Fetched>()
  /** By name of the APIService. */
  readonly #entries = new Map<string, Entry>()

  constructor(backends: Backends, log: HttpLog) {
    this.#log = log
    this.#backends = backends
  }

  entry(remote: RemoteService): VersionDiscovery {
    return this.#entries.get(remote.name)?.discovery ?? { version: remote.version, freshness: 'Stale' }
  }

  forget(remote: RemoteService): void {
    this.#entries.delete(remote.name)
  }

  /** Evicts all other APIServices, and the Services that none of these use. */
  keep(remotes: readonly RemoteService[]): void {
    const names = new Set(remotes.map(({ name }) => name))
    for (const name of this.#entries.keys()) if (!names.has(name)) this.#entries.delete(name)
    const used = new Set(remotes.map(serviceKey))
    for (const key of this.#fetched.keys()) if (!used.has(key)) this.#fetched.delete(key)
  }

  /** Queries the service. Returns true if the served discovery has changed. */
  async refresh(remote: RemoteService): Promise<boolean> {
    const before = this.#entries.get(remote.name)?.discovery
    const key = `${remote.group}/${remote.version}`
    let now: VersionDiscovery
    try {
      const resources = remote.available ? await this.#resources(remote) : undefined
      now =
        resources === undefined
          ? {
              version: remote.version,
              ...known(this.#fetched.get(serviceKey(remote))?.versions.get(key)),
              freshness: 'Stale',
            }
          : { version: remote.version, ...known(resources), freshness: 'Current' }
    } catch (error) {
      this.#log.warn('cannot read the discovery of an APIService, so it is listed as stale', {
        name: remote.name,
        error: String(error),
      })
      const last = this.#fetched.get(serviceKey(remote))?.versions.get(key)
      now = { version: remote.version, ...known(last ?? before?.resources), freshness: 'Stale' }
    }
    const text = JSON.stringify(now)
    const entry = { discovery: now, bytes: measureJson(text) }
    if (hasRoom(this.#entries, remote.name, entry)) {
      this.#entries.set(remote.name, entry)
      return JSON.stringify(before) !== text
    }
    this.#log.warn(
      `the discovery of all aggregated API servers exceeds the limit of ${MAX_DISCOVERY_BYTES >> 20} MiB, so an APIService is listed as stale; delete APIServices, or serve fewer resources`,
      { name: remote.name },
    )
    return this.#entries.delete(remote.name)
  }

  async #resources(remote: RemoteService): Promise<readonly object[]> {
    const key = serviceKey(remote)
    const before = this.#fetched.get(key)
    const headers: Record<string, string> = { accept: AGGREGATED }
    if (before?.etag !== undefined) headers['if-none-match'] = before.etag
    const response = await this.#backends.call(remote, '/apis', {
      headers,
      timeout: TIMEOUT,
      maxResponseBytes: MAX_RESPONSE_BYTES,
    })
    const version = `${remote.group}/${remote.version}`
    if (response.status === 304 && before !== undefined) return before.versions.get(version) ?? []
    if (response.status === 503) throw new Error(`service ${key} returned non-success response code: 503`)
    if (response.status === 200 && /as=APIGroupDiscoveryList/.test(response.headers['content-type'] ?? '')) {
      const fetched = {
        etag: response.headers['etag'],
        versions: versionsOf(response.body),
        bytes: measureJson(response.body),
      }
      this.#fetched.delete(key)
      if (this.#fetched.size < MAX_SERVICES && hasRoom(this.#fetched, key, fetched)) this.#fetched.set(key, fetched)
      return fetched.versions.get(version) ?? []
    }
    return this.#legacy(remote)
  }

  /** Servers that predate aggregated discovery are queried per version. */
  async #legacy(remote: RemoteService): Promise<readonly object[]> {
    const path = remote.group === '' ? `/api/${remote.version}` : `/apis/${remote.group}/${remote.version}`
    const headers = { accept: 'application/json' }
    const response = await this.#backends.call(remote, path, {
      headers,
      timeout: TIMEOUT,
      maxResponseBytes: MAX_RESPONSE_BYTES,
    })
    if (response.status !== 200) throw new Error(`failed to download legacy discovery for ${path}: ${response.status}`)
    const { resources = [] } = parseUntrustedJson(response.body.toString('utf8')) as {
      resources?: readonly LegacyResource[]
    }
    if (resources.length > MAX_LEGACY_RESOURCES)
      throw new Error(
        `${path} lists more than ${MAX_LEGACY_RESOURCES} resources; serve fewer, or serve aggregated discovery`,
      )
    return fromLegacy(resources, remote)
  }
}

const known = (resources: readonly object[] | undefined) =>
  resources === undefined || resources.length === 0 ? {} : { resources }

function versionsOf(body: Buffer): Map<string, readonly object[]> {
  const { items = [] } = parseUntrustedJson(body.toString('utf8')) as { items?: readonly GroupDiscovery[] }
  const versions = new Map<string, readonly object[]>()
  for (const group of items) {
    for (const { version = '', resources = [] } of group.versions ?? []) {
      for (const resource of resources) {
        // Old clients crash if these fields are absent.
        resource.responseKind ??= EMPTY
        for (const subresource of resource.subresources ?? []) subresource.responseKind ??= EMPTY
      }
      versions.set(`${group.metadata?.name ?? ''}/${version}`, resources)
    }
  }
  return versions
}

const EMPTY = { group: '', version: '', kind: '' }

/** APIResources in the form of aggregated discovery. */
function fromLegacy(resources: readonly LegacyResource[], { group, version }: RemoteService): object[] {
  const out = new Map<string, Record<string, unknown> & { subresources?: object[] }>()
  const kindOf = (r: LegacyResource) => ({ group: r.group ?? group, version: r.version ?? version, kind: r.kind })
  for (const resource of resources) {
    if (resource.name.includes('/')) continue
    out.set(resource.name, {
      resource: resource.name,
      responseKind: kindOf(resource),
      scope: resource.namespaced === true ? 'Namespaced' : 'Cluster',
      singularResource: resource.singularName ?? '',
      verbs: resource.verbs ?? [],
      ...(resource.shortNames !== undefined && { shortNames: resource.shortNames }),
      ...(resource.categories !== undefined && { categories: resource.categories }),
    })
  }
  for (const resource of resources) {
    const [name = '', ...rest] = resource.name.split('/')
    if (rest.length === 0) continue
    const subresource = { subresource: rest.join('/'), responseKind: kindOf(resource), verbs: resource.verbs ?? [] }
    let parent = out.get(name)
    if (parent === undefined) {
      const scope = resource.namespaced === true ? 'Namespaced' : 'Cluster'
      out.set(name, (parent = { resource: name, scope, singularResource: '', verbs: [], responseKind: EMPTY }))
    }
    ;(parent.subresources ??= []).push(subresource)
  }
  return [...out.values()]
}
