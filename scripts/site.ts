/**
 * Builds the docs site with Material for MkDocs, and fails for a broken link or anchor. It installs the generator into
 * the cache, so it needs Python 3.11 or later with venv.
 *
 * Usage: node bin/run.js scripts/site.ts --repository OWNER/NAME --out DIR
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { dump } from 'js-yaml'
import manifest from '../package.json' with { type: 'json' }
import { cacheDir } from '../test/support/kubernetes.ts'
import { sha256 } from './image/cache.ts'
import { locateRepository } from './release/names.ts'
import { buildNavigation } from './site/navigation.ts'
import { readPages } from './site/pages.ts'

const root = join(import.meta.dirname, '..')
const tools = join(root, 'tools/site')

/** Returns the Python of an environment that has the pinned packages. */
function installGenerator(): string {
  const requirements = join(tools, 'requirements.txt')
  const environment = join(cacheDir(), 'tools', `site-${sha256(readFileSync(requirements)).slice(0, 12)}`)
  const [python, marker] = [join(environment, 'bin/python'), join(environment, 'complete')]
  if (!existsSync(marker)) {
    execFileSync('python3', ['-m', 'venv', '--clear', environment], { stdio: 'inherit' })
    const flags = ['--quiet', '--disable-pip-version-check', '--no-compile', '--require-hashes']
    execFileSync(python, ['-m', 'pip', 'install', ...flags, '--requirement', requirements], { stdio: 'inherit' })
    writeFileSync(marker, '')
  }
  return python
}

function main(): void {
  const { repository, out } = parseArgs({ options: { repository: { type: 'string' }, out: { type: 'string' } } }).values
  if (repository === undefined || out === undefined)
    throw new Error('usage: scripts/site.ts --repository OWNER/NAME --out DIR')
  const { url, sources, site } = locateRepository(repository, manifest.version)
  // MkDocs would delete the content.
  if (existsSync(out) && readdirSync(out).length > 0) throw new Error(`--out ${out} is not empty; name a new directory`)

  using work = mkdtempDisposableSync(join(tmpdir(), 'tenantry-site-'))
  const pages = readPages(sources)
  cpSync(join(root, 'docs'), join(work.path, 'docs'), { recursive: true })
  cpSync(join(tools, 'site.css'), join(work.path, 'docs/site.css'))
  for (const [path, text] of pages) writeFileSync(join(work.path, 'docs', path), text)
  const settings = {
    INHERIT: join(tools, 'mkdocs.yml'),
    site_description: manifest.description,
    site_url: site,
    site_dir: resolve(out),
    repo_url: url,
    repo_name: repository,
    copyright: `Tenantry ${manifest.version}, ${manifest.license}`,
    nav: buildNavigation(pages),
  }
  writeFileSync(join(work.path, 'mkdocs.yml'), dump(settings))
  execFileSync(installGenerator(), ['-m', 'mkdocs', 'build'], { cwd: work.path, stdio: 'inherit' })
}

try {
  main()
} catch (error) {
  process.stderr.write(`site: ${(error as Error).message}\n`)
  process.exitCode = 1
}
