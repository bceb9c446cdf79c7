/**
 * Watches the host state that translations depend on (addresses, classes, CRDs, hostnames), and queues the affected
 * objects when it changes.
 */
import type { Client } from '../../client/contract.ts'
import type { StringMap } from '../../machinery/object.ts'
import { Classes } from '../from-host/classes.ts'
import type { Tenant } from '../types.ts'
import type { Host } from '../host/host.ts'
import { identityOf } from '../identity.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { hasSharedParent } from '../resources/gateway/routes.ts'
import type { Queues } from '../engine/queues.ts'
import { defaultRules, offersGateways, type HostRules } from '../policy/host-rules.ts'
import type { Session } from '../tenant/session.ts'
import type { HostSide } from '../tenant/view.ts'
import { Addresses } from '../policy/endpoint-addresses.ts'
import { Definitions } from '../from-host/crds.ts'
import { HostAddressBook } from '../host/addresses.ts'
import { Hostnames } from '../policy/ingress-hosts.ts'
import { Shown } from '../from-host/objects.ts'
import { Servers } from '../host/control-plane-services.ts'

export interface NetworkOptions {
  readonly client: Client
  readonly host: Host
  readonly rules: HostRules
  readonly queues: Queues
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  /** The host's Service CIDRs. */
  ranges(): readonly string[]
  /** Called when the host's classes change. */
  onClasses?(): void
  /** Logs a warning for the host administrator. */
  warn?(message: string): void
  /** Monotonic milliseconds. */
  steady(): number
}

type Side = Pick<
  HostSide,
  | 'podOf'
  | 'servers'
  | 'storage'
  | 'hostAddresses'
  | 'hostName'
  | 'addressRefusal'
  | 'isDue'
  | 'offered'
  | 'priorities'
  | 'runtimes'
  | 'hostnameRefusal'
>

export class Network {
  readonly #options: NetworkOptions
  readonly #addresses: Addresses
  readonly #book: HostAddressBook
  readonly #servers: Servers
  readonly #classes: Classes
  readonly #definitions: Definitions
  /** Undefined unless the host rules have `fromHost` entries. */
  readonly #shown: Shown | undefined
  /** Undefined unless the host rules set `exclusiveHosts`. */
  readonly #hostnames: Hostnames | undefined
  readonly #stops: (() => void)[] = []

  constructor(options: NetworkOptions) {
    const { client, host, rules, ranges, steady } = options
    this.#options = options
    // A client that is limited to some namespaces cannot tell who owns an address, so the host rules must list the
    // external ranges explicitly.
    const unseen = client.namespaces !== undefined && rules.endpoints === defaultRules.endpoints
    this.#addresses = new Addresses({
      client,
      nodes: host.nodes,
      pods: host.informers.Pod,
      ranges,
      outside: unseen ? [] : rules.endpoints,
      steady,
    })
    this.#book = new HostAddressBook({
      client,
      nodes: host.nodes,
      pods: host.informers.Pod,
      ranges,
      onChange: () => this.#rewall(),
      warn: (message) => options.warn?.(message),
    })
    this.#servers = new Servers(client)
    this.#classes = new Classes(client, rules)
    const snapshots = (): boolean => this.#classes.offered('VolumeSnapshotClass', rules).length > 0
    this.#definitions = new Definitions(client, rules, steady, snapshots)
    this.#shown = rules.fromHost.length > 0 ? new Shown(client, rules.fromHost) : undefined
    this.#hostnames = rules.exclusiveHosts
      ? new Hostnames({
          host: client,
          routes: offersGateways(rules),
          isShared: (object) => object.kind === 'Ingress' || hasSharedParent(object, rules),
          current: (tenant, { kind, metadata }) =>
            options.sessions.get(tenant)?.get(kind as SyncedKind, metadata.namespace!, metadata.name!),
        })
      : undefined
  }

  async ready(): Promise<void> {
    await Promise.all([this.#classes.ready(), this.#hostnames?.ready(), this.#shown?.ready(), this.#book.look()])
  }

  start(): void {
    const { queues, sessions } = this.#options
    this.#book.start()
    this.#stops.push(
      () => this.#book.stop(),
      this.#servers.onChange((owner) => {
        const session = [...sessions.values()].find(({ tenant }) => `${tenant.namespace}/${tenant.name}` === owner)
        for (const { metadata } of session?.informers.NetworkPolicy.list() ?? [])
          queues.object('down', session!, 'NetworkPolicy', metadata.namespace!, metadata.name!)
        session?.rewall()
      }),
      this.#classes.onChange(() => {
        this.#options.onClasses?.()
        for (const session of sessions.values()) {
          queues.classes(session)
          session.reclassify()
        }
      }),
    )
    const shown = this.#shown?.onChange(() => {
      for (const session of sessions.values()) queues.classes(session)
    })
    if (shown !== undefined) this.#stops.push(shown)
    const names = this.#hostnames?.onChange((keys) => {
      for (const session of sessions.values())
        for (const key of keys)
          session.caches.named(key, (kind, { metadata }) =>
            queues.object('down', session, kind, metadata.namespace!, metadata.name!),
          )
    })
    if (names !== undefined) this.#stops.push(names)
  }

  stop(): void {
    for (const stop of this.#stops.splice(0)) stop()
  }

  /** Updates the isolation policies of all tenants after host addresses have changed. */
  #rewall(): void {
    for (const session of this.#options.sessions.values()) session.rewall()
  }

  /** Rereads the host state that no watch reports. */
  async look(): Promise<void> {
    await this.#book.look()
    await this.#classes.look()
    await this.#hostnames?.look()
    await this.#shown?.look()
  }

  get overheads(): Readonly<Record<string, StringMap>> {
    return this.#classes.overheads
  }

  /** Returns the host lookups for a tenant's session. */
  sideOf(tenant: Tenant): Side {
    const { host } = this.#options
    if (tenant.walls?.networkPolicy !== undefined) this.#book.warnOfPlugin()
    return {
      servers: () => this.#servers.of(tenant),
      hostAddresses: () => this.#book.now,
      storage: () => host.storage.forTenant(tenant),
      hostName: (kind, namespace, name) => host.find(kind, tenant, namespace, name)?.metadata.name,
      podOf(namespace, name) {
        const pod = host.informers.Pod.get(tenant.placement.namespace(namespace), name)
        const identity = pod && identityOf(pod)
        return identity?.tenant === tenant.uid && identity.namespace === namespace ? identity : undefined
      },
      addressRefusal: (address) => this.#addresses.refusal(tenant.uid, address),
      isDue: (addresses) => this.#addresses.isDue(tenant.uid, addresses),
      offered: (kind, rules) => this.#classes.offered(kind, rules),
      priorities: (rules) => this.#classes.priorities(rules),
      runtimes: (rules) => this.#classes.runtimes(rules),
      hostnameRefusal: (ingress, hostObject) => this.#hostnames?.refusal(tenant.uid, ingress, hostObject),
    }
  }

  /** Resolves who owns the addresses to which a tenant object routes traffic. */
  find({ uid }: Tenant, addresses: readonly string[]): Promise<void> {
    return this.#addresses.look(uid, addresses)
  }

  /** Mirrors the host's CRDs, offered classes and `fromHost` objects into a virtual cluster. */
  async syncClasses({ tenant, caches, rules, namespaces }: Session): Promise<void> {
    if (this.#definitions.given) {
      await this.#definitions.sync(tenant)
      await caches.look()
    }
    await this.#classes.sync(tenant.client, caches.classes, rules)
    await this.#shown?.sync(tenant, (name) => name === '' || namespaces.get('', name) !== undefined)
  }

  /** Drops the state of a removed tenant. */
  forget(uid: string): void {
    this.#addresses.forget(uid)
  }
}
