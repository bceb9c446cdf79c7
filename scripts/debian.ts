/**
 * Pins the latest versions, including security updates, of the Debian packages that the image uses
 * (tools/image/debian.json).
 *
 * Usage: node scripts/debian.ts
 */
import { writeFileSync } from 'node:fs'
import { ARCHITECTURES, download, MIRROR, PINS, pins, unxz, type PinnedFile, type Pins } from './image/debian.ts'

/** Packages by name. For a package in both archives, the newer version wins. */
type Index = Map<string, PinnedFile & { readonly version: string }>

const wanted = Object.keys(pins.packages)
/** Versions of one release differ in numbers only. */
const { compare } = new Intl.Collator('en', { numeric: true })

async function index(architecture: string): Promise<Index> {
  const found: Index = new Map()
  for (const [archive, suite] of [
    ['debian', pins.codename],
    ['debian-security', `${pins.codename}-security`],
  ]) {
    const list = await download(`${MIRROR}/${archive}/dists/${suite}/main/binary-${architecture}/Packages.xz`)
    for (const paragraph of (await unxz(list)).toString().split('\n\n')) {
      const field = (name: string): string => new RegExp(`^${name}: (.*)$`, 'm').exec(paragraph)?.[1] ?? ''
      const [name, version] = [field('Package'), field('Version')]
      const known = found.get(name)
      if (!wanted.includes(name) || (known !== undefined && compare(known.version, version) >= 0)) continue
      found.set(name, { path: `${archive}/${field('Filename')}`, sha256: field('SHA256'), version })
    }
  }
  return found
}

const [amd64, arm64] = await Promise.all(ARCHITECTURES.map(index))
const fileOf = (found: Index | undefined, name: string): PinnedFile => {
  const { path, sha256 } = found!.get(name)!
  return { path, sha256 }
}
const packages = Object.fromEntries(
  wanted.map((name) => [name, { amd64: fileOf(amd64, name), arm64: fileOf(arm64, name) }]),
)
if (JSON.stringify(packages) === JSON.stringify(pins.packages)) process.stdout.write('nothing is newer\n')
else {
  const snapshot = new Date().toISOString().replace(/[-:]|\.\d+/g, '')
  writeFileSync(PINS, `${JSON.stringify({ ...pins, snapshot, packages } satisfies Pins, undefined, 2)}\n`)
  for (const { amd64: file } of Object.values(packages)) process.stdout.write(`${file.path}\n`)
}
