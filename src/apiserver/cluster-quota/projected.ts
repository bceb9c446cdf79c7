/**
 * Counts the Secrets and ConfigMaps that the syncer creates on the host for the projected volumes of a pod. The Secret
 * with the pod's own tokens and the one with the default token of its namespace are part of the pod, and count with it.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { quantityOf } from '../../machinery/quantity.ts'
import type { Evaluator } from '../../machinery/quota/usage.ts'
import type { PodSpec } from '../../machinery/types/generated/kinds.ts'

/** The ServiceAccount of pods that name none. */
export const DEFAULT_ACCOUNT = 'default'
/** Lifetime of the token that ServiceAccount admission injects. Pods of the default account share such tokens. */
export const DEFAULT_TOKEN_SECONDS = 3607

const SECRET_NAMES: readonly string[] = ['secrets', 'count/secrets']
const CONFIG_MAP_NAMES: readonly string[] = ['configmaps', 'count/configmaps']

/** An object that several pods share counts for each of them. */
export function countProjectedObjects(pod: KubeObject): { readonly secrets: number; readonly configMaps: number } {
  const { volumes = [], serviceAccountName = DEFAULT_ACCOUNT } = (pod['spec'] ?? {}) as Partial<PodSpec>
  const [audiences, bundles] = [new Set<string>(), new Set<string>()]
  let certificates = 0
  for (const { projected } of volumes)
    for (const { serviceAccountToken, podCertificate, clusterTrustBundle } of projected?.sources ?? []) {
      const { audience, expirationSeconds = DEFAULT_TOKEN_SECONDS } = serviceAccountToken ?? {}
      if (audience && serviceAccountName === DEFAULT_ACCOUNT && expirationSeconds === DEFAULT_TOKEN_SECONDS)
        audiences.add(audience)
      if (podCertificate !== undefined) certificates++
      if (clusterTrustBundle === undefined) continue
      const { name, signerName, labelSelector, optional = false } = clusterTrustBundle
      bundles.add(JSON.stringify([name, signerName, labelSelector, optional]))
    }
  return { secrets: audiences.size + certificates, configMaps: bundles.size }
}

/** Adds these objects to the usage of each pod that counts in `pods`. */
export function withProjectedObjects(pods: Evaluator): Evaluator {
  return {
    ...pods,
    covers: (name) => pods.covers(name) || SECRET_NAMES.includes(name) || CONFIG_MAP_NAMES.includes(name),
    usage(pod, now) {
      const own = pods.usage(pod, now)
      if (!own.has('pods')) return own
      const { secrets, configMaps } = countProjectedObjects(pod)
      if (secrets + configMaps === 0) return own
      return new Map([
        ...own,
        ...SECRET_NAMES.map((name) => [name, quantityOf(secrets)] as const),
        ...CONFIG_MAP_NAMES.map((name) => [name, quantityOf(configMaps)] as const),
      ])
    },
  }
}
