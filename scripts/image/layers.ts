/** Builds the image's layers. The most stable layers come first, so that a new version is a small download. */
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { build } from 'esbuild'
import { formatBuildInfo, type ReleaseInfo } from '../build/info.ts'
import { programs } from '../build/program.ts'
import { debianPackages, pins, type Architecture, type DebianPackage } from './debian.ts'
import { resolveLibraries } from './libraries.ts'
import { NODE_PACKAGES, npmPackages, production } from './npm.ts'
import type { Entry } from './tar.ts'

const root = join(import.meta.dirname, '../..')

/** The id of the default user. Any other user also works. */
export const USER = 65_532
/** The volume mount points, and the directories that a user without a home writes to. */
export const DATA = '/data'
/** The directory of the program. */
const HOME = 'usr/lib/tenantry'

export interface Layer {
  readonly name: string
  readonly entries: readonly Entry[]
}

export interface LayerOptions {
  readonly architecture: Architecture
  /** See debianPackages. */
  readonly mirror?: string | undefined
  /** The addresses of a release. `tenantry install` in the image defaults to `image`. */
  readonly released?: ReleaseInfo | undefined
}

export async function layers({ architecture, mirror, released }: LayerOptions): Promise<Layer[]> {
  const nodePath = NODE_PACKAGES.linux[architecture]
  const dependencies = production()
  const packages = npmPackages([nodePath, ...dependencies])
  const runtime = packages.get(nodePath)!
  const node = contentOf(runtime, 'bin/node')
  return [
    { name: 'system', entries: system(await debianPackages(architecture, mirror), node) },
    {
      name: 'node',
      entries: [
        { path: 'usr/bin/node', mode: 0o755, content: node },
        { path: 'usr/share/doc/node/LICENSE', content: contentOf(runtime, 'LICENSE') },
      ],
    },
    {
      name: 'dependencies',
      entries: dependencies.flatMap((path) =>
        packages
          .get(path)!
          .filter(({ path: file }) => /\.([cm]?js|json)$|(^|\/)LICENSE/.test(file))
          .map(({ path: file, content }) => ({ path: `${HOME}/${path}/${file}`, content: content! })),
      ),
    },
    { name: 'program', entries: await own(released) },
  ]
}

export function contentOf(entries: readonly Entry[], path: string): Uint8Array {
  const found = entries.find((entry) => entry.path === path)?.content
  if (found === undefined) throw new Error(`a package lacks ${path}`)
  return found
}

const file = (path: string, text: string, mode = 0o644): Entry => ({ path, mode, content: Buffer.from(text) })

/** An init process that forwards signals and reaps orphans, and the tools with which the node agent writes rules. */
const PROGRAMS = ['usr/bin/tini', 'usr/bin/nsenter', 'usr/bin/xargs', 'usr/sbin/nft']

/** Programs, their libraries, and the few files that they need. */
function system(packages: readonly DebianPackage[], node: Uint8Array): Entry[] {
  const files = packages.flatMap(({ entries }) => entries)
  const programs = PROGRAMS.map((program) => files.find(({ path }) => path === program)!)
  return [
    ...programs,
    ...resolveLibraries([node, ...programs.map(({ content }) => content!)], files),
    // Licences, and the package metadata that scanners read.
    ...files.filter(
      ({ path, content, target }) =>
        /^usr\/share\/doc\/[^/]+(\/copyright)?$/.test(path) && (content ?? target) !== undefined,
    ),
    ...packages.map(({ name, control }) => ({ path: `var/lib/dpkg/status.d/${name}`, content: control })),
    file('etc/debian_version', `${pins.release}\n`),
    file(
      'etc/os-release',
      `PRETTY_NAME="Tenantry, with libraries of Debian ${pins.release}"\nID=debian\nVERSION_ID="${pins.release}"\n`,
    ),
    file('etc/passwd', `root:x:0:0:root:/:/sbin/nologin\ntenantry:x:${USER}:${USER}:tenantry:${DATA}:/sbin/nologin\n`),
    file('etc/group', `root:x:0:\ntenantry:x:${USER}:\n`),
    file('etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n'),
    file('etc/ssl/certs/ca-certificates.crt', `${certificatesIn(node).join('\n')}\n`),
    { path: DATA.slice(1), mode: 0o1777 },
    { path: 'tmp', mode: 0o1777 },
  ]
}

/** Mozilla's CA list as built into Node, so it is as recent as Node itself. */
export function certificatesIn(node: Uint8Array): string[] {
  const [begin, end] = ['-----BEGIN CERTIFICATE-----\n', '\n-----END CERTIFICATE-----']
  const bytes = Buffer.from(node.buffer, node.byteOffset, node.byteLength)
  const found: string[] = []
  for (let at = bytes.indexOf(begin); at >= 0; at = bytes.indexOf(begin, at + 1))
    found.push(bytes.toString('latin1', at, bytes.indexOf(end, at) + end.length))
  return found
}

/** The program, and the command that starts it. */
async function own(released: ReleaseInfo | undefined): Promise<Entry[]> {
  const built = await Promise.all(programs(root).map((one) => build({ ...one, write: false })))
  return [
    ...built
      .flatMap(({ outputFiles }) => outputFiles!)
      .map(({ path, contents }) => ({ path: `${HOME}/${relative(root, path)}`, content: contents })),
    ...['package.json', 'LICENSE', 'bin/bootstrap.js', 'bin/tenantry.js'].map((path) => ({
      path: `${HOME}/${path}`,
      content: readFileSync(join(root, path)),
    })),
    file(`${HOME}/dist/build.json`, formatBuildInfo(released)),
    file('usr/bin/tenantry', `#!/usr/bin/node\nimport('/${HOME}/bin/tenantry.js')\n`, 0o755),
  ]
}
