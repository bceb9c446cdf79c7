/** Events of the host about a tenant's objects, in the tenant's terms. */
import type { KubeObject } from '../../machinery/object.ts'
import type { Tenant } from '../types.ts'

/**
 * The tenant's event for a host event about `host`, which is the host object of `object`. The name is the host event's,
 * so that a repeated event updates its twin.
 */
export function toTenantEvent(event: KubeObject, host: KubeObject, object: KubeObject, tenant: Tenant): KubeObject {
  const { namespace } = object.metadata
  const out: KubeObject = {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {
      name: event.metadata.name!.replace(host.metadata.name!, object.metadata.name!),
      // Of what has no namespace it is told in this one.
      namespace: namespace ?? 'default',
    },
    involvedObject: {
      ...event['involvedObject'],
      name: object.metadata.name!,
      ...(namespace !== undefined && { namespace }),
      uid: object.metadata.uid!,
      resourceVersion: object.metadata.resourceVersion!,
    },
    message: tenantText(event['message'] ?? '', host, object, tenant),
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
  ]) {
    if (event[field] !== undefined) out[field] = event[field]
  }
  return out
}

/** What may be a name that only the syncer makes. */
const SEALED = /[a-z0-9][-a-z0-9.]*-[0-9a-f]{10}(?![-a-z0-9])/g

/** Host names in a message become the tenant's: known strings, longest first, then names of what the object refers to. */
export function tenantText(text: string, host: KubeObject, object: KubeObject, tenant: Tenant): string {
  const { placement } = tenant
  const { namespace = '' } = object.metadata
  const hostNamespace = placement.namespace(namespace)
  const named = text
    // Provisioners call volumes and snapshots by the uid of what asks for them.
    .replaceAll(`pvc-${host.metadata.uid}`, `pvc-${object.metadata.uid}`)
    .replaceAll(`snapcontent-${host.metadata.uid}`, `snapcontent-${object.metadata.uid}`)
    .replaceAll(`${hostNamespace}/${host.metadata.name!}`, `${namespace}/${object.metadata.name!}`)
    .replaceAll(host.metadata.name!, object.metadata.name!)
    .replace(SEALED, (name) => placement.unsealed(namespace, name) ?? name)
  // A shared namespace's name may be any word of the text; one of a tenant's own is no word at all.
  return placement.mode === 'single' || namespace === '' ? named : named.replaceAll(hostNamespace, namespace)
}
