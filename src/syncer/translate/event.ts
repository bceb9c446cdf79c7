/** Translates host events about a tenant's objects to the tenant's names. */
import type { KubeObject } from '../../machinery/object.ts'
import type { Tenant } from '../types.ts'
import type { Event } from '../../machinery/types/generated/kinds.ts'
import type { PartialObject } from '../policy/partial-object.ts'

/**
 * Translates an event about `host`, the host object of `object`. The name derives from the host event's name, so a
 * repeated event updates its earlier copy.
 */
export function toTenantEvent(
  event: PartialObject<Event>,
  host: KubeObject,
  object: KubeObject,
  tenant: Tenant,
): KubeObject {
  const { namespace } = object.metadata
  const out: KubeObject = {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {
      name: event.metadata.name!.replace(host.metadata.name!, object.metadata.name!),
      // Events about cluster-scoped objects are stored in the default namespace.
      namespace: namespace ?? 'default',
    },
    involvedObject: {
      ...event.involvedObject,
      name: object.metadata.name!,
      ...(namespace !== undefined && { namespace }),
      uid: object.metadata.uid!,
      resourceVersion: object.metadata.resourceVersion!,
    },
    message: translateMessage(event.message ?? '', host, object, tenant),
  }
  for (const field of [
    'reason',
    'type',
    'source',
    'count',
    'firstTimestamp',
    'lastTimestamp',
    'eventTime',
    'series',
    'action',
    'reportingComponent',
    'reportingInstance',
  ] as const) {
    if (event[field] !== undefined) out[field] = event[field]
  }
  return out
}

/** Captures text that may be a sealed name (./placement.ts). The alternative skips any other word, or each of its characters would start a search. */
const SEALED_NAME_PATTERN = /([a-z0-9][-a-z0-9.]*-[0-9a-f]{10}(?![-a-z0-9]))|[a-z0-9][-a-z0-9.]*/g

/**
 * Replaces host names in a message with the tenant's: first the object's own, longest first, then those it refers to.
 */
export function translateMessage(text: string, host: KubeObject, object: KubeObject, tenant: Tenant): string {
  const { placement } = tenant
  const { namespace = '' } = object.metadata
  const hostNamespace = placement.namespace(namespace)
  const named = text
    // Provisioners name volumes and snapshot contents after the uid of the claim or snapshot.
    .replaceAll(`pvc-${host.metadata.uid}`, `pvc-${object.metadata.uid}`)
    .replaceAll(`snapcontent-${host.metadata.uid}`, `snapcontent-${object.metadata.uid}`)
    .replaceAll(`${hostNamespace}/${host.metadata.name!}`, `${namespace}/${object.metadata.name!}`)
    .replaceAll(host.metadata.name!, object.metadata.name!)
    .replace(SEALED_NAME_PATTERN, (word, name?: string) => (name && placement.unsealName(namespace, name)) ?? word)
  // The name of a shared namespace may be an ordinary word of the message. A generated name cannot be one.
  return placement.mode === 'single' || namespace === '' ? named : named.replaceAll(hostNamespace, namespace)
}
