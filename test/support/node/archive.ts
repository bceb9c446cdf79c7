/** Container images as one OCI archive, without any container engine. */
import { createHash } from 'node:crypto'
import { tarPieces, writeTar, type Entry } from '../../../scripts/image/tar.ts'

export interface Image {
  /** All of the image's names, with tags. */
  readonly names: readonly string[]
  /** Lowest first. Layers that images share are stored once. */
  readonly layers: readonly Layer[]
  readonly entrypoint?: readonly string[]
  readonly command?: readonly string[]
  readonly user?: string
}

/** Files of an image, as a tar archive. */
export interface Layer {
  readonly blob: Buffer
  readonly digest: string
}

interface Descriptor {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
}

const PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const ARCHITECTURES: Partial<Record<NodeJS.Architecture, string>> = { x64: 'amd64', arm64: 'arm64' }

export function layer(entries: readonly Entry[]): Layer {
  return layerOf(writeTar(entries))
}

/** A layer that is a tar archive already. */
export function layerOf(blob: Buffer): Layer {
  return { blob, digest: digestOf(blob) }
}

/** The archive in pieces, as `ctr images import` takes it. */
export function archive(images: readonly Image[]): Iterable<Uint8Array> {
  const blobs = new Map<string, Buffer>()
  const put = (mediaType: string, blob: Buffer, digest = digestOf(blob)): Descriptor => {
    blobs.set(digest, blob)
    return { mediaType, digest, size: blob.length }
  }
  const json = (value: unknown) => Buffer.from(JSON.stringify(value))
  const platform = { architecture: ARCHITECTURES[process.arch] ?? process.arch, os: 'linux' }
  const manifests = images.flatMap((image) => {
    const config = {
      ...platform,
      config: { Env: [PATH], Entrypoint: image.entrypoint, Cmd: image.command, User: image.user },
      rootfs: { type: 'layers', diff_ids: image.layers.map(({ digest }) => digest) },
    }
    const manifest = put(
      'application/vnd.oci.image.manifest.v1+json',
      json({
        schemaVersion: 2,
        mediaType: 'application/vnd.oci.image.manifest.v1+json',
        config: put('application/vnd.oci.image.config.v1+json', json(config)),
        layers: image.layers.map(({ blob, digest }) => put('application/vnd.oci.image.layer.v1.tar', blob, digest)),
      }),
    )
    return image.names.map((name) => ({ ...manifest, platform, annotations: { 'io.containerd.image.name': name } }))
  })
  return tarPieces([
    { path: 'oci-layout', content: json({ imageLayoutVersion: '1.0.0' }) },
    { path: 'index.json', content: json({ schemaVersion: 2, manifests }) },
    ...[...blobs].map(([digest, blob]) => ({ path: `blobs/${digest.replace(':', '/')}`, content: blob })),
  ])
}

function digestOf(blob: Buffer): string {
  return `sha256:${createHash('sha256').update(blob).digest('hex')}`
}
