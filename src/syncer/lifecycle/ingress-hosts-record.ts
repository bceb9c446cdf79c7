/**
 * The ConfigMap that reserves the host names of an Ingress or route while that is off the host. It has the labels of its
 * virtual cluster, so a purge deletes it, and no identity, so no tenant object is synced to it.
 */
import { parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { ConfigMap } from '../../machinery/types/kinds.ts'
import { labels, MANAGED_BY_VALUE } from '../identity.ts'
import type { Published } from '../resources/publishing/host-names.ts'

export const CLASS_ANNOTATION = 'kubernetes.io/ingress.class'

export interface HostNameRecord {
  readonly tenant: string
  /** The tenant's object, reduced by {@link reduceToNames}. */
  readonly object: Published
  /** The uid of the host object that was removed. */
  readonly hostUid: string
}

/** Returns an Ingress or route with only its identity, its class or Gateways, and the given host names. */
export function reduceToNames({ kind, metadata, spec = {} }: Published, names: readonly string[]): Published {
  const className = metadata.annotations?.[CLASS_ANNOTATION]
  const { ingressClassName, parentRefs } = spec
  return {
    kind: kind!,
    metadata: {
      namespace: metadata.namespace!,
      name: metadata.name!,
      uid: metadata.uid!,
      ...(className !== undefined && { annotations: { [CLASS_ANNOTATION]: className } }),
    },
    spec:
      kind === 'Ingress'
        ? { ...(ingressClassName !== undefined && { ingressClassName }), rules: names.map((host) => ({ host })) }
        : { parentRefs, hostnames: names },
  }
}

export function encodeRecord({ tenant, object, hostUid }: HostNameRecord, namespace: string): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: `tenantry-host-names-${tenant}-${object.metadata.uid!}`,
      namespace,
      labels: { [labels.managedBy]: MANAGED_BY_VALUE, [labels.cluster]: tenant, [labels.reservesHostNames]: 'true' },
    },
    data: { object: JSON.stringify(object), hostUid },
  }
}

/** Returns undefined for any other ConfigMap, and for a record that is damaged. */
export function decodeRecord(configMap: KubeObject): HostNameRecord | undefined {
  const { labels: own = {} } = configMap.metadata
  if (own[labels.reservesHostNames] === undefined) return undefined
  const { data = {} } = configMap as ConfigMap
  try {
    const object = parseJson(data['object'] ?? '') as Published
    return object.metadata.uid === undefined
      ? undefined
      : { tenant: own[labels.cluster] ?? '', object, hostUid: data['hostUid'] ?? '' }
  } catch {
    return undefined
  }
}
