/** The parts of an image reference, as container runtimes parse it: `registry:5000/path/name:tag@sha256:…`. */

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
