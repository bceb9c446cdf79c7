/**
 * Guards the host EndpointSlices of virtual clusters that are not synced, such as paused and unloaded ones. Their node ports and
 * Ingresses still lead to these endpoints, while the host gives the addresses to other pods. The next sync restores what is valid.
 */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { EndpointSlice } from '../../machinery/types/kinds.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import { normalizeAddress, POD_ADDRESS_INDEX } from '../policy/endpoint-addresses.ts'
import type { HookContext } from './hooks.ts'

/** Removes the endpoints that are pods. External endpoints stay, because terminating pods may need them. */
export async function withdrawPodEndpoints(host: Host, uid: string): Promise<void> {
  for (const slice of host.listByTenant('EndpointSlice', uid))
    if (identityOf(slice) !== undefined) await removeEndpoints(host, slice, () => true)
}

/** Removes the endpoints that are pods of other tenants from a host slice, unless its cluster is synced. */
export async function removeForeignEndpoints({ host, sessions }: HookContext, slice: KubeObject): Promise<void> {
  const tenant = identityOf(slice)?.tenant
  if (tenant === undefined || sessions.has(tenant)) return
  await host.allPods.ready()
  await removeEndpoints(host, slice, (pod) => identityOf(pod)?.tenant !== tenant)
}

async function removeEndpoints(host: Host, slice: KubeObject, isUnwanted: (pod: KubeObject) => boolean): Promise<void> {
  const all = (slice as EndpointSlice).endpoints ?? []
  const endpoints = all.filter(({ addresses }) =>
    addresses.every((address) => !host.allPods.byIndex(POD_ADDRESS_INDEX, normalizeAddress(address)).some(isUnwanted)),
  )
  if (endpoints.length === all.length) return
  const { namespace = '', name = '', uid, resourceVersion } = slice.metadata
  try {
    await ignoreNotFound(
      host.patch(resources.endpointslices, slice, 'merge', { metadata: { resourceVersion }, endpoints }),
    )
  } catch (error) {
    if (!isReason(error, 'Conflict')) throw error
    const now = await ignoreNotFound(host.client.get(resources.endpointslices, name, { namespace }))
    if (now === undefined || now.metadata.uid !== uid) return
    if (now.metadata.resourceVersion === resourceVersion) throw error
    await removeEndpoints(host, now, isUnwanted)
  }
}
