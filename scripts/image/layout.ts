/** Writes an image as one archive for registry tools, containerd and Docker: an OCI layout plus a Docker manifest. */
import { gzip } from 'pako'
import pako from 'pako/package.json' with { type: 'json' }
import { readCached, writeCached, sha256 } from './cache.ts'
import { writeTar, type Entry } from './tar.ts'
import type { Layer } from './layers.ts'
import type { Name } from './name.ts'

export interface ImageOptions {
  readonly architecture: string
  /** Seconds since 1970. */
  readonly created: number
  /** The container's execution parameters, with the field names of the OCI specification. */
  readonly config: Readonly<Record<string, unknown>>
}

interface Blob {
  readonly mediaType: string
  readonly digest: string
  readonly content: Uint8Array
}

/** The image of one platform. */
export interface Image {
  readonly platform: { readonly architecture: string; readonly os: string }
  readonly manifest: Blob
  readonly config: Blob
  /** By name. */
  readonly layers: ReadonlyMap<string, Blob>
}

/** The size in bytes from which a compressed layer is cached. */
const LARGE = 32 << 20

const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))
const toPath = ({ digest }: Blob): string => `blobs/${digest.replace(':', '/')}`
const describe = ({ mediaType, digest, content }: Blob): object => ({ mediaType, digest, size: content.length })

function createBlob(type: string, content: Uint8Array): Blob {
  return { mediaType: `application/vnd.oci.image.${type}`, digest: `sha256:${sha256(content)}`, content }
}

function createDocument(type: string, members: object): Blob {
  return createBlob(type, toJson({ schemaVersion: 2, mediaType: `application/vnd.oci.image.${type}`, ...members }))
}

export function assembleImage(layers: readonly Layer[], options: ImageOptions): Image {
  const archives = layers.map(({ entries }) => writeTar(entries))
  const packed = archives.map((archive) => createBlob('layer.v1.tar+gzip', compressed(archive)))
  const platform = { architecture: options.architecture, os: 'linux' }
  const created = new Date(options.created * 1000).toISOString()
  const config = createBlob(
    'config.v1+json',
    toJson({
      created,
      ...platform,
      config: options.config,
      rootfs: { type: 'layers', diff_ids: archives.map((archive) => `sha256:${sha256(archive)}`) },
      history: layers.map(({ name }) => ({ created, created_by: `tenantry: ${name}` })),
    }),
  )
  const manifest = createDocument('manifest.v1+json', { config: describe(config), layers: packed.map(describe) })
  return { platform, manifest, config, layers: new Map(layers.map(({ name }, index) => [name, packed[index]!])) }
}

/** Returns the archive of one image. Its digest in a registry is that of its manifest. */
export function writeImage(image: Image, { name, shortName }: Name): Buffer {
  const layers = [...image.layers.values()].map(toPath)
  const docker = [{ Config: toPath(image.config), RepoTags: [shortName], Layers: layers }]
  return writeTar([
    ...listLayoutFiles({ ...describe(image.manifest), platform: image.platform }, name, listBlobs(image)),
    { path: 'manifest.json', content: toJson(docker) },
  ])
}

/** Returns the archive of an index of several platforms, which Docker's manifest cannot express. */
export function writeIndex(images: readonly Image[], name: string): { readonly file: Buffer; readonly digest: string } {
  const manifests = images.map(({ manifest, platform }) => ({ ...describe(manifest), platform }))
  const index = createDocument('index.v1+json', { manifests })
  return {
    file: writeTar(listLayoutFiles(describe(index), name, [index, ...images.flatMap(listBlobs)])),
    digest: index.digest,
  }
}

const listBlobs = ({ manifest, config, layers }: Image): Blob[] => [manifest, config, ...layers.values()]

function listLayoutFiles(root: object, name: string, blobs: readonly Blob[]): Entry[] {
  const annotations = {
    'io.containerd.image.name': name,
    'org.opencontainers.image.ref.name': name.slice(name.lastIndexOf(':') + 1),
  }
  return [
    { path: 'oci-layout', content: toJson({ imageLayoutVersion: '1.0.0' }) },
    { path: 'index.json', content: createDocument('index.v1+json', { manifests: [{ ...root, annotations }] }).content },
    ...blobs.map((blob) => ({ path: toPath(blob), content: blob.content })),
  ]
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
