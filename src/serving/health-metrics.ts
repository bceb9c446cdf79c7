/** The results of the manager's health checks and the space on its volume, as metrics. */
import { statfs } from 'node:fs/promises'
import type { Registry } from '../apiserver/metrics/registry.ts'
import { ResultCache, type Check } from './probes.ts'

export interface HealthSources {
  readonly host: Check
  /** Updates its own gauge. */
  readonly hostVersion: Check
  /** Undefined with PostgreSQL, for which each replica reports its heartbeat. */
  readonly store: Check | undefined
  readonly dataDir: string
  readonly steady: () => number
}

/** Returns a function that updates the gauges for a scrape. It ends within the timeout of a check, and never rejects. */
export function registerHealthMetrics(registry: Registry, sources: HealthSources): () => Promise<void> {
  const { host, hostVersion, store, dataDir, steady } = sources
  const add = (name: string, help: string) => registry.gauge({ name, help })
  const reachable = add('tenantry_host_reachable', "1 if the host's API server responds to this manager.")
  const writable = store && add('tenantry_store_writable', '1 if the store accepts writes. Not with PostgreSQL.')
  const size = add('tenantry_data_volume_size_bytes', "The size of the volume of the manager's data directory.")
  const available = add(
    'tenantry_data_volume_available_bytes',
    "Free space on the volume of the manager's data directory.",
  )
  const volume: Check = {
    name: 'volume',
    async problem() {
      const { blocks, bavail, bsize } = await statfs(dataDir)
      size.set(blocks * bsize)
      available.set(bavail * bsize)
      return undefined
    },
  }
  const results = new ResultCache(steady)
  return async () => {
    const [hostProblem, storeProblem] = await Promise.all([
      results.get(host),
      store && results.get(store),
      results.get(volume),
      results.get(hostVersion),
    ])
    reachable.set(Number(hostProblem === undefined))
    writable?.set(Number(storeProblem === undefined))
  }
}
