/**
 * The archive of one platform: the npm package with its dependencies, Node's unchanged binary and a launcher. A single
 * executable would not do, because the program starts its own files as workers and child processes.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzip } from 'pako'
import { debianPackages, type Architecture } from '../image/debian.ts'
import { contentOf } from '../image/layers.ts'
import { NODE_PACKAGES, npmPackages, production } from '../image/npm.ts'
import { writeTar, type Entry } from '../image/tar.ts'
import { formatArchiveName, type Platform } from './names.ts'
import { NOTICES_FILE } from './sbom.ts'

/** The place of the npm package. launcher.sh has the same paths. */
const PACKAGE_DIR = 'lib/node_modules/tenantry'

const moveInto = (directory: string, entries: readonly Entry[]): Entry[] =>
  entries.map((entry) => ({ ...entry, path: `${directory}/${entry.path}` }))

/** @param mirror see debianPackages */
export async function buildArchive(
  version: string,
  platform: Platform,
  files: readonly Entry[],
  mirror?: string,
): Promise<Uint8Array> {
  const nodePath = NODE_PACKAGES[platform.os][platform.architecture]
  const dependencies = [...npmPackages(production())].flatMap(([path, entries]) =>
    entries.flatMap(({ path: file, content }) => (content === undefined ? [] : [{ path: `${path}/${file}`, content }])),
  )
  const entries: Entry[] = [
    { path: 'bin/tenantry', mode: 0o755, content: readFileSync(join(import.meta.dirname, 'launcher.sh')) },
    { path: 'libexec/node', mode: 0o755, content: contentOf(npmPackages([nodePath]).get(nodePath)!, 'bin/node') },
    ...files.filter(({ path }) => path === 'LICENSE' || path === NOTICES_FILE),
    ...moveInto(PACKAGE_DIR, [...files, ...dependencies]),
    ...(platform.os === 'linux' ? [await readLibatomic(platform.architecture, mirror)] : []),
  ]
  return gzip(writeTar(moveInto(formatArchiveName(version, platform), entries)))
}

async function readLibatomic(architecture: Architecture, mirror?: string): Promise<Entry> {
  const { entries } = (await debianPackages(architecture, mirror)).find(({ name }) => name === 'libatomic1')!
  const { content } = entries.find(({ path }) => /\/libatomic\.so\.1\.[\d.]+$/.test(path))!
  return { path: 'lib/fallback/libatomic.so.1', content: content! }
}
