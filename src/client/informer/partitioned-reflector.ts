/**
 * Fills a cache with the selected partitions of a resource, through one watch. When the selection changes, it lists only the
 * added partitions, and resumes the watch where it has stopped. The other partitions therefore miss no event.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { InformerOptions } from '../contract.ts'
import type { Cache } from './cache.ts'
import type { Partitions, Restriction } from './partitions.ts'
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

const getValue = ({ metadata }: KubeObject, label: string): string => metadata.labels?.[label] ?? ''

const satisfies = (object: KubeObject, { label, operator, values }: Restriction): boolean =>
  values.has(getValue(object, label)) === (operator === 'in')

/** Returns the values that `to` admits and `from` does not. */
const listAdmitted = (from: Restriction, to: Restriction): ReadonlySet<string> =>
  to.operator === 'in' ? to.values.difference(from.values) : from.values.difference(to.values)

const formatRequirement = ({ label, operator, values }: Restriction): string =>
  values.size === 0 ? '' : `${label} ${operator} (${[...values].join()})`

export class PartitionedReflector<T extends KubeObject> {
  readonly #options: PartitionedReflectorOptions<T>
  /** The partitions that the cache lacks. Undefined until the first list. */
  #lacking: ReadonlySet<string> | undefined
  /** The restriction within which the cache is complete. */
  #restriction: Restriction
  /** The revision at which each added partition, or added value of the restriction, was listed, until the watch has passed it. */
  readonly #listedAt = new Map<string, number>()

  constructor(options: PartitionedReflectorOptions<T>) {
    this.#options = options
    this.#restriction = options.partitions.restriction
  }

  /** Whether the cache has all selected partitions. */
  get synced(): boolean {
    const { excluded, restriction } = this.#options.partitions
    if (this.#lacking?.isSubsetOf(excluded) !== true) return false
    return restriction === this.#restriction || listAdmitted(this.#restriction, restriction).size === 0
  }

  /** Runs until the signal is aborted. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { cache, partitions, onListed } = this.#options
    for (let version = ''; !signal.aborted;) {
      const { label, excluded, restriction, changed } = partitions
      const selected = { label, operator: 'notin', values: excluded } as const
      this.#drop(excluded)
      this.#narrow(restriction)
      const added = this.#lacking?.difference(excluded) ?? new Set()
      if (version !== '' && added.size > 0)
        await this.#add(label, added, restriction, signal, () => (this.#lacking = this.#lacking!.difference(added)))
      const admitted = listAdmitted(this.#restriction, restriction)
      if (version !== '' && admitted.size > 0)
        await this.#add(restriction.label, admitted, selected, signal, () => (this.#restriction = restriction))
      const reflector = this.#createReflector([selected, restriction], {
        put: (object) => this.#isListedLater(object) || cache.put(object),
        delete: (object) => this.#isListedLater(object) || cache.delete(object),
        replace: (objects) => {
          this.#listedAt.clear()
          this.#lacking = excluded
          this.#restriction = restriction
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
    for (const object of cache.list()) if (excluded.has(getValue(object, partitions.label))) cache.delete(object)
  }

  #narrow(restriction: Restriction): void {
    const { cache } = this.#options
    const before = this.#restriction
    if (listAdmitted(restriction, before).size === 0) return
    const values = restriction.values[restriction.operator === 'in' ? 'intersection' : 'union'](before.values)
    this.#restriction = values.size === restriction.values.size ? restriction : { ...restriction, values }
    for (const object of cache.list()) if (!satisfies(object, restriction)) cache.delete(object)
  }

  /** Lists the objects that have one of the values. @param within the requirement for the other label */
  async #add(
    label: string,
    values: ReadonlySet<string>,
    within: Restriction,
    signal: AbortSignal,
    markListed: () => void,
  ): Promise<void> {
    const { cache, onListed } = this.#options
    const listed = new AbortController()
    const reflector = this.#createReflector([{ label, operator: 'in', values }, within], {
      put: () => undefined,
      delete: () => undefined,
      replace: (objects) => {
        listed.abort()
        for (const object of objects) cache.put(object)
        markListed()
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
    if (cached === undefined)
      return [partitions.label, this.#restriction.label].some((label) => this.#listedAt.has(getValue(object, label)))
    return this.#listedAt.size > 0 && getRevision(cached) > revision
  }

  #createReflector(requirements: readonly Restriction[], sink: Sink<T>): Reflector<T> {
    const { selection, createReflector } = this.#options
    const labelSelector = [selection.labelSelector, ...requirements.map(formatRequirement)].filter(Boolean).join()
    return createReflector({ ...selection, labelSelector }, sink)
  }
}
