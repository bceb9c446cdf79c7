/** The host rule `imageMirrors`: image names are rewritten to a mirror on the host, and back in the tenant's status. */

/** Maps a registry, or a repository prefix with its registry, to the prefix that replaces it. */
export type ImageMirrors = Readonly<Record<string, string>>

const DOCKER_HUB = 'docker.io'
const DOCKER_HUB_ALIASES: ReadonlySet<string> = new Set([DOCKER_HUB, 'index.docker.io', 'registry-1.docker.io'])
const PREFIX_PATTERN = /^(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::\d+)?(?:\/[a-z0-9][a-z0-9._-]*)*$/

/** Docker's rule for the first component of an image name. */
const isRegistry = (component: string): boolean => /[.:A-Z]/.test(component) || component === 'localhost'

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

/** Host names are case-insensitive, and Docker Hub has several. */
function normalizePrefix(prefix: string): string {
  return prefix.replace(/^[^/]*/, (registry) =>
    DOCKER_HUB_ALIASES.has(registry.toLowerCase()) ? DOCKER_HUB : registry.toLowerCase(),
  )
}

/** Returns the name with its registry: `docker.io/library/nginx:1` for `nginx:1`. */
export function normalizeImage(image: string): string {
  const slash = image.indexOf('/')
  const full = slash >= 0 && isRegistry(image.slice(0, slash)) ? normalizePrefix(image) : `${DOCKER_HUB}/${image}`
  return full.replace(/^docker\.io\/(?=[^/]*$)/, `${DOCKER_HUB}/library/`)
}

/** Whether two names mean the same image. Container runtimes report the registry and the tag even if the pod omits them. */
export function isSameImage(one: string, other: string): boolean {
  const complete = (image: string): string => normalizeImage(image).replace(/:latest$/, '')
  return complete(one) === complete(other)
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
