/**
 * Keeps the last valid spec of each virtual cluster, with which it runs after an invalid edit. The entries are in the
 * registry, which the manager can write while the cluster's own keyspace is unloaded or lent, and which no fork copies.
 */
import { parseJson } from '../../machinery/codec/json.ts'
import type { ObjectUid, StateId } from '../api/ids.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { RegistryEntries } from './registry-entries.ts'

/** The key ends with the state id. */
const PREFIX = 'tenantry.internal/specs//'

export interface ValidSpec {
  /** The host has admitted the spec only for this VirtualCluster. */
  readonly uid: ObjectUid
  /** Includes what the class supplies. `init` is left out, because it may be large and hold secrets. */
  readonly spec: Omit<VirtualClusterSpec, 'init'>
  /** Identifies the defaults of `spec.className`. */
  readonly classDigest?: string
  /** The configuration that `spec.authenticationFrom` referred to. */
  readonly authentication?: object
}

export class ValidSpecs {
  readonly #entries: RegistryEntries

  constructor(entries: RegistryEntries) {
    this.#entries = entries
  }

  find(id: StateId, uid: ObjectUid): ValidSpec | undefined {
    const text = this.#entries.get(PREFIX + id)
    const found = text === undefined ? undefined : (parseJson(text) as ValidSpec)
    return found?.uid === uid ? found : undefined
  }

  /**
   * Replaces the entry of a state, or deletes it. An unchanged entry costs no write.
   * @param isInDoubt whether a failed write may have changed the entry
   */
  async write(id: StateId, valid: ValidSpec | undefined, isInDoubt = false): Promise<void> {
    const text = valid && JSON.stringify(valid)
    if (isInDoubt || text !== this.#entries.get(PREFIX + id)) await this.#entries.write([[PREFIX + id, text]])
  }
}
