/** Links to the manual, which an installed program does not contain. */
import { readBuildInfo, type BuildInfo } from './info.ts'

let own: BuildInfo | undefined

/**
 * Returns the address of a page at the release's tag, which stays valid when later releases move the page. Any other
 * build comes from a clone, and gets the path. No punctuation may follow a link, because terminals would include it.
 * @param page relative to the manual's folder, with an optional anchor
 */
export function formatDocsLink(page: string, { sources }: BuildInfo = (own ??= readBuildInfo())): string {
  return `${sources === undefined ? '' : `${sources}/`}docs/${page}`
}
