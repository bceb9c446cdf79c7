/**
 * Builds every file of a release, and publishes nothing. One commit yields the same bytes everywhere. RELEASING.md lists
 * the files.
 *
 * Usage: node bin/run.js scripts/release.ts --repository OWNER/NAME --out DIR [--registry HOST] [--debian URL]
 */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { readOwnCommit, readOwnVersion } from '../src/operations/version.ts'
import { readCommitTime } from './build/info.ts'
import { buildImage } from './image/build.ts'
import { sha256 } from './image/cache.ts'
import { ARCHITECTURES } from './image/debian.ts'
import { writeIndex } from './image/layout.ts'
import { buildArchive } from './release/archive.ts'
import { listComponents } from './release/components.ts'
import { formatFormula, stampInstallScript } from './release/installers.ts'
import { buildChart, buildManifests } from './release/manifests.ts'
import { formatArchiveName, formatImageName, locateRepository, PLATFORMS, type Release } from './release/names.ts'
import { buildPackageFiles, packPackage } from './release/package.ts'
import { formatNotices, formatSbom, NOTICES_FILE } from './release/sbom.ts'

const USAGE = 'usage: scripts/release.ts --repository OWNER/NAME --out DIR [--registry HOST] [--debian URL]'

async function main(): Promise<void> {
  const {
    repository,
    out,
    registry,
    debian: mirror,
  } = parseArgs({
    options: {
      repository: { type: 'string' },
      out: { type: 'string' },
      registry: { type: 'string', default: 'ghcr.io' },
      debian: { type: 'string' },
    },
  }).values
  if (repository === undefined || out === undefined) throw new Error(USAGE)
  const version = readOwnVersion()
  const addresses = locateRepository(repository, version)
  const imageName = formatImageName(repository, registry, version)
  if (existsSync(out) && readdirSync(out).length > 0) throw new Error(`--out ${out} is not empty; name a new directory`)
  if (readOwnCommit()?.endsWith('-changed') !== false)
    process.stderr.write('release: warning: this is not a clean checkout, so the files are only for tests\n')
  mkdirSync(out, { recursive: true })
  const sums = new Map<string, string>()
  const write = (name: string, content: string | Uint8Array): void => {
    writeFileSync(join(out, name), content)
    sums.set(name, sha256(Buffer.from(content)))
    process.stdout.write(`${name}\n`)
  }

  // The image is first, because the other files contain its digest.
  const released = { image: imageName, sources: addresses.sources }
  const images = ARCHITECTURES.map((architecture) => buildImage({ architecture, mirror, released }, addresses.url))
  const index = writeIndex(await Promise.all(images), imageName)
  const release: Release = { ...addresses, repository, version, image: `${imageName}@${index.digest}` }
  write(`tenantry_${version}_image.tar`, index.file)
  write('image.txt', `${release.image}\n`)
  write(`tenantry-chart-${version}.tgz`, buildChart(release))
  for (const [name, text] of buildManifests(release)) write(name, text)

  const components = await listComponents(mirror)
  const notices = formatNotices(components)
  write(NOTICES_FILE, notices)
  write(`tenantry_${version}.spdx.json`, formatSbom(release, components, readCommitTime()))

  const files = buildPackageFiles(release, notices)
  write(`tenantry-${version}.tgz`, packPackage(files))
  for (const platform of PLATFORMS)
    write(`${formatArchiveName(version, platform)}.tar.gz`, await buildArchive(version, platform, files, mirror))
  write('install.sh', stampInstallScript(release))
  write('tenantry.rb', formatFormula(release, sums))
  const lines = [...sums.keys()].sort().map((name) => `${sums.get(name)}  ${name}\n`)
  write('SHA256SUMS', lines.join(''))
}

try {
  await main()
} catch (error) {
  process.stderr.write(`release: ${(error as Error).message}\n`)
  process.exitCode = 1
}
