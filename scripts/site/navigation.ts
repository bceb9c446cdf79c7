/** Derives the navigation of the docs site from the folders and the titles of the pages. */
import { posix } from 'node:path'

/** MkDocs' format: a title with a page, or with further entries. */
type Entry = Readonly<Record<string, string | readonly Entry[]>>

/** Pages in reading order. The others follow in their section, ordered by title. A section ranks as its first page. */
const ORDER = `index.md
  getting-started/local.md getting-started/on-a-cluster.md
  concepts/architecture.md concepts/syncing.md concepts/isolation.md concepts/lifecycle.md
  guides/install-and-upgrade.md guides/for-tenants.md guides/expose.md guides/preview-environments.md
  operations/troubleshooting.md
  reference/cli.md reference/virtualcluster.md reference/helm-values.md reference/host-rules.md
  development/testing.md`.split(/\s+/)

/** The section of the pages that are in no folder. */
const OVERVIEW = 'Overview'

const getRank = (path: string): number => (ORDER.includes(path) ? ORDER.indexOf(path) : ORDER.length)

/**
 * @param pages the text of each page by its path in the site
 * @throws Error for a page without a title
 */
export function buildNavigation(pages: ReadonlyMap<string, string>): Entry[] {
  const titled = [...pages]
    .map(([path, text]) => ({ path, title: readTitle(path, text) }))
    .sort((a, b) => getRank(a.path) - getRank(b.path) || a.title.localeCompare(b.title, 'en'))
  const sections = Map.groupBy(titled, ({ path }) => posix.dirname(path))
  return [...sections].map(([folder, members]) => ({
    [formatSection(folder)]: members.map(({ path, title }) => ({ [title]: path })),
  }))
}

function readTitle(path: string, text: string): string {
  const title = /^# (.+)$/m.exec(text)?.[1]
  if (title === undefined) throw new Error(`${path} has no title; start it with "# TITLE"`)
  return title.replaceAll('`', '')
}

function formatSection(folder: string): string {
  return folder === '.' ? OVERVIEW : folder[0]!.toUpperCase() + folder.slice(1).replaceAll('-', ' ')
}
