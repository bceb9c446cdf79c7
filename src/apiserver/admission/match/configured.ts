/** Reads webhook and policy configurations directly from the store, so that a change takes effect immediately. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { AdmissionRequest, ClusterState } from '../contract.ts'

/** The API group of webhooks and policies. */
export const ADMISSION_GROUP = 'admissionregistration.k8s.io'

type Lists = readonly (readonly KubeObject[])[]

interface Known<T> {
  readonly lists: Lists
  readonly built: readonly T[]
}

const NONE: readonly never[] = []

/**
 * A value derived from the objects of some resources in {@link ADMISSION_GROUP}, cached while those objects are
 * unchanged. A cluster without such objects costs one lookup; otherwise the stored objects are compared with the
 * previous ones.
 */
export class StoredConfigurations<T> {
  readonly #resources: readonly string[]
  readonly #build: (...lists: Lists) => readonly T[]
  readonly #known = new WeakMap<ClusterState, Known<T>>()

  /**
   * @param resources resource names (`validatingadmissionpolicies`), starting with the one that is most often empty
   * @param build receives the objects of each resource, sorted by name, and is called only when no list is empty
   */
  constructor(resources: readonly string[], build: (...lists: Lists) => readonly T[]) {
    this.#resources = resources
    this.#build = build
  }

  /** Returns the configurations that apply to a request: none if its call is exempt. */
  readFor({ call, state }: AdmissionRequest): readonly T[] {
    return call.isExempt === true ? NONE : this.read(state)
  }

  read(state: ClusterState): readonly T[] {
    if (!state.hasGroupObjects(ADMISSION_GROUP)) return NONE
    const lists: (readonly KubeObject[])[] = []
    // Every write passes through here, so this method creates no iterator and no closure.
    for (let i = 0; i < this.#resources.length; i++) {
      const list = state.list(ADMISSION_GROUP, this.#resources[i]!, '')
      if (list.length === 0) return NONE
      lists.push(list)
    }
    const known = this.#known.get(state)
    if (known !== undefined && sameLists(lists, known.lists)) return known.built
    const built = this.#build(...lists)
    this.#known.set(state, { lists, built })
    return built
  }
}

const sameLists = (a: Lists, b: Lists): boolean => a.every((list, i) => sameObjects(list, b[i]!))

/** Stored objects are shared and immutable, so comparing their identity detects a change. */
function sameObjects(a: readonly KubeObject[], b: readonly KubeObject[]): boolean {
  return a.length === b.length && a.every((object, i) => object === b[i])
}
