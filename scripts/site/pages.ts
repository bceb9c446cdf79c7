/** The pages of the docs site: those of docs/, and the README as the start page. */
import { globSync } from 'node:fs'
import { join, posix } from 'node:path'
import { formatRepositoryLink, rewriteLinks } from './links.ts'

/** Returns the path in the site of a file of the repository, if the site has that file. */
function findInSite(link: string): string | undefined {
  if (/^README\.md(#|$)/.test(link)) return link.replace('README', 'index')
  if (/^docs\/?$/.test(link)) return 'index.md'
  // Any other folder has no page.
  return /^docs\/(.+\.\w+(#.*)?)$/.exec(link)?.[1]
}

/** Converts GitHub's Markdown where MkDocs reads it differently. */
export function adaptMarkdown(text: string): string {
  // A fenced block comes first, so that YAML in it is no list.
  const blocks = /^```[^]*?^```|^(- |\d\. ).*(?:\n+ {2}.*)+|^\|.*/gm
  return text.replaceAll(blocks, (block, marker?: string) => {
    // MkDocs ends a list at a block that is indented by less than four spaces.
    if (marker !== undefined) return block.replaceAll('\n ', '\n'.padEnd(6 - marker.length))
    // Code in a table needs no escape, and would show the backslash.
    return block.startsWith('|') ? block.replaceAll(/`[^`]+`/g, (code) => code.replaceAll('\\|', '|')) : block
  })
}

/**
 * Returns the text of each page by its path in the site. Links to other files lead to the repository.
 * @param sources see `Addresses`
 */
export function readPages(sources: string): Map<string, string> {
  const files = globSync(['README.md', 'docs/**/*.md'], { cwd: join(import.meta.dirname, '../..') })
  return new Map(
    files.map((file) => {
      const path = findInSite(file)!
      const text = rewriteLinks(file, (link) => {
        const target = findInSite(link)
        return target === undefined ? formatRepositoryLink(link, sources) : posix.relative(posix.dirname(path), target)
      })
      return [path, adaptMarkdown(text)]
    }),
  )
}
