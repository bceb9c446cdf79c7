/** Writes an image as one archive for registry tools, containerd and Docker: an OCI layout plus a Docker manifest. */
import { gzip } from 'pako'
import pako from 'pako/package.json' with { type: 'json' }
import { readCached, writeCached, sha256 } from './cache.ts'
import { writeTar, type Entry } from './tar.ts'
import type { Layer } from './layers.ts'

export interface ImageOptions {
  /** Complete: `registry.example/team/tenantry:1.0.0`, `docker.io/library/tenantry:1.0.0`. */
  readonly name: string
  /** As Docker shows it. */
  readonly shortName: string
  readonly architecture: string
  /** Seconds since 1970. */
  readonly created: number
  /** The container's execution parameters, with the field names of the OCI specification. */
  readonly config: Readonly<Record<string, unknown>>
}

export interface Image {
  readonly file: Buffer
  /** The manifest digest, which identifies the image in a registry. */
  readonly digest: string
  /** Compressed bytes, by layer. */
  readonly sizes: ReadonlyMap<string, number>
}

/** The size in bytes from which a compressed layer is cached. */
const LARGE = 32 << 20

export function layout(layers: readonly Layer[], options: ImageOptions): Image {
  const blobs = new Map<string, Uint8Array>()
  const blob = (mediaType: string, content: Uint8Array): { mediaType: string; digest: string; size: number } => {
    const hash = sha256(content)
    blobs.set(hash, content)
    return { mediaType: `application/vnd.oci.image.${mediaType}`, digest: `sha256:${hash}`, size: content.length }
  }
  const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))
  const archives = layers.map(({ entries }) => writeTar(entries))
  const packed = archives.map((archive) => blob('layer.v1.tar+gzip', compressed(archive)))
  const platform = { architecture: options.architecture, os: 'linux' }
  const created = new Date(options.created * 1000).toISOString()
  const config = blob(
    'config.v1+json',
    json({
      created,
      ...platform,
      config: options.config,
      rootfs: { type: 'layers', diff_ids: archives.map((archive) => `sha256:${sha256(archive)}`) },
      history: layers.map(({ name }) => ({ created, created_by: `tenantry: ${name}` })),
    }),
  )
  const schema = { schemaVersion: 2 }
  const mediaType = 'application/vnd.oci.image.manifest.v1+json'
  const manifest = blob('manifest.v1+json', json({ ...schema, mediaType, config, layers: packed }))
  const annotations = {
    'io.containerd.image.name': options.name,
    'org.opencontainers.image.ref.name': options.name.slice(options.name.lastIndexOf(':') + 1),
  }
  const index = {
    ...schema,
    mediaType: 'application/vnd.oci.image.index.v1+json',
    manifests: [{ ...manifest, platform, annotations }],
  }
  const path = ({ digest }: { readonly digest: string }): string => `blobs/${digest.replace(':', '/')}`
  const docker = [{ Config: path(config), RepoTags: [options.shortName], Layers: packed.map(path) }]
  const files: Entry[] = [
    { path: 'oci-layout', content: json({ imageLayoutVersion: '1.0.0' }) },
    { path: 'index.json', content: json(index) },
    { path: 'manifest.json', content: json(docker) },
    ...[...blobs].map(([hash, content]) => ({ path: `blobs/sha256/${hash}`, content })),
  ]
  return {
    file: writeTar(files),
    digest: manifest.digest,
    sizes: new Map(layers.map(({ name }, index) => [name, packed[index]!.size])),
  }
}

/** Uses a JavaScript compressor, because zlib's output depends on its version and on the CPU. */
function compressed(archive: Buffer): Uint8Array {
  if (archive.length < LARGE) return gzip(archive)
  const name = `${sha256(archive)}.pako-${pako.version}`
  const known = readCached(name)
  if (known !== undefined) return known
  const gzipped = gzip(archive)
  writeCached(name, gzipped)
  return gzipped
}
