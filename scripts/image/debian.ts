/** Downloads the Debian packages that the image uses, and verifies the hashes in tools/image/debian.json. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import xz from 'xz-decompress'
import { readCached, writeCached, sha256 } from './cache.ts'
import { readTar, type Entry } from './tar.ts'

export const ARCHITECTURES = ['amd64', 'arm64'] as const
export type Architecture = (typeof ARCHITECTURES)[number]

export interface PinnedFile {
  /** From the mirror's root: `debian/pool/main/t/tini/tini_0.19.0-1_amd64.deb`. */
  readonly path: string
  readonly sha256: string
}

/** The content of the file that scripts/debian.ts writes. */
export interface Pins {
  /** Debian's major version, and its name. */
  readonly release: string
  readonly codename: string
  /** The snapshot timestamp of the packages, under which versions that the mirrors have replaced remain available. */
  readonly snapshot: string
  readonly packages: Readonly<Record<string, Readonly<Record<Architecture, PinnedFile>>>>
}

export const PINS = join(import.meta.dirname, '../../tools/image/debian.json')
export const pins = JSON.parse(readFileSync(PINS, 'utf8')) as Pins

export const MIRROR = 'https://deb.debian.org'

export interface DebianPackage {
  readonly name: string
  /** The package's control paragraph. */
  readonly control: Buffer
  readonly entries: readonly Entry[]
}

/** @param mirror a mirror URL to use instead of Debian's. @throws Error if a download fails or has the wrong hash */
export function debianPackages(architecture: Architecture, mirror?: string): Promise<DebianPackage[]> {
  return Promise.all(
    Object.entries(pins.packages).map(async ([name, { [architecture]: file }]) => {
      const known = readCached(posix.basename(file.path))
      return { name, ...(await unpack(known ?? (await fetched(file, mirror)))) }
    }),
  )
}

async function fetched({ path, sha256: hash }: PinnedFile, mirror?: string): Promise<Buffer> {
  const [archive, ...rest] = path.split('/')
  const kept = `https://snapshot.debian.org/archive/${archive}/${pins.snapshot}/${rest.join('/')}`
  const failures: string[] = []
  for (const place of mirror === undefined ? [`${MIRROR}/${path}`, kept] : [`${mirror.replace(/\/+$/, '')}/${path}`]) {
    const url = place.replaceAll('+', '%2B')
    try {
      const content = await download(url)
      if (sha256(content) !== hash) throw new Error('it is not the file that tools/image/debian.json pins')
      writeCached(posix.basename(path), content)
      return content
    } catch (error) {
      failures.push(`${url}: ${reasonOf(error as Error)}`)
    }
  }
  const advice =
    mirror === undefined ? '\nIf Debian has replaced it, "node scripts/debian.ts" pins the newest versions.' : ''
  throw new Error(`a package of Debian cannot be fetched\n  ${failures.join('\n  ')}${advice}`)
}

const reasonOf = ({ message, cause }: Error): string => (cause instanceof Error ? cause.message : message)

export async function download(url: string): Promise<Buffer> {
  const response = await fetch(url)
  if (!response.ok) throw new Error(`${response.status} ${response.statusText}`)
  return Buffer.from(await response.arrayBuffer())
}

export async function unxz(packed: Uint8Array): Promise<Buffer> {
  const stream = new xz.XzReadableStream(new Blob([new Uint8Array(packed)]).stream())
  return Buffer.from(await new Response(stream).arrayBuffer())
}

/** A package is an `ar` archive of two compressed tar archives. */
async function unpack(file: Buffer): Promise<{ readonly control: Buffer; readonly entries: readonly Entry[] }> {
  const members = new Map<string, Buffer>()
  for (let at = '!<arch>\n'.length; at < file.length;) {
    const name = file.toString('latin1', at, at + 16).trim()
    const size = Number(file.toString('latin1', at + 48, at + 58))
    members.set(name, file.subarray(at + 60, at + 60 + size))
    at += 60 + size + (size % 2)
  }
  const member = async (name: string): Promise<Entry[]> => readTar(await unxz(members.get(name)!))
  const about = await member('control.tar.xz')
  const control = about.find(({ path }) => path === 'control')!.content!
  return { control: Buffer.from(control), entries: await member('data.tar.xz') }
}
