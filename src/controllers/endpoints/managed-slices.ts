/** The EndpointSlices that one controller manages. Keys are those of the services that they belong to. */
import type { Informer } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { ControllerContext } from '../contract.ts'
import { Expectations } from '../expectations.ts'
import { label, splitKey } from '../meta.ts'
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

  /** One failed create does not block the others. */
  async write(key: string, changes: Changes<T>): Promise<void> {
    const { client } = this.#context
    const { namespace } = splitKey(key)
    this.#expectations.expectCreations(key, changes.create.length)
    let failure: { error: unknown } | undefined
    for (const slice of changes.create) {
      let created = false
      try {
        await createUnlessTerminating(async () => {
          await client.create(resources.endpointslices, slice, { namespace })
          created = true
        })
      } catch (error) {
        failure ??= { error }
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
