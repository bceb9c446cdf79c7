/** Reads what a build has recorded about itself. */
import { existsSync, readFileSync } from 'node:fs'
import { parseJson } from '../machinery/codec/json.ts'
import { ownFile } from '../machinery/own-file.ts'

/** The content of `dist/build.json`. */
export interface BuildInfo {
  /** Ends with `-changed` if the working tree differed from the commit. Absent in a build without git. */
  readonly commit?: string
  /** The published image, `REPOSITORY:VERSION@DIGEST`. Only a release has one, and the image itself lacks the digest. */
  readonly image?: string
  /** The web address of the repository's files at the release's tag. Only a release has one. */
  readonly sources?: string
}

/** @param path relative to the root of the package or the clone */
export const locatePackageFile = (path: string): URL => new URL(`../../${path}`, ownFile(import.meta.url, 'cli/main'))

export const isClone = (): boolean => import.meta.url.endsWith('.ts')

/** A clone runs from its sources, so a `dist` beside them does not describe it. */
export function readBuildInfo(): BuildInfo {
  const file = locatePackageFile('dist/build.json')
  return isClone() || !existsSync(file) ? {} : (parseJson(readFileSync(file, 'utf8')) as BuildInfo)
}
