/** One node's model of the Services of all tenants. */
import { equalJson } from '../machinery/equality.ts'
import { isIPv6, getRuleKey, type Rule, type Rules } from './contract.ts'
import type { Endpoint, Service, Slice } from './objects.ts'

const NO_RULES: Rules = new Map()

/** Services and EndpointSlices are keyed by their `namespace/name` on the host. */
export class ServiceModel {
  readonly #services = new Map<string, Service>()
  readonly #slices = new Map<string, Slice>()
  /** EndpointSlice names by Service. */
  readonly #slicesByService = new Map<string, Set<string>>()
  /** Rules by tenant, then by Service. */
  readonly #rules = new Map<string, Map<string, readonly Rule[]>>()
  readonly #rulesByTenant = new Map<string, Rules>()
  readonly #dirtyServices = new Set<string>()

  setService(name: string, service: Service | undefined): void {
    const before = this.#services.get(name)
    if (before !== undefined && before.tenant !== service?.tenant) this.#storeRules(before.tenant, name, [])
    if (service === undefined) this.#services.delete(name)
    else this.#services.set(name, service)
    this.#dirtyServices.add(name)
  }

  setSlice(name: string, slice: Slice | undefined): void {
    const before = this.#slices.get(name)
    if (before !== undefined) {
      const names = this.#slicesByService.get(before.service)!
      names.delete(name)
      if (names.size === 0) this.#slicesByService.delete(before.service)
      this.#dirtyServices.add(before.service)
    }
    if (slice === undefined) this.#slices.delete(name)
    else {
      this.#slices.set(name, slice)
      const names = this.#slicesByService.get(slice.service)
      if (names === undefined) this.#slicesByService.set(slice.service, new Set([name]))
      else names.add(name)
      this.#dirtyServices.add(slice.service)
    }
  }

  /** Returns the names of the known Services or EndpointSlices. */
  listNames(kind: 'service' | 'slice'): Iterable<string> {
    return (kind === 'service' ? this.#services : this.#slices).keys()
  }

  /** Returns the rules for a tenant's pods. The result keeps its identity until a rule changes. */
  getRules(tenant: string): Rules {
    for (const name of this.#dirtyServices) {
      const service = this.#services.get(name)
      if (service !== undefined) this.#storeRules(service.tenant, name, this.#buildRules(name, service))
    }
    this.#dirtyServices.clear()
    const services = this.#rules.get(tenant)
    if (services === undefined) return NO_RULES
    let whole = this.#rulesByTenant.get(tenant)
    if (whole === undefined) {
      whole = new Map([...services.values()].flat().map((rule) => [getRuleKey(rule), rule]))
      this.#rulesByTenant.set(tenant, whole)
    }
    return whole
  }

  /** Stores a Service's rules. Unchanged rules keep their identity. */
  #storeRules(tenant: string, name: string, rules: readonly Rule[]): void {
    const services = this.#rules.get(tenant) ?? new Map<string, readonly Rule[]>()
    const before = services.get(name) ?? []
    const now = rules.map((rule) => before.find((one) => equalJson(one, rule)) ?? rule)
    if (now.length === before.length && now.every((rule, index) => rule === before[index])) return
    if (now.length > 0) this.#rules.set(tenant, services.set(name, now))
    else if (services.delete(name) && services.size === 0) this.#rules.delete(tenant)
    this.#rulesByTenant.delete(tenant)
  }

  #buildRules(name: string, { addresses, ports, sticky, local }: Service): Rule[] {
    const slices = [...(this.#slicesByService.get(name) ?? [])].map((slice) => this.#slices.get(slice)!)
    return addresses.flatMap((address) =>
      ports.map(({ name: portName, protocol, port }) => {
        const found: [Endpoint, number][] = []
        for (const slice of slices) {
          const target = slice.ports.find((one) => one.name === portName && one.protocol === protocol)
          if (target === undefined) continue
          for (const endpoint of slice.endpoints)
            if (isIPv6(endpoint.address) === isIPv6(address) && (endpoint.local || !local))
              found.push([endpoint, target.port])
        }
        const ready = found.filter(([{ draining }]) => !draining)
        const used = ready.length > 0 ? ready : found
        const endpoints = [...new Set(used.map(([endpoint, at]) => `${endpoint.address} ${at}`))].toSorted()
        return { address, protocol, port, endpoints, sticky }
      }),
    )
  }
}
