/** The health checks behind the manager's probes. */
import type { Client } from '../client/contract.ts'
import { StatusError } from '../machinery/status.ts'
import type { Store } from '../store/contract.ts'
import { StoreError } from '../store/error.ts'
import type { Check } from './probes.ts'

/** Checks that the host's API server responds. Any status below 500 counts. */
export function createHostCheck({ client }: { readonly client: Client }): Check {
  return {
    name: 'host',
    async problem() {
      try {
        await client.raw('GET', '/version')
      } catch (error) {
        if (!(error instanceof StatusError) || error.code >= 500) return 'the API server is unavailable'
      }
      return undefined
    },
  }
}

/** Checks that the store can persist writes. Liveness tolerates a full volume: a restart frees nothing, and ends reads. */
export function createStoreCheck(store: () => Store | undefined, probe: 'liveness' | 'readiness'): Check {
  return {
    name: 'store',
    async problem() {
      try {
        await store()?.check()
      } catch (error) {
        if (!(error instanceof StoreError) || error.code !== 'full') return 'writes are failing'
        if (probe === 'readiness') return 'the disk is full'
      }
      return undefined
    },
  }
}
