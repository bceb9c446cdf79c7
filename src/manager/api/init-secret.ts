/** The name of the Secret in which `tenantry create` stores the Secrets and Helm values of `spec.init`. */
import type { InitSpec } from './init.ts'

export const INIT_SECRET_SUFFIX_BYTES = 5
/** The name of a Secret has at most 253 characters. */
const MAX_STEM_LENGTH = 200
const NAME_PATTERN = new RegExp(`-init-[0-9a-f]{${2 * INIT_SECRET_SUFFIX_BYTES}}$`)

/** @param suffix random bytes; a hash of the content would let the readers of the name test guessed passwords */
export const formatInitSecretName = (cluster: string, suffix: Buffer): string =>
  `${cluster.slice(0, MAX_STEM_LENGTH).replace(/\.$/, '')}-init-${suffix.toString('hex')}`

/** Whether {@link formatInitSecretName} can return this name for the cluster. */
export const isInitSecretOf = (cluster: string, name: string): boolean =>
  name === formatInitSecretName(cluster, Buffer.from(name.slice(-2 * INIT_SECRET_SUFFIX_BYTES), 'hex'))

/** Returns the referenced Secrets that have such a name. */
export function listInitSecretNames({ manifests = [], charts = [] }: InitSpec = {}): string[] {
  const sources = [...manifests, ...charts.map(({ valuesFrom }) => valuesFrom)]
  const names = new Set(sources.flatMap((source) => source?.secretKeyRef?.name ?? []))
  return [...names].filter((name) => NAME_PATTERN.test(name))
}
