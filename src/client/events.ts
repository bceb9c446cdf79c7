/** Records Kubernetes Events. The controllers, the manager and the syncer all write their Events through this recorder. */
import { isTerminating } from './errors.ts'
import { hash } from 'node:crypto'
import { timestamp } from '../machinery/codec/times.ts'
import { randomSuffix } from '../machinery/names.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import type { Client } from './contract.ts'
import { resources } from './resources.ts'

export interface EventText {
  readonly type: 'Normal' | 'Warning'
  /** One CamelCase word. */
  readonly reason: string
  readonly message: string
  /** What was attempted, for programs that must tell events of one reason apart. */
  readonly action?: string | undefined
}

export interface EventRecorder {
  /**
   * Queues an event about the object. Repeats are counted in one Event, and each object is rate-limited. Returns immediately
   * and never throws.
   */
  record(object: KubeObject, event: EventText): void
  /**
   * Writes an event about a lasting condition now, in full and without a rate limit. The Event is named after its content and
   * the API server detects repeats, so the recorder keeps no state and a restart creates no duplicates. Rejects on failure.
   */
  recordOnce(object: KubeObject, event: EventText, options?: RecordOnceOptions): Promise<void>
  /** Resolves when everything recorded so far is written or dropped. */
  flush(): Promise<void>
}

export interface RecordOnceOptions {
  /** Identifies the condition when its message varies. @default the message */
  readonly key?: string
  /** Whether an existing Event gets the new message and time, and a higher count. @default false */
  readonly renew?: boolean
}

export type EventClient = Pick<Client, 'create' | 'get' | 'patch'>

export interface EventRecorderOptions {
  /** The reporting component, such as `tenantry-manager`. */
  readonly component: string
  /** The type of the involved objects, for objects from informers, which may lack it. @default the object's own */
  readonly regarding?: { readonly apiVersion: string; readonly kind: string }
  /** The maximum number of queued events. Further events are dropped. @default 1000 */
  readonly pending?: number
  /** The number of events that are written together, so that they share a commit on the server. @default 32 */
  readonly batchSize?: number
  /** The number of events and objects that are remembered for counting and rate limiting. @default 4096 */
  readonly cacheSize?: number
  /** A repeat within this time increments the existing Event's count. @default 10 minutes */
  readonly repeatWindowMs?: number
  /** Beyond this number of different messages for one object and reason, they share one Event. @default no limit */
  readonly combineAfter?: number
  /** Returns the name of a new Event. @default the object's name, the time and a random suffix */
  readonly nameEvent?: (objectName: string, now: number) => string
  /** Returns milliseconds since the epoch. @default Date.now */
  readonly now?: () => number
  /** The clock of the rate limit, in milliseconds. @default `now` */
  readonly steady?: () => number
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
  /** Whether each reason of an object has its own rate limit. @default the reasons share one, as in client-go */
  readonly limitsPerReason?: boolean
  /** Called with each event that a limit drops. */
  readonly onDrop?: (object: KubeObject, event: EventText) => void
  /** Called when an event could not be written. @default the error is ignored */
  readonly onError?: (error: unknown) => void
}

const MAX_MESSAGE_LENGTH = 1024
/** Each object has a token bucket of this size, which gains one token every `EVENT_REFILL_INTERVAL_MS`. */
export const EVENT_BURST = 25
export const EVENT_REFILL_INTERVAL_MS = 5 * 60_000

interface WrittenEvent {
  readonly namespace: string
  readonly name: string
  count: number
  last: number
}

interface QueuedEvent {
  readonly object: KubeObject
  event: EventText
  /** Whether the Event combines several messages and shows the latest. */
  readonly isCombined: boolean
  count: number
}

interface ObjectBudget {
  tokens: number
  refilledAt: number
  /** The number of different messages per reason. */
  readonly messages: Map<string, number>
}

/** A queued event must not keep a large object in memory. */
function toIdentity({ apiVersion, kind, metadata: { name, namespace, uid, resourceVersion } }: KubeObject): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace, uid, resourceVersion } } as KubeObject
}

class Recorder implements EventRecorder {
  readonly #client: EventClient
  readonly #options: EventRecorderOptions
  readonly #queue = new Map<string, QueuedEvent>()
  readonly #written = new Map<string, WrittenEvent>()
  readonly #budgets = new Map<string, ObjectBudget>()
  #work: Promise<void> | undefined

  constructor(client: EventClient, options: EventRecorderOptions) {
    this.#client = client
    this.#options = options
  }

  record(object: KubeObject, full: EventText): void {
    // A message can quote megabytes of an object, and the caches keep it in their keys.
    const text = { ...full, message: full.message.slice(0, MAX_MESSAGE_LENGTH) }
    const { pending = 1000, combineAfter = Infinity } = this.#options
    const { uid = '', namespace = '', name = '' } = object.metadata
    const objectKey = `${uid}/${namespace}/${name}`
    const reasonKey = `${objectKey}/${text.type}/${text.reason}`
    const messageKey = `${reasonKey}/${text.message}`
    const budget = this.#refill(this.#options.limitsPerReason === true ? reasonKey : objectKey)
    const messages = budget.messages.get(text.reason) ?? 0
    const isCombined = messages >= combineAfter && !this.#queue.has(messageKey) && !this.#written.has(messageKey)
    const key = isCombined ? reasonKey : messageKey
    const event = isCombined ? { ...text, message: `(combined from similar events): ${text.message}` } : text
    const queued = this.#queue.get(key)
    // A repeat of a queued event causes no request, so it needs no token.
    if (queued !== undefined) {
      queued.event = event
      queued.count++
      return
    }
    if (this.#queue.size >= pending || budget.tokens < 1) return this.#options.onDrop?.(object, full)
    budget.tokens--
    if (!this.#written.has(key)) budget.messages.set(text.reason, messages + 1)
    this.#queue.set(key, { object: toIdentity(object), event, isCombined, count: 1 })
    this.#work ??= this.#run()
  }

  async recordOnce(object: KubeObject, text: EventText, options: RecordOnceOptions = {}): Promise<void> {
    const { key = text.message, renew = false } = options
    const { resourceVersion: _, ...metadata } = object.metadata
    const suffix = hash('sha256', `${metadata.uid!}/${text.reason}/${key}`, 'hex').slice(0, 16)
    const name = `${metadata.name!.slice(0, 200).replace(/[-.]+$/, '')}.${suffix}`
    const now = this.#now()
    const event = this.#buildEvent({ ...object, metadata }, name, text, 1, now)
    const where = { namespace: event.metadata.namespace! }
    try {
      await this.#client.create(resources.events, event, where)
    } catch (error) {
      if (isTerminating(error)) return
      if (!isReason(error, 'AlreadyExists')) throw error
      if (!renew) return
      const { count = 1 } = await this.#client.get(resources.events, name, where)
      const body = { message: text.message, lastTimestamp: timestamp(now), count: count + 1 }
      await this.#client.patch(resources.events, name, { type: 'merge', body }, where)
    }
  }

  async flush(): Promise<void> {
    await this.#work
  }

  #now(): number {
    return this.#options.now?.() ?? Date.now()
  }

  #refill(objectKey: string): ObjectBudget {
    const now = this.#options.steady?.() ?? this.#now()
    const budget = this.#budgets.get(objectKey) ?? {
      tokens: EVENT_BURST,
      refilledAt: now,
      messages: new Map<string, number>(),
    }
    budget.tokens = Math.min(EVENT_BURST, budget.tokens + (now - budget.refilledAt) / EVENT_REFILL_INTERVAL_MS)
    budget.refilledAt = now
    this.#remember(this.#budgets, objectKey, budget)
    return budget
  }

  /** Stores the entry as the newest, and evicts the oldest if the cache is full. */
  #remember<V>(cache: Map<string, V>, key: string, value: V): void {
    cache.delete(key)
    cache.set(key, value)
    if (cache.size > (this.#options.cacheSize ?? 4096)) cache.delete(cache.keys().next().value!)
  }

  async #run(): Promise<void> {
    const { batchSize = 32, onError = () => {} } = this.#options
    // Events that are recorded in the same tick are counted together.
    await Promise.resolve()
    while (this.#queue.size > 0) {
      const batch = [...this.#queue.entries().take(batchSize)]
      for (const [key] of batch) this.#queue.delete(key)
      await Promise.all(batch.map(([key, queued]) => this.#write(key, queued).catch(onError)))
    }
    this.#work = undefined
  }

  async #write(key: string, { object, event, isCombined, count }: QueuedEvent): Promise<void> {
    const now = this.#now()
    const before = this.#written.get(key)
    if (before !== undefined && now - before.last < (this.#options.repeatWindowMs ?? 10 * 60_000)) {
      before.count += count
      before.last = now
      const body = {
        count: before.count,
        ...(isCombined && { message: event.message.slice(0, MAX_MESSAGE_LENGTH) }),
        lastTimestamp: timestamp(now),
      }
      try {
        await this.#client.patch(
          resources.events,
          before.name,
          { type: 'merge', body },
          { namespace: before.namespace },
        )
        return
      } catch (error) {
        // The Event has expired, so a new one is created.
        if (!isReason(error, 'NotFound')) throw error
      }
    }
    const { nameEvent, random = Math.random } = this.#options
    const { name: objectName = '' } = object.metadata
    const name =
      nameEvent?.(objectName, now) ?? `${objectName.slice(0, 200)}.${now.toString(16)}${randomSuffix(5, random)}`
    const message = event.message.slice(0, MAX_MESSAGE_LENGTH)
    const created = this.#buildEvent(object, name, { ...event, message }, count, now)
    const { namespace = '' } = created.metadata
    this.#remember(this.#written, key, { name, namespace, count, last: now })
    try {
      await this.#client.create(resources.events, created, { namespace })
    } catch (error) {
      this.#written.delete(key)
      // The namespace is being deleted, and the object with it.
      if (!isReason(error, 'NotFound') && !isReason(error, 'Forbidden')) throw error
    }
  }

  #buildEvent(
    object: KubeObject,
    eventName: string,
    { type, reason, message, action }: EventText,
    count: number,
    now: number,
  ): KubeObject {
    const { name = '', namespace = '', uid, resourceVersion } = object.metadata
    const { component, regarding = object } = this.#options
    // Events of cluster-scoped objects live in `default`.
    const eventNamespace = namespace === '' ? 'default' : namespace
    return {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: eventName, namespace: eventNamespace },
      involvedObject: {
        apiVersion: regarding.apiVersion,
        kind: regarding.kind,
        name,
        ...(namespace === '' ? {} : { namespace }),
        ...(uid === undefined ? {} : { uid }),
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
      },
      type,
      reason,
      message,
      ...(action !== undefined && { action }),
      source: { component },
      reportingComponent: component,
      reportingInstance: '',
      firstTimestamp: timestamp(now),
      lastTimestamp: timestamp(now),
      count,
    }
  }
}

export function createEventRecorder(client: EventClient, options: EventRecorderOptions): EventRecorder {
  return new Recorder(client, options)
}
