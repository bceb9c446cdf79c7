/**
 * Which state belongs to which virtual cluster, and which are to go: kept in a range of the manager's own store.
 *
 * A tombstone is the proof by which a state and what it has on the host are deleted: it is written before anything goes,
 * and taken away when nothing is left. What nobody knows is left alone.
 */
import type { Informer } from '../../client/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { Range, Store } from '../../store/contract.ts'
import { getUid, toStateId, type StateId } from '../api/ids.ts'
import { identify, type Identified } from './identify.ts'
import { STATE, type VirtualCluster, type VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { parseJson } from '../../machinery/codec/json.ts'

type EngineName = VirtualClusterSpec['engine']

/** What a virtual cluster is made of for good. */
export interface StateRecord {
  readonly id: StateId
  readonly engine: EngineName
  readonly placement: VirtualClusterSpec['placement']
}

export interface Tombstone {
  readonly id: StateId
  readonly engine: EngineName
  /** `namespace/name` of the virtual cluster that it was. */
  readonly of: string
}

/** The id of their range in the manager's store. */
export const STATES = 'manager'
const RECORDS = 'tenantry.internal/states/'
const TOMBSTONES = 'tenantry.internal/tombstones//'
const DELETED = 'tenantry.internal/deleted//'
/** Deleted states that are remembered: who makes a virtual cluster of a file from before gets a new one. */
const MAX_DELETED = 1000

export interface StatesOptions {
  readonly store: Store
  /** Returns the ids of the states that an engine stores. */
  listStoredIds(engine: EngineName): Promise<readonly StateId[]>
  /** Those of the host, filled. */
  readonly virtualClusters: Informer<VirtualCluster>
  /** States that have objects on the host, and the virtual clusters that these say they are of. */
  readonly onHost: ReadonlyMap<string, ReadonlySet<string>>
  /** Whether a state is here as a backup that it will be made of. */
  arrived(id: StateId): boolean
}

export class States {
  readonly #range: Range
  readonly #virtualClusters: Informer<VirtualCluster>
  readonly #arrived: (id: StateId) => boolean
  /** Engines by the states that they keep. */
  readonly #kept: Map<StateId, EngineName>
  /** By `namespace/name`: states of which the host had objects when this process started. */
  readonly #onHost = new Map<string, StateId[]>()
  readonly #records = new Map<string, StateRecord>()
  /** By id; also those that are only about to be recorded. */
  readonly #owners = new Map<StateId, string>()
  readonly #tombstones = new Map<StateId, Tombstone>()
  /** Oldest first. */
  readonly #deleted: Set<StateId>

  private constructor(
    range: Range,
    kept: Map<StateId, EngineName>,
    { virtualClusters, onHost, arrived }: StatesOptions,
  ) {
    this.#range = range
    this.#kept = kept
    this.#arrived = arrived
    this.#virtualClusters = virtualClusters
    virtualClusters.addIndex('uid', (object) => [object.metadata.uid!])
    for (const { key, bytes } of range.list(RECORDS).entries) {
      const record = parseJson(bytes.toString()) as StateRecord
      this.#records.set(key.slice(RECORDS.length), record)
      this.#owners.set(record.id, key.slice(RECORDS.length))
    }
    for (const { bytes } of range.list(TOMBSTONES).entries) {
      const tombstone = parseJson(bytes.toString()) as Tombstone
      this.#tombstones.set(tombstone.id, tombstone)
    }
    const deleted = [...range.list(DELETED).entries].sort((a, b) => a.revision - b.revision)
    this.#deleted = new Set(deleted.map(({ key }) => toStateId(key.slice(DELETED.length))))
    for (const [label, owners] of onHost) {
      const id = toStateId(label)
      // Of a deleted one there may be a namespace that the host cannot end yet.
      if (this.#tombstones.has(id) || this.#deleted.has(id)) continue
      for (const of of owners) this.#onHost.set(of, [...(this.#onHost.get(of) ?? []), id])
    }
  }

  static async open(options: StatesOptions): Promise<States> {
    const kept = new Map<StateId, EngineName>()
    for (const engine of ['packed', 'dedicated'] as const)
      for (const id of await options.listStoredIds(engine)) kept.set(id, engine)
    return new States(await options.store.open(STATES), kept, options)
  }

  /** Finds the state of a virtual cluster, and keeps others from getting it. */
  identify(object: VirtualCluster): Identified {
    const of = keyOf(object)
    const identified = identify({
      uid: getUid(object),
      named: object.metadata.annotations?.[STATE] as StateId | undefined,
      recorded: this.#records.get(of)?.id,
      onHost: this.#onHost.get(of) ?? [],
      ran: object.status?.endpoint !== undefined || object.status?.state !== undefined,
      kept: (id) => (this.#kept.has(id) || this.#arrived(id)) && !this.#tombstones.has(id),
      deleted: (id) => this.#deleted.has(id),
      ownerOf: (id) => {
        const owner = this.#owners.get(id) ?? this.#virtualClusters.byIndex('uid', id).map(keyOf)[0]
        return owner === of ? undefined : owner
      },
    })
    this.#owners.set(identified.id, of)
    return identified
  }

  /** What must be as it was for a state to be of use; undefined where nothing says how it was. */
  madeWith(object: VirtualCluster, id: StateId): Partial<StateRecord> {
    const record = this.#records.get(keyOf(object))
    if (record?.id === id) return record
    const engine = this.#kept.get(id)
    return engine === undefined ? {} : { engine }
  }

  /** A state that is being served now belongs to a virtual cluster for good. */
  async record(object: VirtualCluster, id: StateId): Promise<void> {
    const { engine, placement } = object.spec
    const record: StateRecord = { id, engine, placement }
    const of = keyOf(object)
    this.#kept.set(id, engine)
    const before = this.#records.get(of)
    if (before !== undefined && equalJson(before, record)) return
    await this.#range.write([put(RECORDS + of, record)])
    this.#records.set(of, record)
  }

  get tombstones(): readonly Tombstone[] {
    return [...this.#tombstones.values()]
  }

  /** The state of a virtual cluster is to go, with all that it has on the host. */
  async condemn(tombstone: Tombstone): Promise<void> {
    const { id, of } = tombstone
    if (this.#tombstones.has(id)) return
    const recorded = this.#records.get(of)?.id === id
    await this.#range.write([
      put(TOMBSTONES + id, tombstone),
      ...(recorded ? [{ type: 'delete', key: RECORDS + of, encode } as const] : []),
    ])
    this.#tombstones.set(id, tombstone)
    if (recorded) this.#records.delete(of)
  }

  /** Nothing of a condemned state is left. */
  async buried(id: StateId): Promise<void> {
    const tombstone = this.#tombstones.get(id)
    if (tombstone === undefined) return
    const forgotten = this.#deleted.size < MAX_DELETED ? undefined : this.#deleted.values().next().value
    if (forgotten !== undefined) this.#deleted.delete(forgotten)
    await this.#range.write([
      { type: 'delete', key: TOMBSTONES + id, encode },
      put(DELETED + id, {}),
      ...(forgotten === undefined ? [] : [{ type: 'delete', key: DELETED + forgotten, encode } as const]),
    ])
    this.#deleted.add(id)
    this.#tombstones.delete(id)
    this.#owners.delete(id)
    this.#kept.delete(id)
    const left = this.#onHost.get(tombstone.of)?.filter((other) => other !== id)
    if (left !== undefined) this.#onHost.set(tombstone.of, left)
  }
}

/** `namespace/name` */
export function keyOf({ metadata }: VirtualCluster): string {
  return `${metadata.namespace!}/${metadata.name!}`
}

const nothing = Buffer.alloc(0)
const encode = () => ({ bytes: nothing })

function put(key: string, value: object) {
  const bytes = ownBytes(JSON.stringify(value))
  return { type: 'put', key, encode: () => ({ bytes }) } as const
}
