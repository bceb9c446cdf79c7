/** Runs the background checks of an exposed virtual cluster, and derives the condition `Exposed` from their results. */
import { isIP } from 'node:net'
import { createLookup, type Lookup } from '../../apiserver/dial/lookup.ts'
import { createEgressPolicy, type EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { parseEndpoint } from './address.ts'
import { EndpointProbe, type ProbeFailure } from './endpoint-probe.ts'
import { EndpointPublisher } from './endpoint-publisher.ts'
import type { Exposure } from './exposure.ts'

export interface ExposureMonitorOptions {
  readonly clock: Clock
  /** Addresses that probes may connect to. @default see EgressOptions */
  readonly egress?: EgressOptions | undefined
  event(object: VirtualCluster, type: 'Warning', reason: string, message: string): void
}

/** The part of a control plane that the checks use. */
interface Plane {
  readonly kubeconfig: string
  readonly client: Client
}

interface Checks {
  /** The endpoint and `spec.expose` that the checks were started for. */
  readonly key: string
  readonly probe: EndpointProbe | undefined
  readonly publisher: EndpointPublisher | undefined
}

let defaultLookup: Lookup | undefined

export class ExposureMonitor implements Disposable {
  readonly #options: ExposureMonitorOptions
  readonly #onChange: () => void
  #checks: Checks | undefined
  #isDisposed = false

  /** @param onChange called when a check has a new result */
  constructor(options: ExposureMonitorOptions, onChange: () => void) {
    this.#options = options
    this.#onChange = onChange
  }

  /** Returns the addresses that were published for a cluster's endpoint name, which its certificate must cover. */
  listAddresses(): readonly string[] {
    return this.#checks?.publisher?.addresses ?? []
  }

  /** Starts or stops the checks of a running cluster. Returns its condition `Exposed`, if it has one. */
  observe(object: VirtualCluster, exposure: Exposure | undefined, plane: Plane): readonly ConditionUpdate[] {
    if (exposure?.endpoint === undefined || this.#isDisposed) {
      this.#stop()
      return exposure === undefined ? [] : [['Exposed', 'False', exposure.reason, exposure.message]]
    }
    const { endpoint } = exposure
    const key = JSON.stringify([endpoint, object.spec.expose])
    let checks = this.#checks
    if (checks?.key !== key) {
      this.#stop()
      checks = { key, ...this.#start(object, endpoint, plane) }
      this.#checks = checks
    }
    const limitation = describeSniLimitation(object.spec)
    const [status, reason, message] = deriveCondition(object, exposure, endpoint, checks.probe?.result ?? 'verified')
    return [['Exposed', status, reason, limitation === undefined ? message : `${message}; ${limitation}`]]
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#stop()
  }

  #stop(): void {
    this.#checks?.probe?.stop()
    this.#checks?.publisher?.stop()
    this.#checks = undefined
  }

  #start(object: VirtualCluster, endpoint: string, plane: Plane): Omit<Checks, 'key'> {
    const { clock } = this.#options
    const lookup = (defaultLookup ??= createLookup())
    const warn = (reason: string, message: string) => this.#options.event(object, 'Warning', reason, message)
    const common = { ...parseEndpoint(endpoint), clock, onChange: this.#onChange }
    const limitation = describeSniLimitation(object.spec)
    if (limitation !== undefined) warn('InClusterClientsUnsupported', limitation)
    // kube-proxy serves a node port; no other controller is involved.
    const { nodePort, proxy } = object.spec.expose ?? {}
    const needsProbe = nodePort === undefined || proxy !== undefined
    const probe = needsProbe
      ? new EndpointProbe({
          ...common,
          ca: proxy === undefined ? parseKubeconfig(plane.kubeconfig).ca! : proxy.caBundle,
          policy: createEgressPolicy(this.#options.egress ?? {}),
          lookup,
          onFailure: (failure) => warn(failure.reason, describeFailure(object.spec, endpoint, failure)),
        })
      : undefined
    const publisher =
      hasOwnNodes(object.spec) && isIP(common.host) === 0
        ? new EndpointPublisher({
            ...common,
            tenant: plane.client,
            lookup: (name) => lookup(name, true),
            onFailure: (message) => warn('EndpointNotResolved', message),
          })
        : undefined
    return { probe, publisher }
  }
}

const hasOwnNodes = ({ nodes }: VirtualClusterSpec): boolean => nodes === 'own' || nodes === 'mixed'

/** `Unverified` has the status True, because clients outside the host may reach an endpoint that the manager cannot. */
function deriveCondition(
  { spec, status }: VirtualCluster,
  { message }: Exposure,
  endpoint: string,
  result: EndpointProbe['result'],
): readonly [status: 'True' | 'False', reason: 'Reachable' | ProbeFailure['reason'], message: string] {
  if (typeof result !== 'string')
    return [result.reason === 'Unverified' ? 'True' : 'False', result.reason, describeFailure(spec, endpoint, result)]
  // After a restart the condition keeps its value until the first handshake ends.
  const previous = status?.endpoint === endpoint ? status.conditions?.find(({ type }) => type === 'Exposed') : undefined
  if (result === 'verified' || previous?.reason === 'Reachable') return ['True', 'Reachable', message]
  return [
    previous?.reason === 'WrongCertificate' ? 'False' : 'True',
    'Unverified',
    `the manager is checking ${endpoint}`,
  ]
}

function describeFailure({ expose }: VirtualClusterSpec, endpoint: string, { reason, cause }: ProbeFailure): string {
  if (reason === 'Unverified')
    return (
      `spec.expose: the manager cannot complete a TLS handshake with ${endpoint}: ${cause}. ` +
      'Check the DNS record and that a controller serves the endpoint; no action is needed if only the manager is kept out'
    )
  if (expose?.proxy !== undefined)
    return (
      `spec.expose.proxy: ${endpoint} presents a certificate that clients do not trust: ${cause}. ` +
      'Give the proxy a certificate for this name, and set spec.expose.proxy.caBundle if its CA is private; remove spec.expose.proxy if TLS is passed through'
    )
  const fix =
    expose?.ingress !== undefined
      ? 'Enable TLS passthrough in the ingress controller (ingress-nginx: --enable-ssl-passthrough)'
      : expose?.gateway !== undefined
        ? 'Use a Gateway listener with the TLS mode Passthrough'
        : 'The load balancer must forward TCP without terminating TLS'
  return `spec.expose: ${endpoint} presents a certificate that is not the virtual cluster's: ${cause}. ${fix}, or set spec.expose.proxy`
}

/** TLS passthrough selects the backend by server name, and clients that dial an IP address send none. */
function describeSniLimitation(spec: VirtualClusterSpec): string | undefined {
  const field = (['ingress', 'gateway'] as const).find((each) => spec.expose?.[each] !== undefined)
  if (field === undefined || !hasOwnNodes(spec)) return undefined
  const { host, port = 443 } = spec.expose![field]!
  return (
    `pods on the cluster's own nodes cannot reach the API server through the Service default/kubernetes, because spec.expose.${field} routes by server name. ` +
    `"tenantry node-token" installs a policy that sets KUBERNETES_SERVICE_HOST=${host} and KUBERNETES_SERVICE_PORT=${port} in new pods; for programs that ignore these, use spec.expose.loadBalancer or nodePort`
  )
}
