/** The names and addresses of a release. */
import { ARCHITECTURES, type Architecture } from '../image/debian.ts'
import { fullName } from '../image/name.ts'

export interface Release {
  /** `OWNER/NAME` on GitHub. */
  readonly repository: string
  /** The web address of the repository. */
  readonly url: string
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
export function locateRelease(
  repository: string,
  registry: string,
  version: string,
): { readonly url: string; readonly imageName: string } {
  if (!/^[A-Za-z0-9][\w-]*\/[A-Za-z0-9][\w.-]*$/.test(repository))
    throw new Error(`--repository is "${repository}", it must be OWNER/NAME of a repository on GitHub`)
  // Registries accept only lower case.
  const { name } = fullName(`${registry}/${repository}`.toLowerCase(), version)
  return { url: `https://github.com/${repository}`, imageName: name }
}
