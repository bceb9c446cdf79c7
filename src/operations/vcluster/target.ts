/** The spec that a conversion builds. A value that Tenantry's own validation rejects is reported at the key that caused it. */
import type { Resource } from '../../client/contract.ts'
import type { Values } from '../../install/set.ts'
import { mergeSources } from '../../install/values.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { EXPOSE_METHODS } from '../../manager/api/effective-spec.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { resolveIsolation } from '../../manager/isolation/profiles.ts'
import { resolveDns } from '../../manager/networking/dns-settings.ts'
import { validateSleep } from '../../manager/lifecycle/sleep-timing.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import { checkTenantRules } from '../../syncer/policy/tenant-rules.ts'
import type { Setting } from './setting.ts'

type ListRule = {
  [Name in keyof HostRules]-?: HostRules[Name] extends readonly unknown[] ? Name : never
}[keyof HostRules]

export class Target {
  /** The resources of the host cluster. A vcluster.yaml names a custom resource without its kind. */
  readonly hostResources: readonly Resource[]
  #spec: Partial<VirtualClusterSpec> = {}

  constructor(hostResources: readonly Resource[]) {
    this.hostResources = hostResources
  }

  get spec(): Partial<VirtualClusterSpec> {
    return this.#spec
  }

  /** Merges fields into the spec. Undefined values are left out. */
  set(source: Setting, fields: { readonly [Field in keyof VirtualClusterSpec]?: unknown }): void {
    const merged = mergeSources({ files: [this.#spec, fields].map((part) => toPlainJson(part) as Values) })
    const spec = toPlainJson(merged) as Partial<VirtualClusterSpec>
    const problem = findProblem(spec)
    if (problem === undefined) this.#spec = spec
    else source.reject(problem)
  }

  /** Appends an entry to a host rule. */
  append(source: Setting, rule: ListRule, entry: unknown): void {
    this.set(source, { rules: { [rule]: [...(this.#spec.rules?.[rule] ?? []), entry] } })
  }
}

const toPlainJson = (value: object): unknown => parseJson(JSON.stringify(value))

function findProblem({
  rules = {},
  isolation,
  nodes,
  dns,
  sleep = {},
  expose = {},
}: Partial<VirtualClusterSpec>): string | undefined {
  if (nodes === 'own' && isolation !== undefined)
    return 'it applies only to pods on the host, and privateNodes runs none there; remove it'
  const methods = EXPOSE_METHODS.filter((method) => method in expose)
  if (methods.length > 1)
    return `a virtual cluster is exposed by one method, not by ${methods.join(' and ')}; remove one`
  try {
    checkTenantRules(rules)
    resolveDns(dns)
    validateSleep({ sleep, ...(nodes && { nodes }) }, Date.now())
    resolveIsolation(isolation, { namespace: 'default', name: 'default' })
    return undefined
  } catch (error) {
    return `its equivalent is invalid: ${(error as Error).message}`
  }
}
