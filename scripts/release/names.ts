/** The names and addresses of a release. */
import { ARCHITECTURES, type Architecture } from '../image/debian.ts'
import { fullName } from '../image/name.ts'

export interface Addresses {
  /** The web address of the repository. */
  readonly url: string
  /** The web address of the repository's files at the release's tag. */
  readonly sources: string
  /** The docs site on GitHub Pages, with a final slash. */
  readonly site: string
}

export interface Release extends Addresses {
  /** `OWNER/NAME` on GitHub. */
  readonly repository: string
  readonly version: string
  /** `REPOSITORY:VERSION@DIGEST` */
  readonly image: string
}

export interface Platform {
  readonly os: 'darwin' | 'linux'
  readonly architecture: Architecture
}

export const PLATFORMS: readonly Platform[] = (['darwin', 'linux'] as const).flatMap((os) =>
  ARCHITECTURES.map((architecture) => ({ os, architecture })),
)

/** The name of an archive without its extension, and of the directory in it. */
export function formatArchiveName(version: string, { os, architecture }: Platform): string {
  return `tenantry_${version}_${os}_${architecture}`
}

/** @throws Error for an invalid name, which would otherwise become part of a shell script and a Ruby file */
export function locateRepository(repository: string, version: string): Addresses {
  const [, owner, name] = /^([A-Za-z0-9][\w-]*)\/([A-Za-z0-9][\w.-]*)$/.exec(repository) ?? []
  if (owner === undefined)
    throw new Error(`--repository is "${repository}", it must be OWNER/NAME of a repository on GitHub`)
  const url = `https://github.com/${repository}`
  return { url, sources: `${url}/blob/v${version}`, site: `https://${owner.toLowerCase()}.github.io/${name!}/` }
}

export function formatImageName(repository: string, registry: string, version: string): string {
  // Registries accept only lower case.
  return fullName(`${registry}/${repository}`.toLowerCase(), version).name
}
