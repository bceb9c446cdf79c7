/** Expands image names as Docker does. */

export interface Name {
  /** The full name with registry and tag, as containerd knows it. */
  readonly name: string
  /** The short name, as users write it. */
  readonly shortName: string
}

/** A lower-case path of names, with a tag. */
const PARTS = /^((?:[\w.-]+(?::\d+)?\/)?[a-z0-9]+(?:[._-]+[a-z0-9]+|\/[a-z0-9]+)*)(?::(\w[\w.-]{0,127}))?$/

/** @param version the tag when none is named. @throws Error for an invalid name */
export function fullName(given: string, version: string): Name {
  const [, path, tag = version] = PARTS.exec(given) ?? []
  if (path === undefined)
    throw new Error(`"${given}" is no name of an image, such as registry.example/tenantry:${version}`)
  const first = path.slice(0, path.indexOf('/') + 1)
  const registry = /[.:]|^localhost\//.test(first) ? '' : first === '' ? 'docker.io/library/' : 'docker.io/'
  return { name: `${registry}${path}:${tag}`, shortName: `${path}:${tag}` }
}
