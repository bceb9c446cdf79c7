/** Checks that links between pages, and from the program to pages, resolve. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isBroken, rewriteLinks } from '../../scripts/site/links.ts'

const root = join(import.meta.dirname, '../..')

test('each link points to an existing file and heading', () => {
  const lost: string[] = []
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: root })) {
    try {
      rewriteLinks(page, (link) => link)
    } catch (error) {
      lost.push(error.message)
    }
  }
  assert.deepEqual(lost, [])
})

test('the program links to existing pages and headings, and only through formatDocsLink', () => {
  const exclude = ['**/*.test.ts', '**/testdata/**', 'src/build/links.ts']
  const patterns = ['src/**/*.ts', 'page/*.{ts,tsx}', 'bin/*.js', 'scripts/chart/*.ts']
  const problems: string[] = []
  for (const file of globSync(patterns, { cwd: root, exclude })) {
    const text = readFileSync(join(root, file), 'utf8')
    const calls = [...text.matchAll(/formatDocsLink\(\s*'([^']+)'/g)].map(([, page]) => `docs/${page}`)
    const paths = text.match(/(?<![\w/-])docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []
    for (const link of [...calls, ...paths]) if (isBroken(link)) problems.push(`${file}: ${link} does not exist`)
    if (paths.length === 0) continue
    const code = text.replaceAll(/^\s*(\/\/|\/\*\*|\*).*/gm, '')
    for (const path of paths) if (code.includes(path)) problems.push(`${file}: an installed program lacks ${path}`)
  }
  assert.deepEqual(problems, [])
})
