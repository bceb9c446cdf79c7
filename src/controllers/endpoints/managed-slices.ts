/** The EndpointSlices that one controller manages. Keys are those of the services that they belong to. */
import type { Informer } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { ControllerContext } from '../contract.ts'
import { Expectations } from '../expectations.ts'
import { controllerOf, label, splitKey } from '../meta.ts'
import { createUnlessTerminating } from '../service-account.ts'
import { MANAGED_BY, SERVICE_NAME } from './slices.ts'

interface Changes<T> {
  readonly create: readonly T[]
  readonly update: readonly T[]
  readonly delete: readonly T[]
}

export class ManagedSlices<T extends KubeObject> {
  readonly informer: Informer<T>
  readonly #context: ControllerContext
  /** The controller's name in the managed-by label of slices, and the name of their index. */
  readonly #manager: string
  readonly #expectations: Expectations

  constructor(context: ControllerContext, manager: string) {
    this.informer = context.client.informer<T>(resources.endpointslices)
    this.#context = context
    this.#manager = manager
    this.#expectations = new Expectations(() => context.steady())
  }

  /** Enqueues Services whose slices change. */
  start(): void {
    this.informer.addIndex(this.#manager, (slice) => this.#serviceOf(slice) ?? [])
    this.informer.onEvent(({ type, object }) => {
      const [key] = this.#serviceOf(object) ?? []
      if (key === undefined) return
      if (type === 'add') this.#expectations.creationObserved(key)
      this.#context.enqueue(key)
    })
  }

  of(key: string): readonly T[] {
    return this.informer.byIndex(this.#manager, key)
  }

  /** Milliseconds for which created slices may still be missing from the cache; 0 if all have been observed. */
  waitsFor(key: string): number {
    return this.#expectations.waitsFor(key)
  }

  forget(key: string): void {
    this.#expectations.forget(key)
  }

  /** One failed create does not block the others, unless the store or a quota has rejected it. */
  async write(key: string, planned: Changes<T>): Promise<void> {
    const changes = reuseSlices(planned)
    const { client } = this.#context
    const { namespace } = splitKey(key)
    this.#expectations.expectCreations(key, changes.create.length)
    let failure: { error: unknown } | undefined
    let isFull = false
    for (const slice of changes.create) {
      let created = false
      try {
        if (!isFull)
          await createUnlessTerminating(async () => {
            await client.create(resources.endpointslices, slice, { namespace })
            created = true
          })
      } catch (error) {
        failure ??= { error }
        isFull = isReason(error, 'Forbidden')
      }
      if (!created) this.#expectations.creationObserved(key)
    }
    if (failure !== undefined) throw failure.error
    for (const slice of changes.update) await client.update(resources.endpointslices, slice, { namespace })
    for (const { metadata } of changes.delete) {
      const preconditions = { uid: metadata.uid! }
      await ignoreNotFound(client.delete(resources.endpointslices, metadata.name!, { namespace, preconditions }))
    }
  }

  #serviceOf(slice: T): readonly [string] | undefined {
    if (label(slice, MANAGED_BY) !== this.#manager) return undefined
    const service = label(slice, SERVICE_NAME)
    return service === undefined ? undefined : [`${slice.metadata.namespace!}/${service}`]
  }
}

/** Turns a create and a delete into one update, as kube-controller-manager does, so that no client sees both slices. */
function reuseSlices<T extends KubeObject>(planned: Changes<T>): Changes<T> {
  const create: T[] = []
  const update = [...planned.update]
  const unwanted = new Set(planned.delete)
  const live = planned.delete.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  const reusable = Map.groupBy(live, getReuseKey)
  for (const slice of planned.create) {
    const old = reusable.get(getReuseKey(slice))?.pop()
    if (old === undefined) {
      create.push(slice)
      continue
    }
    unwanted.delete(old)
    const { annotations: _, ...kept } = old.metadata
    update.push({ ...slice, metadata: { ...kept, ...slice.metadata } })
  }
  return { create, update, delete: [...unwanted] }
}

/** The address type is immutable, and the garbage collector deletes the slices of an earlier owner. */
const getReuseKey = (slice: KubeObject): string => JSON.stringify([slice['addressType'], controllerOf(slice)?.uid])
