/** What the tests of server-side apply share. */
import type { Versions } from './versions.ts'

/** A kind with one version. */
export const ONE_VERSION: Versions = {
  convert: (typed, apiVersion) => (typed.apiVersion === apiVersion ? typed : undefined),
}
