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

/** Checks that the store can persist writes. */
export function createStoreCheck(store: () => Store | undefined): Check {
  return {
    name: 'store',
    async problem() {
      try {
        await store()?.check()
      } catch (error) {
        return error instanceof StoreError && error.code === 'full' ? 'the disk is full' : 'writes are failing'
      }
      return undefined
    },
  }
}
