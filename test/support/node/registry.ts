/**
 * A registry on a node's machine, for images that must be pulled. `node registry.ts ARCHIVE ADDRESS PORT` serves the
 * images of an archive from `archive.ts`, regardless of the registry in their names.
 */
import { createReadStream, openSync, readSync } from 'node:fs'
import { createServer } from 'node:http'
import { tarFiles } from './tar.ts'

interface Descriptor {
  readonly mediaType: string
  readonly digest: string
  readonly annotations: Readonly<Record<string, string>>
}

const [archive, address, port] = process.argv.slice(2) as [string, string, string]
const file = openSync(archive, 'r')
const read = (offset: number, length: number): Buffer => {
  const bytes = Buffer.alloc(length)
  readSync(file, bytes, 0, length, offset)
  return bytes
}
const files = tarFiles(read)
const { offset, size } = files.get('index.json')!
const { manifests } = JSON.parse(read(offset, size).toString()) as { manifests: Descriptor[] }
/** By name and tag, without the registry. */
const tags = new Map(
  manifests.map((one) => [one.annotations['io.containerd.image.name']!.replace(/^[^/]+\//, ''), one.digest]),
)

createServer((request, response) => {
  const [, name, kind, reference] = /^\/v2\/(.+)\/(manifests|blobs)\/([^/?]+)/.exec(request.url ?? '') ?? []
  const digest = reference?.includes(':') === true ? reference : tags.get(`${name}:${reference}`)
  const found = files.get(`blobs/${digest?.replace(':', '/')}`)
  if (found === undefined) {
    response.writeHead(/^\/v2\/?$/.test(request.url ?? '') ? 200 : 404).end()
    return
  }
  response.writeHead(200, {
    'content-type': kind === 'blobs' ? 'application/octet-stream' : 'application/vnd.oci.image.manifest.v1+json',
    'content-length': found.size,
    'docker-content-digest': digest,
  })
  if (request.method === 'HEAD' || found.size === 0) response.end()
  else createReadStream(archive, { start: found.offset, end: found.offset + found.size - 1 }).pipe(response)
}).listen(Number(port), address)
