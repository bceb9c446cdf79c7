/** Mirrors the host's cluster IP ranges as ServiceCIDRs. Other ServiceCIDRs of the tenant stay, but have no effect. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isReason } from '../../machinery/status.ts'
import { annotations } from '../identity.ts'
import { isMirrored } from '../resources/classes.ts'
import type { Cidrs } from './service-ranges.ts'
import type { ServiceCidr } from './service-ranges.ts'

/** The name of the default ServiceCIDR, which every cluster has. */
const DEFAULT_SERVICE_CIDR = 'kubernetes'
const MIRROR_MARKER = 'host'

/** Reconciles a tenant's mirrored ServiceCIDRs with the host's ranges. */
export async function syncServiceCidrs(client: Client, ranges: readonly Cidrs[]): Promise<void> {
  const { items } = await client.list(resources.servicecidrs)
  const known = new Map(items.map((object) => [object.metadata.name!, object]))
  const wanted = new Map(
    ranges.map((cidrs, i) => [i === 0 ? DEFAULT_SERVICE_CIDR : `${DEFAULT_SERVICE_CIDR}-${i + 1}`, cidrs]),
  )
  for (const [name, object] of known) {
    const hostCidrs = wanted.get(name)
    if (hostCidrs === undefined ? !isMirrored(object) : equalJson((object as ServiceCidr).spec?.cidrs, hostCidrs))
      continue
    if (name !== DEFAULT_SERVICE_CIDR && !isMirrored(object)) continue
    // The ranges of a ServiceCIDR are immutable, so it is recreated.
    await client.delete(resources.servicecidrs, name, { preconditions: { uid: object.metadata.uid! } })
    known.delete(name)
  }
  for (const [name, cidrs] of wanted) if (!known.has(name)) await createServiceCidr(client, name, cidrs)
}

async function createServiceCidr(client: Client, name: string, cidrs: Cidrs): Promise<void> {
  const object = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name, annotations: { [annotations.view]: MIRROR_MARKER } },
    spec: { cidrs },
  }
  try {
    const { metadata } = await client.create(resources.servicecidrs, object)
    const ready = {
      type: 'Ready',
      status: 'True',
      lastTransitionTime: metadata.creationTimestamp,
      reason: '',
      message: 'the host cluster allocates cluster IPs from this range',
    }
    const body = { metadata: { uid: metadata.uid }, status: { conditions: [ready] } }
    await client.patch(resources.servicecidrs, name, { type: 'merge', body }, { subresource: 'status' })
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}
