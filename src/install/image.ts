/** The parts of an image reference, as container runtimes parse it: `registry:5000/path/name:tag@sha256:…`. */
import { isObject } from '../machinery/json-value.ts'
import type { Values } from './set.ts'

export interface ImageName {
  readonly repository: string
  readonly tag: string
  readonly digest: string
}

export function parseImage(name: string): ImageName {
  const [named = '', digest = ''] = name.split('@')
  // A colon before the last slash separates the registry's port, not a tag.
  const colon = named.indexOf(':', named.lastIndexOf('/') + 1)
  if (colon < 0) return { repository: named, tag: '', digest }
  return { repository: named.slice(0, colon), tag: named.slice(colon + 1), digest }
}

/**
 * Makes the released image the default. Its digest applies only to its own repository and version, so that it never
 * overrides the user's repository or tag. The chart's `tenantry.imageTag` follows the same rule.
 */
export function withReleasedImage(given: Values, released: string | undefined): Values {
  const own = given['image'] ?? {}
  if (released === undefined || !isObject(own)) return given
  const { repository, tag, digest } = parseImage(released)
  const image: Values = { repository, ...own }
  const isPinned = digest !== '' && image['repository'] === repository && (image['tag'] ?? '') === ''
  return { ...given, image: isPinned ? { ...image, tag: `${tag}@${digest}` } : image }
}
