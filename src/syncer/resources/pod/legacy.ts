/** Finds the host pods in the legacy format, which keeps the tenant's label keys and object names. */
import type { Informer } from '../../../client/contract.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { annotations, identityOf } from '../../identity.ts'
import { isLegacyFormat } from '../../translate/last-applied.ts'
import { lacksRenamedLabels } from '../../translate/metadata.ts'
import { getReferences } from './references.ts'

/** Index of legacy pods by the objects that they refer to: `ConfigMap/namespace/name`. */
const REFERENCE_INDEX = 'reference'
/** Index of legacy pods that lack labels which selectors now use, by host namespace and by tenant. */
const UNLABELLED_INDEX = 'unlabelled'

export const LEGACY_POD_INDEXES = {
  [REFERENCE_INDEX]: (pod: Pod): string[] => (isLegacyFormat(pod) ? listLegacyReferences(pod) : []),
  [UNLABELLED_INDEX](pod: Pod): string[] {
    const unwritten = isLegacyFormat(pod) && pod.metadata.annotations?.[annotations.parts] === undefined
    const identity = unwritten || lacksRenamedLabels(pod) ? identityOf(pod) : undefined
    return identity === undefined ? [] : [pod.metadata.namespace!, identity.tenant]
  },
}

/** Legacy pods refer to the readable name of a ConfigMap or Secret, so that copy is kept while they exist. */
export function isReferredByLegacyPod(
  host: { readonly Pod: Informer<Pod> },
  kind: string,
  namespace: string,
  name: string,
): boolean {
  return host.Pod.byIndex(REFERENCE_INDEX, `${kind}/${namespace}/${name}`).length > 0
}

/** Returns the legacy pods that lack labels which selectors now use. @param scope a host namespace or a tenant's uid */
export function listUnlabelledPods(hostPods: Informer<Pod>, scope: string): Pod[] {
  return hostPods.byIndex(UNLABELLED_INDEX, scope)
}

/** Returns the ConfigMaps and Secrets that a legacy host pod refers to, as `Kind/namespace/name`. */
export function listLegacyReferences(pod: Pod): string[] {
  const { configMaps, secrets } = getReferences(pod)
  const namespace = pod.metadata.namespace!
  return [
    ...[...configMaps].map((name) => `ConfigMap/${namespace}/${name}`),
    ...[...secrets].map((name) => `Secret/${namespace}/${name}`),
  ]
}
