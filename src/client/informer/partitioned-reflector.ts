/**
 * Fills a cache with the selected partitions of a resource, through one watch. When the selection changes, it lists only the
 * added partitions, and resumes the watch where it has stopped. The other partitions therefore miss no event.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { InformerOptions } from '../contract.ts'
import type { Cache } from './cache.ts'
import type { Partitions } from './partitions.ts'
import type { Reflector, Sink } from './reflector.ts'

export interface PartitionedReflectorOptions<T extends KubeObject> {
  readonly cache: Cache<T>
  readonly partitions: Partitions
  readonly selection: InformerOptions
  createReflector(selection: InformerOptions, sink: Sink<T>): Reflector<T>
  /** Called when `synced` may have become true. */
  onListed(): void
}

const getRevision = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)

export class PartitionedReflector<T extends KubeObject> {
  readonly #options: PartitionedReflectorOptions<T>
  /** The partitions that the cache lacks. Undefined until the first list. */
  #lacking: ReadonlySet<string> | undefined
  /** The revision at which each added partition was listed, until the watch has passed it. */
  readonly #listedAt = new Map<string, number>()

  constructor(options: PartitionedReflectorOptions<T>) {
    this.#options = options
  }

  /** Whether the cache has all selected partitions. */
  get synced(): boolean {
    return this.#lacking?.isSubsetOf(this.#options.partitions.excluded) === true
  }

  /** Runs until the signal is aborted. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { cache, partitions, onListed } = this.#options
    for (let version = ''; !signal.aborted;) {
      const { excluded, changed } = partitions
      this.#drop(excluded)
      const added = this.#lacking?.difference(excluded) ?? new Set()
      if (version !== '' && added.size > 0) await this.#add(added, signal)
      const reflector = this.#createReflector('notin', excluded, {
        put: (object) => this.#isListedLater(object) || cache.put(object),
        delete: (object) => this.#isListedLater(object) || cache.delete(object),
        replace: (objects) => {
          this.#listedAt.clear()
          this.#lacking = excluded
          onListed()
          cache.replace(objects)
        },
      })
      await reflector.run(AbortSignal.any([signal, changed]), version)
      version = reflector.version
    }
  }

  #drop(excluded: ReadonlySet<string>): void {
    const { cache, partitions } = this.#options
    if (this.#lacking === undefined || excluded.isSubsetOf(this.#lacking)) return
    this.#lacking = this.#lacking.union(excluded)
    for (const object of cache.list()) if (excluded.has(partitions.getValue(object))) cache.delete(object)
  }

  async #add(values: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { cache, onListed } = this.#options
    const listed = new AbortController()
    const reflector = this.#createReflector('in', values, {
      put: () => undefined,
      delete: () => undefined,
      replace: (objects) => {
        listed.abort()
        for (const object of objects) cache.put(object)
        this.#lacking = this.#lacking!.difference(values)
        onListed()
      },
    })
    await reflector.run(AbortSignal.any([signal, listed.signal]))
    for (const value of values) this.#listedAt.set(value, Number(reflector.version))
  }

  /** Whether the list of an added partition already reflects an event that the resumed watch delivers. */
  #isListedLater(object: T): boolean {
    if (this.#listedAt.size === 0) return false
    const { cache, partitions } = this.#options
    const revision = getRevision(object)
    for (const [value, listedAt] of this.#listedAt) if (listedAt < revision) this.#listedAt.delete(value)
    const cached = cache.get(object.metadata.namespace ?? '', object.metadata.name!)
    if (cached === undefined) return this.#listedAt.has(partitions.getValue(object))
    return this.#listedAt.size > 0 && getRevision(cached) > revision
  }

  #createReflector(operator: 'in' | 'notin', values: ReadonlySet<string>, sink: Sink<T>): Reflector<T> {
    const { selection, partitions, createReflector } = this.#options
    const requirement = values.size === 0 ? '' : `${partitions.label} ${operator} (${[...values].join()})`
    const labelSelector = [selection.labelSelector, requirement].filter(Boolean).join()
    return createReflector({ ...selection, labelSelector }, sink)
  }
}
