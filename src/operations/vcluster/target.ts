/** The spec that a conversion builds. A value that Tenantry's own validation rejects is reported at the key that caused it. */
import type { Resource } from '../../client/contract.ts'
import type { Values } from '../../install/set.ts'
import { mergeSources } from '../../install/values.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import type { Setting } from './setting.ts'
import { findSpecProblem } from './validation.ts'

type ListRule = {
  [Name in keyof HostRules]-?: HostRules[Name] extends readonly unknown[] ? Name : never
}[keyof HostRules]

export class Target {
  /** The resources of the host cluster. A vcluster.yaml names a custom resource without its kind. */
  readonly hostResources: readonly Resource[]
  /** The host namespace of the new virtual cluster, if it is known. */
  readonly namespace: string | undefined
  #spec: Partial<VirtualClusterSpec> = {}

  constructor(hostResources: readonly Resource[], namespace?: string) {
    this.namespace = namespace
    this.hostResources = hostResources
  }

  get spec(): Partial<VirtualClusterSpec> {
    return this.#spec
  }

  /** Merges fields into the spec. Undefined values are left out. */
  set(source: Setting, fields: { readonly [Field in keyof VirtualClusterSpec]?: unknown }): void {
    const merged = mergeSources({ files: [this.#spec, fields].map((part) => toPlainJson(part) as Values) })
    const spec = toPlainJson(merged) as Partial<VirtualClusterSpec>
    const problem = findSpecProblem(spec)
    if (problem === undefined) this.#spec = spec
    else source.reject(problem)
  }

  /** Appends an entry to a host rule. */
  append(source: Setting, rule: ListRule, entry: unknown): void {
    this.set(source, { rules: { [rule]: [...(this.#spec.rules?.[rule] ?? []), entry] } })
  }
}

const toPlainJson = (value: object): unknown => parseJson(JSON.stringify(value))
