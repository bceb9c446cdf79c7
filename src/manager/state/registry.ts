/**
 * Records which state belongs to which virtual cluster, and which states are being deleted, in the manager's own
 * keyspace.
 *
 * Only a tombstone authorizes deleting a state and its host objects. It is written before the first deletion and
 * removed after the last. Unknown states are never deleted.
 */
import type { Informer } from '../../client/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { hasHadData } from '../api/data-history.ts'
import { getUid, toStateId, type ObjectUid, type StateId } from '../api/ids.ts'
import { identify, type IdentifiedState } from './identify.ts'
import { followInBatches, type RegistryEntries } from './registry-entries.ts'
import {
  SAVED_STATE_ANNOTATION,
  STATE_ANNOTATION,
  type VirtualCluster,
  type VirtualClusterSpec,
} from '../api/virtual-cluster.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { createDataId } from './data-ids.ts'
import { explainTakenId, type Reservation } from './saved-ids.ts'

/** The properties of a virtual cluster that are fixed at its creation. */
export interface StateRecord {
  readonly id: StateId
  readonly placement: VirtualClusterSpec['placement']
  /** The host on which the state was last started: see host-id.ts. Earlier releases did not record it. */
  readonly host?: string
}

/** Earlier releases find a state by this field of its record or tombstone. Every keyspace is now where they keep packed ones. */
const LAYOUT = { engine: 'packed' } as const

interface DisplacedRecord extends StateRecord {
  readonly of: string
}

/** Stands for the `namespace/name` of a state without a record. */
export const NO_CLUSTER = '/'

export interface Tombstone {
  readonly id: StateId
  /** The `namespace/name` of the deleted VirtualCluster. */
  readonly of: string
}

/** The id of the registry's keyspace in the manager's store. */
export const REGISTRY_KEYSPACE = 'manager'
const RECORD_PREFIX = 'tenantry.internal/states/'
const TOMBSTONE_PREFIX = 'tenantry.internal/tombstones//'
/** By state id: `{"of": "namespace/name"}`. Earlier releases recorded no owner. */
const DELETED_PREFIX = 'tenantry.internal/deleted//'
/** By state id: the record of a state whose name another state has taken, with that name. */
const DISPLACED_PREFIX = 'tenantry.internal/displaced//'
/** By state id: the data id, if it has ever differed. */
const DATA_ID_PREFIX = 'tenantry.internal/data-ids//'
/** By state id: see saved-ids.ts. */
const RESERVED_PREFIX = 'tenantry.internal/reserved//'
const PREFIXES = [RECORD_PREFIX, TOMBSTONE_PREFIX, DELETED_PREFIX, DISPLACED_PREFIX, DATA_ID_PREFIX, RESERVED_PREFIX]
/** Ids of deleted states are remembered, so that a VirtualCluster applied from an old manifest gets a new state. */
const MAX_DELETED = 1000

export interface StateRegistryOptions {
  readonly entries: RegistryEntries
  /** Returns the ids of the states that are stored. */
  listStoredIds(): Promise<readonly StateId[]>
  /** An informer whose cache has synced. */
  readonly virtualClusters: Informer<VirtualCluster>
  /** The ids of states that have host objects, each with the `namespace/name` of the owners that those objects name. */
  readonly onHost: ReadonlyMap<string, ReadonlySet<string>>
  /** Whether a state has a host object now that is not being deleted. */
  hasHostObjects(id: StateId): boolean
  readonly hostId: string
  /** The namespaces that the informer covers. @default all */
  readonly namespaces?: readonly string[] | undefined
  /** Whether the host has the API server's Service, which only the deletion of a virtual cluster removes. */
  hasService(owner: { readonly namespace: string; readonly name: string }): boolean
  /** Whether a backup is waiting to be restored into the state. */
  arrived(id: StateId): boolean
}

export class StateRegistry {
  readonly #options: StateRegistryOptions
  readonly #stored = new Set<StateId>()
  /** By `namespace/name`: the states that had host objects when this process started. */
  readonly #onHost = new Map<string, StateId[]>()
  readonly #records = new Map<string, StateRecord>()
  /** The `namespace/name` that owns each state, including states that are not recorded yet. */
  readonly #owners = new Map<StateId, string>()
  readonly #displaced = new Map<StateId, DisplacedRecord>()
  readonly #dataIds = new Map<StateId, string>()
  readonly #reservations = new Map<StateId, Reservation>()
  readonly #reservedIds = new Map<ObjectUid, StateId>()
  readonly #tombstones = new Map<StateId, Tombstone>()
  /** Oldest first. */
  readonly #deleted = new Set<StateId>()
  /** The deleted states that had host objects when this process started, as after a restore of the host, with their owners. */
  readonly #leftovers = new Map<StateId, string | undefined>()

  private constructor(options: StateRegistryOptions) {
    this.#options = options
  }

  async #load(): Promise<void> {
    const { entries, onHost } = this.#options
    await followInBatches(entries, (key, value) => this.#apply(key, value), PREFIXES)
    for (const [label, owners] of onHost) {
      const id = toStateId(label)
      if (this.#deleted.has(id)) this.#leftovers.set(id, owners.values().next().value)
      // A deleted state may leave a host namespace that is still terminating.
      if (this.#tombstones.has(id) || this.#deleted.has(id)) continue
      for (const of of owners) this.#onHost.set(of, [...(this.#onHost.get(of) ?? []), id])
    }
  }

  static async open(options: StateRegistryOptions): Promise<StateRegistry> {
    const registry = new StateRegistry(options)
    await registry.#load()
    await registry.loadStoredIds()
    options.virtualClusters.addIndex('uid', (object) => [object.metadata.uid!])
    return registry
  }

  /** Adds the states that are stored now, which other replicas may have created. */
  async loadStoredIds(): Promise<void> {
    for (const id of await this.#options.listStoredIds()) this.#stored.add(id)
  }

  /** For a state whose data this process has just written. */
  markStored(id: StateId): void {
    this.#stored.add(id)
  }

  #apply(key: string, value: string | undefined): void {
    if (key.startsWith(RECORD_PREFIX)) {
      const of = key.slice(RECORD_PREFIX.length)
      if (value === undefined) return void this.#records.delete(of)
      const record = parseJson(value) as StateRecord
      this.#records.set(of, record)
      this.#owners.set(record.id, of)
    } else if (key.startsWith(DISPLACED_PREFIX)) {
      const id = toStateId(key.slice(DISPLACED_PREFIX.length))
      if (value === undefined) return void this.#displaced.delete(id)
      const record = parseJson(value) as DisplacedRecord
      this.#displaced.set(id, record)
      this.#owners.set(id, record.of)
    } else if (key.startsWith(DATA_ID_PREFIX)) {
      const id = toStateId(key.slice(DATA_ID_PREFIX.length))
      if (value === undefined) this.#dataIds.delete(id)
      else this.#dataIds.set(id, value)
    } else if (key.startsWith(TOMBSTONE_PREFIX)) {
      const id = toStateId(key.slice(TOMBSTONE_PREFIX.length))
      if (value === undefined) this.#tombstones.delete(id)
      else this.#tombstones.set(id, parseJson(value) as Tombstone)
    } else if (key.startsWith(DELETED_PREFIX)) {
      const id = toStateId(key.slice(DELETED_PREFIX.length))
      if (value === undefined) this.#deleted.delete(id)
      else this.#markDeleted(id)
    } else if (key.startsWith(RESERVED_PREFIX)) {
      const reservation = value === undefined ? undefined : (parseJson(value) as Reservation)
      this.#applyReservation(toStateId(key.slice(RESERVED_PREFIX.length)), reservation)
    }
  }

  #applyReservation(id: StateId, reservation: Reservation | undefined): void {
    const before = this.#reservations.get(id)
    if (before !== undefined) this.#reservedIds.delete(before.uid)
    if (reservation === undefined) {
      this.#reservations.delete(id)
      if (before !== undefined && this.#records.get(before.of)?.id !== id) this.#owners.delete(id)
      return
    }
    this.#reservations.set(id, reservation)
    this.#reservedIds.set(reservation.uid, id)
    this.#owners.set(id, reservation.of)
    this.#leftovers.delete(id)
  }

  #markDeleted(id: StateId): void {
    this.#deleted.add(id)
    this.#owners.delete(id)
    this.#stored.delete(id)
    for (const of of this.#options.onHost.get(id) ?? [])
      this.#onHost.set(of, this.#onHost.get(of)?.filter((other) => other !== id) ?? [])
  }

  /** Finds the state of a virtual cluster and reserves it, so that no other cluster gets it. */
  identify(object: VirtualCluster): IdentifiedState {
    const of = keyOf(object)
    const { annotations } = object.metadata
    const reserved = annotations?.[SAVED_STATE_ANNOTATION] === undefined ? undefined : this.getReservedId(object)
    const identified = identify({
      uid: getUid(object),
      named: (annotations?.[STATE_ANNOTATION] as StateId | undefined) ?? reserved,
      reserved,
      recorded: this.#records.get(of)?.id,
      onHost: this.#onHost.get(of) ?? [],
      ran: hasHadData(object),
      isRecordObsolete: this.#isRecordObsolete(object),
      kept: (id) => this.#hasData(id) && !this.#tombstones.has(id),
      deleted: (id) => this.#deleted.has(id),
      ownerOf: (id) => {
        const owner = this.#owners.get(id) ?? this.#options.virtualClusters.byIndex('uid', id).map(keyOf)[0]
        return owner === of ? undefined : owner
      },
    })
    this.#owners.set(identified.id, of)
    return identified
  }

  #hasData(id: StateId): boolean {
    return this.#stored.has(id) || this.#options.arrived(id)
  }

  /** Returns the saved id that a VirtualCluster has been granted. */
  getReservedId(object: VirtualCluster): StateId | undefined {
    return this.#reservedIds.get(getUid(object))
  }

  /** Whether the state has the id of a backup, which an earlier cluster had. */
  isRecreated(id: StateId): boolean {
    return this.#reservations.has(id)
  }

  /**
   * Durably grants a saved id to a new virtual cluster, or returns why it cannot. No other replica grants it meanwhile.
   * @param onHost the owners that the host objects with the id name
   * @throws Error while the deletion of the cluster's earlier state is unfinished
   */
  async reserve(object: VirtualCluster, id: StateId, onHost: readonly string[]): Promise<string | undefined> {
    const { entries, virtualClusters, listStoredIds } = this.#options
    const of = keyOf(object)
    if (this.#tombstones.get(id)?.of === of) throw new Error(`the deletion of the earlier state ${id} is not finished`)
    const isStored = (await listStoredIds()).includes(id)
    let cause: string | undefined
    await entries.update((read) => {
      const parse = (text = '{}'): Partial<Reservation> => parseJson(text) as Partial<Reservation>
      const earlier = parse(read(RESERVED_PREFIX + id))
      const deleted = read(DELETED_PREFIX + id) ?? earlier.deleted
      const namesakes = virtualClusters.byIndex('uid', id).map(keyOf)
      cause = explainTakenId(of, {
        hasData: isStored || this.#hasData(id) || read(TOMBSTONE_PREFIX + id) !== undefined,
        owners: [this.getOwner(id), earlier.of, parse(deleted).of, ...namesakes, ...onHost],
      })
      if (cause !== undefined) return []
      return [
        [DELETED_PREFIX + id, undefined],
        [RESERVED_PREFIX + id, JSON.stringify({ of, uid: getUid(object), deleted } satisfies Reservation)],
        [DATA_ID_PREFIX + id, createDataId(id)],
      ]
    })
    return cause
  }

  /** Frees the saved id of a cluster that is deleted before it has had data. */
  async cancelReservation(object: VirtualCluster): Promise<void> {
    const id = this.getReservedId(object)
    if (id === undefined || this.#hasData(id)) return
    await this.#options.entries.write([
      [RESERVED_PREFIX + id, undefined],
      [DATA_ID_PREFIX + id, undefined],
      [DELETED_PREFIX + id, this.#reservations.get(id)!.deleted],
    ])
  }

  /** A lost VirtualCluster leaves host objects, unless the host was lost too. A fork asks for other data on any host. */
  #isRecordObsolete(object: VirtualCluster): boolean {
    const { namespace = '', name = '' } = object.metadata
    const record = this.#records.get(keyOf(object))
    if (record === undefined || (record.host !== this.#options.hostId && object.spec.from === undefined)) return false
    const onHost = this.#onHost.get(keyOf(object)) ?? []
    return onHost.length > 0 ? !onHost.includes(record.id) : !this.#options.hasService({ namespace, name })
  }

  /** See data-ids.ts. */
  getDataId(id: StateId): string {
    return this.#dataIds.get(id) ?? id
  }

  /** Must be called before a state continues without data that it had. */
  async replaceDataId(id: StateId, dataId = createDataId(id)): Promise<void> {
    if (dataId !== this.getDataId(id)) await this.#options.entries.write([[DATA_ID_PREFIX + id, dataId]])
  }

  /** Returns the `namespace/name` that a state belongs or belonged to. */
  getOwner(id: StateId): string | undefined {
    return this.#tombstones.get(id)?.of ?? this.#owners.get(id) ?? this.#leftovers.get(id)
  }

  isDeleted(id: StateId): boolean {
    return this.#deleted.has(id)
  }

  /**
   * Lists the states that no VirtualCluster has or is about to adopt, including those whose deletion is unfinished,
   * and deleted ones whose host objects have returned.
   * @param uncached VirtualClusters that the informer may lack
   */
  listOrphans(uncached: readonly VirtualCluster[] = []): StateId[] {
    const { virtualClusters, namespaces } = this.#options
    const returned = this.#leftovers.keys().filter((id) => this.#options.hasHostObjects(id))
    const ids = new Set([...this.#stored, ...returned, ...this.#records.values().map(({ id }) => id)])
    for (const object of [...virtualClusters.list(), ...uncached]) {
      const of = keyOf(object)
      const named = object.metadata.annotations?.[STATE_ANNOTATION] as StateId | undefined
      const isNamed = named !== undefined && !this.#deleted.has(named) && (this.getOwner(named) ?? of) === of
      const used = isNamed ? [named] : [this.#records.get(of)?.id, ...(this.#onHost.get(of) ?? [])]
      for (const id of [toStateId(getUid(object)), ...used]) if (id !== undefined) ids.delete(id)
    }
    const isVisible = (of: string | undefined): boolean =>
      of === undefined || namespaces === undefined || namespaces.some((one) => of.startsWith(`${one}/`))
    return [...ids].filter((id) => isVisible(this.#owners.get(id) ?? this.#leftovers.get(id)))
  }

  /** Marks a state for deletion if it is an orphan. No cluster can adopt it between the check and the write. */
  async addOrphanTombstone(tombstone: Tombstone, uncached: readonly VirtualCluster[]): Promise<boolean> {
    if (!this.listOrphans(uncached).includes(tombstone.id)) return false
    const written = this.addTombstone(tombstone)
    this.#tombstones.set(tombstone.id, tombstone)
    await written.catch((error: unknown) => {
      this.#tombstones.delete(tombstone.id)
      throw error
    })
    return true
  }

  /** Returns the immutable settings that the state was created with, as far as they are known. */
  getCreationSettings(object: VirtualCluster, id: StateId): Partial<StateRecord> {
    const record = this.#records.get(keyOf(object))
    const displaced = this.#displaced.get(id)
    return record?.id === id ? record : displaced?.of === keyOf(object) ? displaced : {}
  }

  /** Durably binds a state that is being served to its virtual cluster. */
  async record(object: VirtualCluster, id: StateId): Promise<void> {
    const record = { id, ...LAYOUT, placement: object.spec.placement, host: this.#options.hostId }
    const of = keyOf(object)
    this.#stored.add(id)
    const before = this.#records.get(of)
    if (before !== undefined && equalJson(before, record)) return
    // Without an owner, a VirtualCluster of any namespace could adopt the earlier state.
    const displaces = before !== undefined && before.id !== id
    await this.#options.entries.write([
      [RECORD_PREFIX + of, JSON.stringify(record)],
      ...(displaces ? [[DISPLACED_PREFIX + before.id, JSON.stringify({ ...before, of })] as const] : []),
    ])
  }

  hasTombstone(id: StateId): boolean {
    return this.#tombstones.has(id)
  }

  get tombstones(): readonly Tombstone[] {
    return [...this.#tombstones.values()]
  }

  /** Marks a state and its host objects for deletion. */
  async addTombstone(tombstone: Tombstone): Promise<void> {
    const { id, of } = tombstone
    if (this.#tombstones.has(id)) return
    const recorded = this.#records.get(of)?.id === id
    await this.#options.entries.write([
      [TOMBSTONE_PREFIX + id, JSON.stringify({ ...tombstone, ...LAYOUT })],
      ...(recorded ? [[RECORD_PREFIX + of, undefined] as const] : []),
    ])
  }

  /** Records that a state has been deleted completely. */
  async removeTombstone(id: StateId): Promise<void> {
    const of = this.#tombstones.get(id)?.of
    if (of === undefined) return
    const forgotten = this.#deleted.size < MAX_DELETED ? undefined : this.#deleted.values().next().value
    if (forgotten !== undefined) this.#deleted.delete(forgotten)
    await this.#options.entries.write([
      [TOMBSTONE_PREFIX + id, undefined],
      [DISPLACED_PREFIX + id, undefined],
      [DATA_ID_PREFIX + id, undefined],
      [RESERVED_PREFIX + id, undefined],
      [DELETED_PREFIX + id, JSON.stringify(of === NO_CLUSTER ? {} : { of })],
      ...(forgotten === undefined ? [] : [[DELETED_PREFIX + forgotten, undefined] as const]),
    ])
  }
}

/** `namespace/name` */
export function keyOf({ metadata }: VirtualCluster): string {
  return `${metadata.namespace!}/${metadata.name!}`
}
