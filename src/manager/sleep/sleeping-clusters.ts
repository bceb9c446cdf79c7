/** The endpoints of this manager's sleeping clusters. */
import { IssuerDocuments } from '../../apiserver/authn/public-issuer.ts'
import type { Clock } from '../../client/clock.ts'
import { toDialAddress } from '../../cluster/listener.ts'
import { loadIssuerKey, withNames, type ClusterIdentity } from '../../cluster/pki/identity.ts'
import { formatAdminKubeconfig } from '../../cluster/pki/kubeconfig.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { StateId } from '../api/ids.ts'
import type { ControlPlane } from '../engines/engine.ts'
import type { StoredStates } from '../engines/stored-states.ts'
import type { ApiPorts } from '../ports/api-ports.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import { Standby, type StandbyOptions } from '../ports/standby.ts'

export interface SleepingClustersOptions extends Pick<StandbyOptions, 'fairShare'> {
  readonly engine: Pick<StoredStates, 'readIdentity'>
  readonly ports: ApiPorts
  /** Where control planes listen. */
  readonly address: string
  readonly clock: Clock
  readonly log: Log
  /** Reconciles the cluster. */
  enqueue(owner: Owner): void
}

export interface EndpointSettings extends Owner {
  readonly id: StateId
  /** For the serving certificate, in addition to those that it has. */
  readonly names: readonly string[]
  /** See `Trust.issuers`. */
  readonly issuers: readonly string[]
  /** The URL of the cluster's own token issuer. */
  readonly serviceAccountIssuer: string | undefined
}

export interface SleepingEndpoint extends Pick<ControlPlane, 'endpoint' | 'kubeconfig'> {
  readonly identity: ClusterIdentity
  readonly connections: Standby['connections']
}

export class SleepingClusters {
  readonly #options: SleepingClustersOptions
  readonly #open = new Map<StateId, { readonly standby: Standby; readonly served: SleepingEndpoint }>()
  /** Standbys that are relaying their last requests. */
  readonly #leaving = new Map<StateId, Standby>()
  /** The clusters that must wake, until they are reported as running. */
  readonly waking = new Set<StateId>()
  /** When each cluster whose pods are terminating began to go to sleep, on the steady clock. */
  readonly stoppingSince = new Map<StateId, number>()

  constructor(options: SleepingClustersOptions) {
    this.#options = options
  }

  find(id: StateId): SleepingEndpoint | undefined {
    return this.#open.get(id)?.served
  }

  /** Whether requests that have woken the cluster are still being answered. */
  isRelaying(id: StateId): boolean {
    return this.#leaving.has(id)
  }

  /** Serves the endpoint of a stopped cluster, or updates its settings. Returns undefined if the state has no keys. */
  async ensure(settings: EndpointSettings): Promise<SleepingEndpoint | undefined> {
    const { id, namespace, name, names, issuers, serviceAccountIssuer: url } = settings
    const { engine, ports, address, clock, log } = this.#options
    const host = toDialAddress(address)
    const naming = { name, addresses: [host, ...names], now: clock.now() }
    const known = this.#open.get(id)
    const stored = known?.standby.trust.identity ?? (await engine.readIdentity(id, naming))
    if (stored === undefined) return undefined
    const identity = withNames(stored, { ...naming, addresses: [...new Set([...stored.server.addresses, ...naming.addresses])] }) // prettier-ignore
    const { port } = await ports.open(`${namespace}/${name}`, async () => identity.port)
    const onWake = (): void => {
      if (!this.waking.has(id)) this.#options.enqueue({ namespace, name })
      this.waking.add(id)
    }
    const onError = (error: unknown): void => log.error('a connection failed', { uid: id, error: String(error) })
    const trust = { identity, issuers }
    const standby = known?.standby ?? new Standby({ ...this.#options, id: getKeyspaceId(id), onWake, onError }, trust)
    standby.trust = trust
    const { issuerKey } = identity
    standby.documents = url && issuerKey ? new IssuerDocuments({ url, key: loadIssuerKey(issuerKey) }) : undefined
    const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`
    const served = {
      identity,
      endpoint: { host, port },
      connections: standby.connections,
      get kubeconfig() {
        return formatAdminKubeconfig({ name, server, ca: identity.ca.certificate, ...identity.admin })
      },
    }
    this.#open.set(id, { standby, served })
    ports.router.wake()
    return served
  }

  /** Passes the waiting requests and connections to a control plane that has started. */
  handOver(id: StateId, plane: ControlPlane): void {
    const standby = this.#open.get(id)?.standby
    if (standby === undefined) return
    this.#open.delete(id)
    this.#leaving.set(id, standby)
    void standby.handOver(plane.endpoint).then(() => this.#leaving.delete(id))
  }

  /** Closes the endpoint and the port of a cluster that this manager no longer serves. */
  release(id: StateId): void {
    void this.#open.get(id)?.standby.close()
    void this.#leaving.get(id)?.close()
    for (const notes of [this.#open, this.waking, this.stoppingSince]) notes.delete(id)
  }

  close(): void {
    for (const id of [...this.#open.keys(), ...this.#leaving.keys()]) this.release(id)
  }
}
