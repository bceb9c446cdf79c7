/** The resource usage of a tenant's pods and nodes, from the host's metrics API. */
import type { ObjectName, ResourceUsage, UsageSource } from '../../apiserver/usage/contract.ts'
import type { Client } from '../../client/contract.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Syncer } from '../../syncer/syncer.ts'
import { parseJson } from '../../machinery/codec/json.ts'

export interface HostUsageOptions {
  readonly host: Pick<Client, 'raw'>
  /** The syncer, once it exists. */
  syncer(): Pick<Syncer, 'hostPod'>
  now(): number
}

type Measured = ReadonlyMap<string, ResourceUsage> | undefined

const API = '/apis/metrics.k8s.io/v1beta1'
/** metrics-server scrapes at most every 15 seconds, so a short cache loses little. */
const CACHE_TTL_MS = 5000
/** These status codes mean that the host has no metrics API, or that the manager may not read it. */
const NO_METRICS_CODES: ReadonlySet<number> = new Set([403, 404, 503])

/** One cache for all virtual clusters. */
export class HostUsage {
  readonly #options: HostUsageOptions
  /** By path. */
  readonly #cache = new Map<string, { readonly until: number; readonly measured: Promise<Measured> }>()

  constructor(options: HostUsageOptions) {
    this.#options = options
  }

  forCluster(stateId: string): UsageSource {
    return { used: (kind, names) => (kind === 'pods' ? this.#pods(stateId, names) : this.#nodes(names)) }
  }

  async #pods(stateId: string, names: readonly ObjectName[]): Promise<(ResourceUsage | null)[] | undefined> {
    const pods = names.map(
      ({ namespace, name }) => this.#options.syncer().hostPod(stateId, namespace, name)?.pod.metadata,
    )
    const spaces = new Set(pods.flatMap((pod) => pod?.namespace ?? []))
    const measured = new Map<string, Measured>()
    for (const space of spaces) measured.set(space, await this.#getCached(`${API}/namespaces/${space}/pods`))
    if (spaces.size > 0 && [...measured.values()].every((one) => one === undefined)) return undefined
    return pods.map((pod) => (pod === undefined ? undefined : measured.get(pod.namespace!)?.get(pod.name!)) ?? null)
  }

  async #nodes(names: readonly ObjectName[]): Promise<(ResourceUsage | null)[] | undefined> {
    const measured = await this.#getCached(`${API}/nodes`)
    return measured && names.map(({ name }) => measured.get(name) ?? null)
  }

  #getCached(path: string): Promise<Measured> {
    const now = this.#options.now()
    for (const [key, { until }] of this.#cache) {
      if (until > now) break
      this.#cache.delete(key)
    }
    let cached = this.#cache.get(path)
    if (cached === undefined) {
      cached = { until: now + CACHE_TTL_MS, measured: this.#read(path) }
      cached.measured.catch(() => this.#cache.delete(path))
      this.#cache.set(path, cached)
    }
    return cached.measured
  }

  async #read(path: string): Promise<Measured> {
    let text: string
    try {
      text = await this.#options.host.raw('GET', path)
    } catch (error) {
      if (error instanceof StatusError && NO_METRICS_CODES.has(error.code)) return undefined
      throw error
    }
    const { items = [] } = parseJson(text) as { items?: readonly (ResourceUsage & { metadata: { name: string } })[] }
    return new Map(items.map((item) => [item.metadata.name, pickUsage(item)]))
  }
}

/** Copies only these fields, so that nothing else from the host reaches tenants. */
function pickUsage({ timestamp, window, usage, containers }: ResourceUsage): ResourceUsage {
  return {
    timestamp,
    window,
    ...(usage !== undefined && { usage }),
    ...(containers !== undefined && { containers: containers.map((one) => ({ name: one.name, usage: one.usage })) }),
  }
}
