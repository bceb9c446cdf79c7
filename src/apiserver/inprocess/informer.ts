/**
 * The in-process informer. Its cache is the keyspace itself, so no object is held twice and it is ready immediately.
 * Reads return the committed state, which may be newer than the event that a handler is processing.
 */
import type { ServedResource, Target } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { CachedState, HandlerOptions, Informer, InformerEvent, InformerOptions } from '../../client/contract.ts'
import { listMembers, hasMember, withMember, withoutMember, type SmallSet } from '../../machinery/small-set.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { chargeWork, type Cost, getCurrentBudget, runOutsideBudget } from '../../machinery/work-budget.ts'
import type { Entry, Range, StoreEvent } from '../../store/contract.ts'
import { getCachedView } from '../registry/versions/convert.ts'
import { listPrefix } from '../registry/key.ts'
import type { Selection } from '../registry/read/select.ts'
import { compileSelection } from '../registry/read/select.ts'
import { weighDecoded } from '../../store/decoded.ts'
import { compareKeys } from '../../store/key.ts'
import { startReplay, type ReplayStep } from '../../client/informer/replays.ts'

const READS: Cost = {
  cause: 'reading the objects that it may refer to',
  fix: 'make those objects smaller, or spread them over more workloads and namespaces',
}

/** The work of finding an object. */
const READ_STEPS = 10
/** The caller of a list works on each object, which takes longer for a large one. */
const LISTED_BYTES_PER_STEP = 32
const SEARCHED_BYTES_PER_STEP = 128
/** One step of a replay ends at either limit, after about 10 ms. */
const REPLAY_STEP_BYTES = 1 << 20
const REPLAY_STEP_OBJECTS = 500

type Handler = (event: InformerEvent) => void
type Subscriber = (event: InformerEvent, key: string) => void

interface Index {
  readonly of: (object: KubeObject) => readonly string[]
  readonly keys: Map<string, Set<string>>
  /** Indexes the existing objects. */
  readonly fill: ReplayStep
}

export class RangeInformer implements Informer {
  readonly synced = true
  readonly #range: Range
  readonly #hub: { add(listener: (event: StoreEvent) => void): () => void }
  readonly #resource: ServedResource
  readonly #prefix: string
  readonly #selection: Selection
  #handlers: SmallSet<Subscriber>
  #indexes: Map<string, Index> | undefined
  #stop: (() => void) | undefined

  constructor(
    range: Range,
    hub: { add(listener: (event: StoreEvent) => void): () => void },
    target: Target,
    options: InformerOptions,
  ) {
    this.#range = range
    this.#hub = hub
    this.#resource = target.resource
    this.#prefix = listPrefix(target.resource, target.namespace)
    this.#selection = compileSelection(target.resource, options)
  }

  async ready(): Promise<void> {}

  get(namespace: string, name: string): KubeObject | undefined {
    if (namespace.includes('/') || name.includes('/')) return undefined
    const key = `${this.#resource.prefix}${this.#resource.info.namespaced ? namespace : ''}/${name}`
    return key.startsWith(this.#prefix) ? this.#read(this.#range.get(key), false) : undefined
  }

  list(namespace = '', word?: string): KubeObject[] {
    const out: KubeObject[] = []
    for (const entry of this.#listEntries(namespace)) {
      if (word !== undefined && entry.object === undefined) {
        chargeWork(READ_STEPS + entry.bytes.length / SEARCHED_BYTES_PER_STEP, READS)
        if (!entry.bytes.includes(word)) continue
      }
      const object = this.#read(entry, true)
      if (object !== undefined) out.push(object)
    }
    return out
  }

  keys(namespace = ''): string[] {
    const entries = this.#listEntries(namespace)
    chargeWork(READ_STEPS * entries.length, READS)
    const selected = this.#selection.empty ? entries : entries.filter((entry) => this.#read(entry, true) !== undefined)
    return selected.map(({ key }) => key.slice(this.#resource.prefix.length))
  }

  #listEntries(namespace: string): readonly Entry[] {
    const prefix = listPrefix(this.#resource, namespace)
    // Use the narrower of the two namespaces. Disjoint namespaces match nothing.
    const from = prefix.startsWith(this.#prefix) ? prefix : this.#prefix.startsWith(prefix) ? this.#prefix : undefined
    return from === undefined ? [] : this.#range.list(from).entries
  }

  byIndex(name: string, value: string): KubeObject[] {
    const out: KubeObject[] = []
    chargeWork(READ_STEPS, READS)
    for (const key of this.#index(name).keys.get(value) ?? []) {
      const object = this.#read(this.#range.get(key), true)
      if (object !== undefined) out.push(object)
    }
    return out
  }

  states(index?: string, value = ''): CachedState[] {
    const entries =
      index === undefined
        ? this.#range.list(this.#prefix).entries
        : [...(this.#index(index).keys.get(value) ?? [])].map((key) => this.#range.get(key))
    const out: CachedState[] = []
    for (const entry of entries)
      if (entry !== undefined) out.push({ revision: entry.revision, read: () => this.#object(entry) })
    return out
  }

  addIndex(name: string, of: (object: KubeObject) => readonly string[]): void {
    const existing = this.#indexes?.get(name)
    if (existing !== undefined) return startReplay(existing.fill)
    const { step: fill } = this.#scan(false, (entry) => {
      const object = this.#object(entry)
      if (object !== undefined) insert(index, entry.key, object)
    })
    const index: Index = { of, keys: new Map<string, Set<string>>(), fill }
    this.#indexes ??= new Map()
    this.#indexes.set(name, index)
    this.#listen()
    startReplay(fill)
  }

  onEvent(handler: Handler, { existingWith }: HandlerOptions = {}): () => void {
    const replay =
      existingWith?.length === 0
        ? undefined
        : this.#scan(existingWith !== undefined, (entry) => {
            if (existingWith?.some((word) => entry.bytes.includes(word)) === false) return
            const object = hasMember(this.#handlers, own) ? this.#object(entry) : undefined
            if (object !== undefined) handler({ type: 'add', object })
          })
    // The replay reports an object that it has not reached yet in its later state.
    const own: Subscriber = (event, key) => {
      if (replay?.hasPassed(key) !== false) handler(event)
    }
    this.#handlers = withMember(this.#handlers, own)
    this.#listen()
    if (replay !== undefined) startReplay(replay.step)
    return () => {
      this.#handlers = withoutMember(this.#handlers, own)
      if (this.#handlers !== undefined || this.#indexes !== undefined) return
      this.#stop?.()
      this.#stop = undefined
    }
  }

  /**
   * Visits the existing entries in key order, one at a time: all of them decoded at once may not fit into memory. No work budget
   * may end a step, because the visitor would never see the other objects.
   */
  #scan(written: boolean, visit: (entry: Entry) => void): { step: ReplayStep; hasPassed(key: string): boolean } {
    let lastKey = ''
    let isDone = false
    const visitNext = (): boolean => {
      const options = { written, start: `${lastKey}\0`, limit: REPLAY_STEP_OBJECTS }
      const { entries, remaining } = this.#range.list(this.#prefix, options)
      let bytes = 0
      for (const entry of entries) {
        if (bytes >= REPLAY_STEP_BYTES) return false
        bytes += entry.bytes.length
        lastKey = entry.key
        visit(entry)
      }
      return remaining === 0
    }
    return {
      step: () => (isDone ||= runOutsideBudget(visitNext)),
      hasPassed: (key) => isDone || compareKeys(key, lastKey) <= 0,
    }
  }

  #index(name: string): Index {
    const index = this.#indexes?.get(name)
    if (index === undefined) throw new Error(`no index ${JSON.stringify(name)}`)
    while (!index.fill());
    return index
  }

  #listen(): void {
    this.#stop ??= this.#hub.add((event) => this.#changed(event))
  }

  /** Charges the current work budget for an object that the caller may keep. */
  #read(entry: Entry | undefined, isListed: boolean): KubeObject | undefined {
    const budget = getCurrentBudget()
    if (budget !== undefined && entry !== undefined) {
      const isDecoded = entry.object !== undefined
      budget.charge(READ_STEPS + (isListed && isDecoded ? entry.bytes.length / LISTED_BYTES_PER_STEP : 0), READS)
      if (!isDecoded) budget.chargeInput(weighDecoded(entry.bytes), READS)
    }
    return this.#object(entry)
  }

  #object(entry: Entry | undefined): KubeObject | undefined {
    if (entry === undefined) return undefined
    const view = getCachedView(entry, this.#resource)
    return this.#selection.empty || this.#selection.matches(view) ? objectOf(view) : undefined
  }

  #changed(event: StoreEvent): void {
    const { key } = event.entry
    if (!key.startsWith(this.#prefix)) return
    const old = this.#object(event.previous)
    const object = event.type === 'put' ? this.#object(event.entry) : undefined
    if (old === undefined && object === undefined) return
    for (const index of this.#indexes?.values() ?? []) {
      if (old !== undefined) remove(index, key, old)
      if (object !== undefined) insert(index, key, object)
    }
    const last = event.type === 'delete' ? (this.#object(event.entry) ?? old!) : old!
    const change: InformerEvent =
      object === undefined
        ? { type: 'delete', object: last }
        : old === undefined
          ? { type: 'add', object }
          : { type: 'update', object, old }
    for (const handler of listMembers(this.#handlers)) if (hasMember(this.#handlers, handler)) handler(change, key)
  }
}

function insert({ of, keys }: Index, key: string, object: KubeObject): void {
  for (const value of of(object)) {
    const set = keys.get(value)
    if (set === undefined) keys.set(value, new Set([key]))
    else set.add(key)
  }
}

function remove({ of, keys }: Index, key: string, object: KubeObject): void {
  for (const value of of(object)) {
    const set = keys.get(value)
    set?.delete(key)
    if (set?.size === 0) keys.delete(value)
  }
}
