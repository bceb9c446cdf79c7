/** The outgoing connections of a cluster's API server: to webhooks, aggregated servers, OIDC issuers and pods. */
import { createConnectors } from '../../apiserver/connect/connectors.ts'
import { NodeTunnels } from '../../apiserver/connect/node-tunnels.ts'
import { rangeObjects } from '../../apiserver/connect/objects.ts'
import { objectOf } from '../../apiserver/contract.ts'
import type { Dialer, ServiceResolver } from '../../apiserver/dial/contract.ts'
import { createEgressPolicy, type EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import { endpointResolver } from '../../apiserver/dial/services.ts'
import { isMirroredNode } from '../../apiserver/mixed-nodes.ts'
import type { Range } from '../../store/contract.ts'
import { createClientCertificates } from '../pki/identity.ts'
import type { ClusterOptions } from '../contract.ts'

/** The API server's outgoing connections. */
export interface Egress {
  readonly objects: ReturnType<typeof rangeObjects>
  readonly tunnels: NodeTunnels | undefined
  readonly services: ServiceResolver
  /** Dials webhooks, aggregated servers and kubelets. */
  readonly dialer: Dialer
  /** Dials OIDC issuers. */
  readonly issuerDialer: Dialer
  readonly vacant: (address: string) => boolean | Promise<boolean>
}

export function createEgress(options: ClusterOptions, range: Range): Egress {
  const { runtime, mixed = false } = options
  const nodes = () => range.list('core/nodes/').entries.map(objectOf)
  const vacant = (address: string) => options.vacant?.(address, nodes) ?? false
  const objects = rangeObjects(range)
  // The host's nodes do not open tunnels to virtual clusters.
  const tunnels = options.hostPods === undefined || mixed ? new NodeTunnels(objects) : undefined
  const services =
    options.services ??
    endpointResolver(
      objects,
      runtime.random,
      tunnels && ((namespace, endpoint) => tunnels.toEndpoint(namespace, endpoint)),
    )
  const dials = (cluster: string, allowed: EgressOptions | undefined): Dialer =>
    runtime.dials.createDialer({
      cluster,
      services,
      vacant,
      ...(allowed === undefined ? {} : { policy: createEgressPolicy(allowed) }),
    })
  return {
    objects,
    tunnels,
    services,
    dialer: dials(options.id, options.egress),
    // Issuers come from the cluster's configuration, whose author is allowed to name external hosts.
    issuerDialer: dials(`${options.id} issuers`, options.egress && { ...options.egress, outside: true }),
    vacant,
  }
}

/** Creates the handlers of `log`, `exec`, `attach`, `portforward` and `proxy`. */
export function createPodConnectors(
  options: ClusterOptions,
  { objects, dialer, tunnels }: Egress,
  kubeletClient: ReturnType<typeof createClientCertificates>['kubelets'],
): ReturnType<typeof createConnectors> {
  const { runtime, mixed = false } = options
  return createConnectors({
    objects,
    dialer,
    kubeletClient,
    logs: mixed
      ? (pod, query, node, signal) =>
          node === undefined || isMirroredNode(node) ? options.logs(pod, query, node, signal) : undefined
      : options.logs,
    ...(tunnels !== undefined && { tunnels }),
    ...(options.absent !== undefined && { absent: options.absent }),
    ...(options.hostPods !== undefined && { hostPods: options.hostPods, mixed }),
    random: runtime.random,
  })
}
