/** Reads what a virtual cluster needs of its host besides its own spec, for the header of a backup. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { BackupHeader, SavedSettings } from '../../cluster/backup/format.ts'
import type { StringMap } from '../../machinery/object.ts'
import type { TenantDefaults } from '../api/capabilities.ts'
import type { VirtualClusterClass } from '../api/class.ts'
import { getEffectiveSpec } from '../api/effective-spec.ts'
import { revertUnappliedEdits } from '../api/spec-in-force.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import { IsolationError } from '../isolation/profiles.ts'
import { resolveConfinement } from './saved-settings.ts'

export type Surroundings = Pick<BackupHeader, 'class' | 'namespaceLabels' | 'settings'>

export interface SurroundingsOptions {
  readonly host: Client
  readonly defaults: TenantDefaults
  /** Reads a cache. */
  findClass(name: string): VirtualClusterClass | undefined
}

const READ_TIMEOUT_MS = 5000
const MAX_REMEMBERED_NAMESPACES = 10_000

export class SurroundingsReader {
  readonly #options: SurroundingsOptions
  /** The labels of namespaces as they were last read, least recent first. */
  readonly #labels = new Map<string, StringMap>()

  constructor(options: SurroundingsOptions) {
    this.#options = options
  }

  async read(current: VirtualCluster): Promise<Surroundings> {
    const object = revertUnappliedEdits(current)
    const { className = '' } = object.spec
    const found = className === '' ? undefined : this.#options.findClass(className)
    const namespaceLabels = await this.#readLabels(object.metadata.namespace!)
    const settings = this.#describeSettings(object)
    return {
      ...(found && { class: { name: className, spec: found.spec } }),
      ...(namespaceLabels && { namespaceLabels }),
      ...(settings && { settings }),
    }
  }

  /** A backup matters most while the host is failing, and a manager that is restricted to namespaces cannot read them. */
  async #readLabels(namespace: string): Promise<StringMap | undefined> {
    const { host } = this.#options
    if (host.namespaces !== undefined) return undefined
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS)
    const found = await host.get(resources.namespaces, namespace, { signal }).catch(() => undefined)
    if (found === undefined) return this.#labels.get(namespace)
    const { 'kubernetes.io/metadata.name': _name, ...labels } = found.metadata.labels ?? {}
    this.#labels.delete(namespace)
    if (this.#labels.size >= MAX_REMEMBERED_NAMESPACES) this.#labels.delete(this.#labels.keys().next().value!)
    this.#labels.set(namespace, labels)
    return labels
  }

  /** Only a start writes the settings into the status, and a fork or a restore can create a paused cluster. */
  #describeSettings(object: VirtualCluster): SavedSettings | undefined {
    const { metadata, status } = object
    const spec = getEffectiveSpec(object)
    const worker = spec.worker === 'dedicated' && { worker: spec.worker }
    if (status?.isolation !== undefined) return { isolation: status.isolation, rules: status.rules ?? {}, ...worker }
    const owner = { namespace: metadata.namespace!, name: metadata.name! }
    try {
      return resolveConfinement(spec, owner, this.#options.defaults)
    } catch (error) {
      if (error instanceof IsolationError) return undefined
      throw error
    }
  }
}
