/** The host rule `imageMirrors`: image names are rewritten to a mirror on the host, and back in the tenant's status. */
import { isRegistry, normalizeImage, normalizePrefix } from '../../machinery/image-name.ts'

/** Maps a registry, or a repository prefix with its registry, to the prefix that replaces it. */
export type ImageMirrors = Readonly<Record<string, string>>

const PREFIX_PATTERN = /^(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::\d+)?(?:\/[a-z0-9][a-z0-9._-]*)*$/

/** @throws TypeError that names the invalid entry */
export function checkImageMirrors(mirrors: unknown): void {
  const example = '{"docker.io": "mirror.example/docker"}'
  if (typeof mirrors !== 'object' || mirrors === null || Array.isArray(mirrors))
    throw new TypeError(`imageMirrors must map registries to their mirrors, such as ${example}`)
  const seen = new Set<string>()
  for (const [source, mirror] of Object.entries(mirrors)) {
    for (const prefix of [source, mirror])
      if (typeof prefix !== 'string' || !PREFIX_PATTERN.test(prefix) || !isRegistry(prefix.split('/')[0]!))
        throw new TypeError(
          `imageMirrors: ${JSON.stringify(prefix)} must be a registry with an optional path, and without a scheme, tag or trailing slash, as in ${example}`,
        )
    if (seen.has(normalizePrefix(source)))
      throw new TypeError(
        `imageMirrors: ${source} is another name for ${normalizePrefix(source)}; keep one of the entries`,
      )
    seen.add(normalizePrefix(source))
  }
}

/** Replaces the longest prefix that ends at a path component. Returns undefined if none matches. */
function replacePrefix(image: string, pairs: readonly (readonly [from: string, to: string])[]): string | undefined {
  const full = normalizeImage(image)
  const [best] = pairs
    .map(([from, to]) => [normalizePrefix(from), to] as const)
    // After a registry, a colon starts a port. After a repository, it starts the tag.
    .filter(
      ([from]) => full.startsWith(from) && (from.includes('/') ? /^(?:[/:@]|$)/ : /^\//).test(full.slice(from.length)),
    )
    .toSorted(([a], [b]) => b.length - a.length)
  return best && best[1] + full.slice(best[0].length)
}

/** Returns the name under which the host pulls an image. */
export function toMirroredImage(mirrors: ImageMirrors, image: string): string {
  return replacePrefix(image, Object.entries(mirrors)) ?? image
}

/** Returns the name of a mirrored image in its original registry. */
export function fromMirroredImage(mirrors: ImageMirrors, image: string): string {
  const reversed = Object.entries(mirrors).map(([source, mirror]) => [mirror, source] as const)
  return replacePrefix(image, reversed) ?? image
}
