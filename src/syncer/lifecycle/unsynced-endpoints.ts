/**
 * Guards the host EndpointSlices of virtual clusters that are not synced, such as paused and unloaded ones. Their node ports and
 * Ingresses still lead to these endpoints, while the host gives the addresses to other pods. The next sync restores what is valid.
 */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Endpoint, EndpointSlice } from '../../machinery/types/kinds.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import { normalizeAddress, POD_ADDRESS_INDEX, type EndpointAddressPolicy } from '../policy/endpoint-addresses.ts'
import type { HookContext } from './hooks.ts'

export class UnsyncedEndpoints {
  readonly #host: Host
  readonly #sessions: HookContext['sessions']
  readonly #policy: EndpointAddressPolicy
  readonly #logError: HookContext['logError']
  #failures = 0

  constructor({ host, sessions, logError }: HookContext, policy: EndpointAddressPolicy) {
    this.#host = host
    this.#sessions = sessions
    this.#policy = policy
    this.#logError = logError
  }

  /** The number of failed checks. The next resync repeats them. */
  get failures(): number {
    return this.#failures
  }

  /** Removes the endpoints that are pods. External endpoints stay, because terminating pods may need them. */
  async withdraw(uid: string): Promise<void> {
    const host = this.#host
    const isPod = (address: string): boolean => host.allPods.byIndex(POD_ADDRESS_INDEX, address).length > 0
    for (const slice of host.listByTenant('EndpointSlice', uid))
      if (identityOf(slice) !== undefined) await removeEndpoints(host, slice, isPod)
  }

  /** Removes the endpoints that belong to the host or to other tenants from a host slice, unless its cluster is synced. */
  async check(slice: KubeObject, hostPods?: ReadonlySet<string>): Promise<void> {
    const tenant = this.#findUnsyncedTenant(slice)
    if (tenant === undefined) return
    try {
      await this.#host.allPods.ready()
      await removeEndpoints(this.#host, slice, (address) => {
        const reason = this.#policy.classifyByOwner(tenant, address)
        return reason === undefined ? hostPods?.has(address) === true : reason !== ''
      })
    } catch (error) {
      this.#fail(`check the host EndpointSlice ${slice.metadata.namespace!}/${slice.metadata.name!}`, error)
    }
  }

  /** Checks all slices, also against the host's own pods. @param pause keeps the resync within its time budget */
  async resync(pause: () => Promise<void> | undefined): Promise<void> {
    let hostPods: Promise<ReadonlySet<string> | undefined> | undefined
    for (const slice of this.#host.informers.EndpointSlice.list()) {
      await pause()
      if (this.#findUnsyncedTenant(slice) === undefined || listEndpoints(slice).length === 0) continue
      hostPods ??= this.#policy
        .getHostPodAddresses()
        .catch((error: unknown) => this.#fail("list the host's pods to check the endpoints", error))
      await this.check(slice, await hostPods)
    }
  }

  #findUnsyncedTenant(slice: KubeObject): string | undefined {
    const tenant = identityOf(slice)?.tenant
    return tenant === undefined || this.#sessions.has(tenant) ? undefined : tenant
  }

  #fail(action: string, error: unknown): undefined {
    this.#failures++
    this.#logError(`cannot ${action} of a virtual cluster that is not synced; the next resync tries again`, error)
  }
}

const listEndpoints = (slice: KubeObject): readonly Endpoint[] => (slice as EndpointSlice).endpoints ?? []

async function removeEndpoints(host: Host, slice: KubeObject, isUnwanted: (address: string) => boolean): Promise<void> {
  const all = listEndpoints(slice)
  const endpoints = all.filter(({ addresses }) => !addresses.map(normalizeAddress).some(isUnwanted))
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
