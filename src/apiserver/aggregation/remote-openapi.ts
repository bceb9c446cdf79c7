/**
 * Caches the OpenAPI documents of extension API servers by ETag. As upstream, the document of a server that has only v2
 * is converted to v3 and shared by all of its group versions.
 */
import { createHash } from 'node:crypto'
import { measureJson } from '../../machinery/codec/decoded-size.ts'
import type { HttpLog } from '../http/contract.ts'
import { urlOf } from '../openapi/documents.ts'
import { runSteps } from '../registry/steps.ts'
import type { RemoteService } from './apiservice.ts'
import { serviceKey } from './apiservice.ts'
import type { Backends } from './backend.ts'
import { convertSpec, type ConvertedSpec } from './converted-openapi.ts'
import { parseUntrustedJson } from '../../machinery/codec/json.ts'

const TIMEOUT = 10_000
/** Maximum size of one document in bytes. */
const MAX_RESPONSE_BYTES = 2 * 1024 * 1024
/** Maximum bytes of a converted v3 document. */
const MAX_CONVERTED = 4 * MAX_RESPONSE_BYTES
/** Maximum total bytes of cached documents and indexes per cluster. */
export const MAX_OPENAPI_BYTES = 16 * 1024 * 1024

/** The v2 document of one Service's remote group versions, with its members as JSON strings. */
export interface SpecV2 {
  readonly paths: ReadonlyMap<string, string>
  readonly definitions: ReadonlyMap<string, string>
  readonly hash: string
}

interface Kept {
  indexTag: string | undefined
  /** Version 3: `apis/G/V` → URL. */
  index: ReadonlyMap<string, string>
  /** The decoded size of the response that `index` was read from. */
  indexBytes: number
  /** Whether the server lacks OpenAPI v3. */
  legacy: boolean
  specTag: string | undefined
  spec: SpecV2 | undefined
  converted: ConvertedSpec | undefined
  /** Belongs to the response from which `spec` was extracted. */
  responseHash: string
  /** The group versions that `spec` was filtered for, and whether conversion was requested. */
  wanted: string
  size: number
}

export class RemoteOpenApi {
  readonly #backends: Backends
  readonly #log: HttpLog
  readonly #kept = new Map<string, Kept>()

  constructor(backends: Backends, log: HttpLog) {
    this.#log = log
    this.#backends = backends
  }

  /** The URL of a group version's document: the one that its server reports, or a local one if it is converted here. */
  url(remote: RemoteService): string | undefined {
    const kept = this.#kept.get(serviceKey(remote))
    const path = `apis/${remote.group}/${remote.version}`
    return kept?.converted === undefined ? kept?.index.get(path) : urlOf(path, kept.converted.hash)
  }

  /** The version 3 document of a group version whose server has version 2 alone. */
  converted(remote: RemoteService): ConvertedSpec | undefined {
    return this.#kept.get(serviceKey(remote))?.converted
  }

  specs(): SpecV2[] {
    return [...this.#kept.values()].flatMap(({ spec }) => (spec === undefined ? [] : [spec]))
  }

  /** Evicts the Services that none of these APIServices use. */
  keep(remotes: Iterable<RemoteService>): void {
    const used = new Set([...remotes].map(serviceKey))
    for (const key of this.#kept.keys()) if (!used.has(key)) this.#kept.delete(key)
  }

  /**
   * Queries one service, which serves all of `remotes`. Returns true if the published documents have changed. The last
   * documents are kept while the service does not respond.
   */
  async refresh(remotes: readonly RemoteService[]): Promise<boolean> {
    const [remote] = remotes
    if (remote === undefined || !remote.available) return false
    const key = serviceKey(remote)
    const before = this.#kept.get(key)
    const now: Kept = before === undefined ? empty() : { ...before }
    await settled(this.#index(remote, now))
    await settled(this.#spec(remote, remotes, now))
    this.#kept.set(key, now)
    if (this.#kept.values().reduce((sum, { size, indexBytes }) => sum + size + indexBytes, 0) > MAX_OPENAPI_BYTES) {
      this.#kept.delete(key)
      this.#log.warn(
        `the OpenAPI documents of all aggregated API servers exceed the limit of ${MAX_OPENAPI_BYTES >> 20} MiB, so those of a Service are not published; delete APIServices, or serve smaller documents`,
        { service: key },
      )
      return before !== undefined
    }
    if (before?.spec?.hash !== now.spec?.hash || before?.converted?.hash !== now.converted?.hash) return true
    return !sameMap(before?.index ?? NONE, now.index)
  }

  async #index(remote: RemoteService, kept: Kept): Promise<void> {
    const response = await this.#get(remote, '/openapi/v3', kept.indexTag)
    // The last documents are kept while the service returns errors.
    if (response.status !== 200 && response.status !== 404) return
    kept.indexTag = response.status === 200 ? response.headers['etag'] : undefined
    kept.index = response.status === 200 ? indexOf(response.body) : NONE
    kept.indexBytes = response.status === 200 ? measureJson(response.body) : 0
    kept.legacy = response.status === 404
  }

  async #spec(remote: RemoteService, remotes: readonly RemoteService[], kept: Kept): Promise<void> {
    const names = remotes.map((one) => `${one.group}/${one.version}`).toSorted()
    const wanted = [...names, ...(kept.legacy ? ['converted'] : [])].join(',')
    if (!kept.legacy) kept.converted = undefined
    const response = await this.#get(remote, '/openapi/v2', kept.wanted === wanted ? kept.specTag : undefined)
    if (response.status === 304) return
    const found = response.status === 200
    // Servers without ETags return the same document repeatedly, once for each of their group versions.
    const responseHash = found ? createHash('sha256').update(response.body).digest('hex') : ''
    kept.specTag = found ? response.headers['etag'] : undefined
    if (found && responseHash === kept.responseHash && kept.wanted === wanted) return
    const document = found ? (parseUntrustedJson(response.body.toString('utf8')) as DocumentV2) : undefined
    kept.spec = document && cutOut(document, remotes)
    kept.responseHash = responseHash
    kept.wanted = wanted
    kept.converted = undefined
    kept.size = found ? response.body.length : 0
    if (document === undefined || !kept.legacy) return
    kept.converted = await runSteps(convertSpec(document, MAX_CONVERTED))
    kept.size += kept.converted.size
  }

  #get(remote: RemoteService, path: string, etag: string | undefined) {
    const headers = { accept: 'application/json', ...(etag !== undefined && { 'if-none-match': etag }) }
    return this.#backends.call(remote, path, { headers, timeout: TIMEOUT, maxResponseBytes: MAX_RESPONSE_BYTES })
  }
}

type DocumentV2 = Readonly<Record<string, unknown>> & {
  readonly paths?: Record<string, object>
  readonly definitions?: Record<string, object>
}

/** Waits for work that may fail. After a failure, the partial results are kept. */
const settled = (task: Promise<void>): Promise<unknown> => Promise.allSettled([task])

const NONE: ReadonlyMap<string, string> = new Map()

const empty = (): Kept => ({
  indexTag: undefined,
  index: NONE,
  indexBytes: 0,
  legacy: false,
  specTag: undefined,
  spec: undefined,
  converted: undefined,
  responseHash: '',
  wanted: '',
  size: 0,
})

const sameMap = (a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): boolean =>
  a.size === b.size && [...a].every(([key, value]) => b.get(key) === value)

function indexOf(body: Buffer): Map<string, string> {
  const { paths } = parseUntrustedJson(body.toString('utf8')) as {
    paths?: Record<string, { serverRelativeURL?: unknown }>
  }
  const index = new Map<string, string>()
  for (const [path, { serverRelativeURL }] of Object.entries(paths ?? {})) {
    // Clients receive the URL as a path on this server.
    if (typeof serverRelativeURL === 'string' && serverRelativeURL.startsWith(`/openapi/v3/${path}`)) {
      index.set(path, serverRelativeURL)
    }
  }
  return index
}

const REFERENCE = /"\$ref":"#\/definitions\/([^"]+)"/g

/** The paths of some group versions, and the definitions that they reference. */
function cutOut(document: DocumentV2, remotes: readonly RemoteService[]): SpecV2 {
  const own = (record: object | undefined, name: string): object | undefined =>
    record !== undefined && Object.hasOwn(record, name) ? (record as Record<string, object>)[name] : undefined
  const paths = new Map<string, string>()
  const definitions = new Map<string, string>()
  const found: string[] = []
  const references = (text: string): void => {
    for (const [, name] of text.matchAll(REFERENCE)) found.push(name!)
  }
  for (const [path, item] of Object.entries(document.paths ?? {})) {
    if (!remotes.some(({ group, version }) => isUnder(path, group, version))) continue
    const text = JSON.stringify(item)
    paths.set(path, text)
    references(text)
  }
  for (let name = found.pop(); name !== undefined; name = found.pop()) {
    const definition = own(document.definitions, name)
    if (definition === undefined || definitions.has(name)) continue
    const text = JSON.stringify(definition)
    definitions.set(name, text)
    references(text)
  }
  const hash = createHash('sha256')
  for (const [name, text] of [...paths, ...definitions]) hash.update(name).update('\0').update(text).update('\0')
  return { paths, definitions, hash: hash.digest('hex') }
}

function isUnder(path: string, group: string, version: string): boolean {
  const root = `/apis/${group}/`
  return path === root || path === `${root}${version}` || path.startsWith(`${root}${version}/`)
}
