/** Creates the parts of the activator that the virtual clusters of a manager share, and cleans up after other processes. */
import type { Log } from '../../controllers/contract.ts'
import { messageOf } from '../../controllers/errors.ts'
import { ActivatorSlices, getSliceCluster, type ActivatorSlicesOptions } from '../networking/activator-slices.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import type { EndpointSlice } from '../networking/installation.ts'
import type { Activator } from './cluster-traffic.ts'
import { CachedHostView, type CachedHostViewOptions } from './host-view.ts'
import { TcpListeners, type TcpListenersOptions } from './listeners.ts'

export interface ActivatorOptions
  extends ActivatorSlicesOptions, CachedHostViewOptions, TcpListenersOptions, Pick<Activator, 'ports'> {
  readonly services: ControlPlaneServices
  readonly log: Log
}

export interface RunningActivator extends Activator, Disposable {
  /** Deletes the slices that name this process. Never rejects. */
  withdraw(signal: AbortSignal): Promise<void>
  /** Deletes the slices of the selected clusters, which no reconciliation would. Never rejects. */
  deleteAbandoned(isGone: (cluster: string) => boolean, signal: AbortSignal): Promise<void>
}

/** A claim may be lost with the store, but a slice on the host keeps sending connections to its port. */
export function protectPublishedPorts(
  { ports, slices }: Pick<Activator, 'ports' | 'slices'>,
  services: Pick<ControlPlaneServices, 'isPortPublished'>,
): void {
  ports.claims.isPublished = (port, trafficOf) =>
    slices.listClustersAt(port).some((cluster) => cluster !== trafficOf) ||
    (trafficOf !== undefined && services.isPortPublished(port))
}

export function createActivator(options: ActivatorOptions): RunningActivator {
  const { ports, metrics, clock, addresses, log } = options
  const [slices, view, listeners] = [
    new ActivatorSlices(options),
    new CachedHostView(options),
    new TcpListeners(options),
  ]
  protectPublishedPorts({ ports, slices }, options.services)
  const sweep = async (selects: (slice: EndpointSlice) => boolean, signal: AbortSignal): Promise<void> => {
    const error = await slices.sweep(selects, signal)
    if (error !== undefined) log.warn('cannot delete an EndpointSlice of the activator', { error: messageOf(error) })
  }
  return {
    slices,
    view,
    listeners,
    ports,
    metrics,
    clock,
    policyAddresses: options.pod === undefined ? addresses : [],
    withdraw: (signal) => sweep(({ endpoints }) => addresses.includes(endpoints?.[0]?.addresses[0] ?? ''), signal),
    deleteAbandoned: (isGone, signal) => sweep((slice) => isGone(getSliceCluster(slice)), signal),
    [Symbol.dispose]() {
      view[Symbol.dispose]()
      listeners[Symbol.dispose]()
    },
  }
}
