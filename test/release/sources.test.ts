/** The parts of a release that need no build. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { load } from 'js-yaml'
import manifest from '../../package.json' with { type: 'json' }
import { chartFiles } from '../../scripts/chart/files.ts'
import { locked, NODE_PACKAGES, packageOf } from '../../scripts/image/npm.ts'
import { formatImageName, locateRepository } from '../../scripts/release/names.ts'
import { formatRepositoryLink } from '../../scripts/site/links.ts'
import { buildNavigation } from '../../scripts/site/navigation.ts'
import { adaptMarkdown, readPages } from '../../scripts/site/pages.ts'

const cwd = join(import.meta.dirname, '../..')
const read = (file: string) => load(readFileSync(join(cwd, file), 'utf8'))

test('the addresses of a release use lower case for the image and the host of the site', () => {
  assert.equal(formatImageName('Some-One/Tenantry', 'ghcr.io', '1.0.0'), 'ghcr.io/some-one/tenantry:1.0.0')
  assert.deepEqual(locateRepository('Some-One/Tenantry', '1.0.0'), {
    url: 'https://github.com/Some-One/Tenantry',
    sources: 'https://github.com/Some-One/Tenantry/blob/v1.0.0',
    site: 'https://some-one.github.io/Tenantry/',
  })
})

test('locateRepository rejects other names than OWNER/NAME', () => {
  for (const name of ['tenantry', 'a/b/c', 'a/$(b)', 'a/b"', 'https://github.com/a/b'])
    assert.throws(() => locateRepository(name, '1.0.0'), /must be OWNER\/NAME/)
})

test('the released chart links to the pages of its tag', () => {
  const image = `ghcr.io/a/b:1.0.0@sha256:${'0'.repeat(64)}`
  const release = { ...locateRepository('a/b', '1.0.0'), repository: 'a/b', version: '1.0.0', image }
  const text = Object.values(chartFiles('1.0.0', release)).join('\n')
  assert.deepEqual([...new Set(text.match(/\S*docs\/(?=\S+\.md)/g))], ['https://github.com/a/b/blob/v1.0.0/docs/'])
})

test('formatRepositoryLink leads to the page of a file, and to the bytes of an image', () => {
  const sources = 'https://github.com/a/blob/blob/v1.0.0'
  assert.equal(formatRepositoryLink('docs/a.md#b', sources), `${sources}/docs/a.md#b`)
  assert.equal(formatRepositoryLink('docs/a.svg', sources), 'https://github.com/a/blob/raw/v1.0.0/docs/a.svg')
})

test('the site starts with the README, and links to the repository for files outside docs', () => {
  const pages = readPages('https://sources.example')
  assert.match(pages.get('index.md'), /\]\(limitations\.md[)#]/)
  assert.match(pages.get('reference/version-policy.md'), /\]\(https:\/\/sources\.example\/CHANGELOG\.md[)#]/)
})

test('adaptMarkdown indents blocks in lists and unescapes code in tables, but leaves fenced blocks', () => {
  assert.equal(adaptMarkdown('1. a\n\n   b\n- c\n  - d\n\ne\n'), '1. a\n\n    b\n- c\n    - d\n\ne\n')
  assert.equal(adaptMarkdown('| `a\\|b` | c\\|d |'), '| `a|b` | c\\|d |')
  const fenced = '```yaml\n- a: 1\n  b: 2\n```\n'
  assert.equal(adaptMarkdown(fenced), fenced)
})

test('buildNavigation puts listed pages first, and keeps the other pages and folders', () => {
  const pages = {
    'new-folder/a.md': '# A',
    'guides/a.md': '# Zones',
    'guides/z.md': '# Audit',
    'guides/install-and-upgrade.md': '# Install',
    'index.md': '# Start',
  }
  assert.deepEqual(buildNavigation(new Map(Object.entries(pages))), [
    { Overview: [{ Start: 'index.md' }] },
    { Guides: [{ Install: 'guides/install-and-upgrade.md' }, { Audit: 'guides/z.md' }, { Zones: 'guides/a.md' }] },
    { 'New folder': [{ A: 'new-folder/a.md' }] },
  ])
  assert.throws(() => buildNavigation(new Map([['a.md', 'text']])), /a\.md has no title/)
})

test('the archives have the Node that the npm package downloads', () => {
  const paths = Object.values(NODE_PACKAGES).flatMap(Object.values)
  assert.deepEqual(Object.fromEntries(paths.map((path) => [packageOf(path), locked[path].version])), manifest.runtime)
})

test('the workflows pin actions to commits, and only the jobs that publish may write', () => {
  const workflows = globSync('.github/workflows/*', { cwd }).map(read)
  const jobs = workflows.flatMap((one) => Object.entries(one.jobs))
  const actions = globSync(['action.yml', '.github/actions/*/action.yml'], { cwd }).map((file) => read(file).runs)
  const used = [...jobs.map(([, job]) => job), ...actions]
    .flatMap((one) => one.steps ?? [one])
    .flatMap((one) => one.uses ?? [])
  assert.deepEqual(
    used.filter((name) => !/^\.\/|@[0-9a-f]{40}$/.test(name)),
    [],
  )
  for (const { permissions } of workflows) assert.deepEqual(permissions, { contents: 'read' })
  const writers = jobs.filter(([, job]) => JSON.stringify(job.permissions ?? '').includes('write'))
  assert.deepEqual(
    writers.map(([name]) => name),
    ['publish', 'publish-site'],
  )
})
