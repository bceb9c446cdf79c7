/** Merges the OpenAPI documents of aggregated API servers into the cluster's own. */
import { encodeMembersV2, encodeV2 } from '../../machinery/openapi/index.ts'
import type { Document, Documents } from '../http/contract.ts'
import { Query } from '../http/query.ts'
import { serveV3, type OpenApiDocuments } from '../openapi/documents.ts'
import { hashOf, type AdditionalV2, type RenderedDocument } from '../openapi/rendered.ts'
import type { RemoteService } from './apiservice.ts'
import type { SpecV2 } from './remote-openapi.ts'
import { parseJson } from '../../machinery/codec/json.ts'

export interface RemoteSpecs {
  readonly empty: boolean
  readonly generation: number
  all(): Iterable<RemoteService>
  url(remote: RemoteService): string | undefined
  /** The v3 document of `apis/G/V`, converted from v2 if its server publishes none. */
  converted(path: string): RenderedDocument | undefined
  specs(): SpecV2[]
}

const V3 = '/openapi/v3/'
const APIS = `${V3}apis/`
const NONE = new Query('')
const JSON_ONLY = { accept: 'application/json' }

interface Merged {
  readonly generation: number
  readonly own: string
  readonly hash: string
  body(): Document['body']
  /** The remote specs in protobuf, to append to the local spec. Concatenated protobuf messages merge into one. */
  protobuf?(): Buffer
}

/** Merges remote specs into the documents of `inner`, which pass through unchanged while there are none. */
export function mergedOpenApi(inner: OpenApiDocuments, remotes: RemoteSpecs): Documents {
  let index: Merged | undefined
  let spec: Merged | undefined

  const fresh = (merged: Merged | undefined, own: string): Merged | undefined =>
    merged?.generation === remotes.generation && merged.own === own ? merged : undefined

  function indexNow(): Merged {
    const own = inner.find('/openapi/v3', NONE, JSON_ONLY)!
    const tag = own.headers['etag'] ?? ''
    const known = fresh(index, tag)
    if (known !== undefined) return known
    const { paths } = parseJson((own.body as Buffer).toString()) as { paths: Record<string, object> }
    for (const remote of remotes.all()) {
      const url = remotes.url(remote)
      if (url !== undefined) paths[`apis/${remote.group}/${remote.version}`] = { serverRelativeURL: url }
    }
    const body = Buffer.from(JSON.stringify({ paths }))
    return (index = { generation: remotes.generation, own: tag, hash: hashOf(body), body: () => body })
  }

  function specNow(): Merged {
    // The ETag identifies the local document without rendering it.
    const own = inner.find('/openapi/v2', NONE, JSON_ONLY)!.headers['etag'] ?? ''
    const known = fresh(spec, own)
    if (known !== undefined) return known
    const parts = mergeSpecs(remotes.specs(), (name) => inner.hasDefinition(name))
    const hash = hashOf(own, parts.paths, parts.definitions)
    const body = (): Iterable<Buffer> => inner.specV2(parts)
    const members = (text: string) => parseJson(`{${text}}`) as object
    const protobuf = (): Buffer =>
      encodeV2(
        {},
        [encodeMembersV2('Paths', members(parts.paths))],
        [encodeMembersV2('Definitions', members(parts.definitions))],
      )
    return (spec = { generation: remotes.generation, own, hash, body, protobuf })
  }

  function respond(merged: Merged, own: Document, headers: Readonly<Record<string, string>>): Document {
    const common = { etag: `"${merged.hash}"`, vary: 'Accept' }
    if (headers['if-none-match'] === common.etag) return { status: 304, headers: common, body: '' }
    const type = own.headers['content-type'] ?? JSON_ONLY.accept
    const body = type === JSON_ONLY.accept ? merged.body() : behind(own.body, merged.protobuf!())
    return { status: 200, headers: { ...common, 'content-type': type }, body }
  }

  return {
    find(path, query, headers): Document | undefined {
      if (!remotes.empty && path.startsWith(APIS)) {
        const name = path.slice(V3.length)
        const converted = remotes.converted(name)
        if (converted !== undefined) return serveV3(name, query, headers, converted)
      }
      const v3 = path === '/openapi/v3' || path === '/openapi/v3/'
      const merged = !remotes.empty && (v3 || path === '/openapi/v2')
      // The client's ETag must be compared with the merged document, not with the local one.
      const own = inner.find(path, query, merged ? { ...headers, 'if-none-match': '' } : headers)
      if (!merged || own === undefined) return own
      return respond(v3 ? indexNow() : specNow(), own, headers)
    },
  }
}

function* behind(own: Document['body'], more: Buffer): Generator<Buffer> {
  if (typeof own === 'string' || Buffer.isBuffer(own)) yield Buffer.from(own)
  else yield* own
  yield more
}

/**
 * Merges v2 specs. A definition whose name this server also has is a built-in type or a custom resource. Kubernetes'
 * own types are identical everywhere; any other conflicting definition is renamed, along with all references to it.
 */
export function mergeSpecs(specs: readonly SpecV2[], isOwn: (name: string) => boolean): AdditionalV2 {
  const taken = new Map<string, string>()
  const paths: string[] = []
  const definitions: string[] = []
  for (const spec of specs) {
    const renamed = new Map<string, string>()
    const kept: [string, string][] = []
    for (const [name, text] of spec.definitions) {
      if (isOwn(name) && name.startsWith('io.k8s.')) continue
      const other = taken.get(name)
      if (other === text) continue
      if (!isOwn(name) && other === undefined) {
        taken.set(name, text)
        kept.push([name, text])
        continue
      }
      let next = 2
      while (isOwn(`${name}_v${next}`) || taken.has(`${name}_v${next}`)) next++
      renamed.set(name, `${name}_v${next}`)
      taken.set(`${name}_v${next}`, text)
      kept.push([`${name}_v${next}`, text])
    }
    const rewriteRefs = (text: string): string =>
      renamed.size === 0
        ? text
        : text.replaceAll(/"\$ref":"#\/definitions\/([^"]+)"/g, (whole, name: string) =>
            renamed.has(name) ? `"$ref":"#/definitions/${renamed.get(name)}"` : whole,
          )
    for (const [name, text] of kept) definitions.push(`${JSON.stringify(name)}:${rewriteRefs(text)}`)
    for (const [path, text] of spec.paths) paths.push(`${JSON.stringify(path)}:${rewriteRefs(text)}`)
  }
  return { paths: paths.join(','), definitions: definitions.join(',') }
}
