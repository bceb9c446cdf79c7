/** Checks and rewrites the relative links of Markdown pages. Every path is relative to the repository's root. */
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

const root = join(import.meta.dirname, '../..')

/** Code comes first, so that brackets inside it are no link. */
const CODE_OR_LINK = /^ *```[^]*?^ *```|`[^`\n]+`|\]\(([^)\s]+)\)/gm

/** Returns the anchors that GitHub generates from the headings of a page. */
function listAnchors(page: string): string[] {
  const text = readFileSync(join(root, page), 'utf8').replaceAll(/^```[^]*?^```/gm, '')
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, title]) =>
    title!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}

/** @param link a path with an optional anchor */
export function isBroken(link: string): boolean {
  const [path = '', anchor] = link.split('#')
  return !existsSync(join(root, path)) || (anchor !== undefined && !listAnchors(path).includes(anchor))
}

/**
 * Returns the text of a page in which `replace` has changed each link to another file.
 * @throws Error that lists the links whose file or heading does not exist
 */
export function rewriteLinks(page: string, replace: (link: string) => string): string {
  const broken: string[] = []
  const text = readFileSync(join(root, page), 'utf8').replaceAll(CODE_OR_LINK, (found, written?: string) => {
    if (written === undefined || /^[a-z]+:/.test(written)) return found
    const isOwn = written.startsWith('#')
    const link = isOwn ? page + written : posix.join(posix.dirname(page), written)
    if (isBroken(link)) broken.push(written)
    return isOwn ? found : `](${replace(link)})`
  })
  if (broken.length > 0) throw new Error(`${page} links to a missing file or heading: ${broken.join(', ')}`)
  return text
}

/** @param sources see `Addresses` */
export function formatRepositoryLink(link: string, sources: string): string {
  // An image needs the file itself instead of GitHub's page about it.
  return `${/\.(gif|png|svg)$/.test(link) ? sources.replace(/blob(?=\/[^/]+$)/, 'raw') : sources}/${link}`
}
