/** Container image names, with the defaults that Docker and containerd apply to them. */

const DOCKER_HUB = 'docker.io'
const DOCKER_HUB_ALIASES: ReadonlySet<string> = new Set([DOCKER_HUB, 'index.docker.io', 'registry-1.docker.io'])

/** Docker's rule for the first component of an image name. */
export const isRegistry = (component: string): boolean => /[.:A-Z]/.test(component) || component === 'localhost'

/** Normalizes the registry at the start of a name. Host names are case-insensitive, and Docker Hub has several. */
export function normalizePrefix(prefix: string): string {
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
