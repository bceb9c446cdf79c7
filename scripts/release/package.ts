/** The released npm package, whose files the archives contain too. */
import { execFileSync } from 'node:child_process'
import { chmodSync, globSync, mkdirSync, mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { gzip } from 'pako'
import manifest from '../../package.json' with { type: 'json' }
import { formatBuildInfo } from '../build/info.ts'
import { formatRepositoryLink, rewriteLinks } from '../site/links.ts'
import type { Release } from './names.ts'
import { NOTICES_FILE } from './sbom.ts'

const root = join(import.meta.dirname, '../..')

export interface PackageFile {
  readonly path: string
  readonly mode: number
  readonly content: Buffer
}

/** Builds `dist/`, and returns the files of the package with the release's addresses. */
export function buildPackageFiles({ url, sources, site, image }: Release, notices: string): PackageFile[] {
  execFileSync(process.execPath, [join(root, 'scripts/build.ts')], { stdio: ['ignore', 2, 2] })
  const patterns = manifest.files.flatMap((name) => [name, `${name}/**`])
  const paths = globSync(patterns, { cwd: root }).filter((path) => statSync(join(root, path)).isFile())
  // The scripts and the development dependencies refer to files of a clone.
  const { scripts: _, devDependencies: __, ...published } = manifest
  const stamped = {
    ...published,
    files: [...manifest.files, NOTICES_FILE],
    repository: { type: 'git', url: `git+${url}.git` },
    homepage: site,
    bugs: { url: `${url}/issues` },
  }
  const contents = new Map<string, Buffer | string>([
    ...paths.map((path) => [path, readFileSync(join(root, path))] as const),
    ...paths
      .filter((path) => path.endsWith('.md'))
      .map((page) => [page, rewriteLinks(page, (link) => formatRepositoryLink(link, sources))] as const),
    ['package.json', `${JSON.stringify(stamped, null, 2)}\n`],
    ['dist/build.json', formatBuildInfo({ image, sources })],
    [NOTICES_FILE, notices],
  ])
  return [...contents].map(([path, content]) => ({
    path,
    mode: path === manifest.bin.tenantry ? 0o755 : 0o644,
    content: Buffer.from(content),
  }))
}

export function packPackage(files: readonly PackageFile[]): Uint8Array {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-release-'))
  for (const { path, mode, content } of files) {
    const file = join(directory.path, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, content)
    // The mode of a new file depends on the umask.
    chmodSync(file, mode)
  }
  const name = execFileSync('npm', ['pack', '--silent'], { cwd: directory.path, encoding: 'utf8' }).trim()
  // npm compresses with zlib, whose output depends on its version and on the CPU.
  return gzip(gunzipSync(readFileSync(join(directory.path, name))))
}
