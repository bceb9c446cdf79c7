/** The health checks behind the manager's probes. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../client/contract.ts'
import type { Log } from '../controllers/contract.ts'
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

/** The interval between checks of an unavailable host. */
export const HOST_RETRY_MS = 2000

/** Waits until the host responds. Exiting instead would incur the kubelet's growing restart backoff. */
export async function waitForHost(
  host: { readonly client: Client; readonly label: string },
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  const check = createHostCheck(host)
  for (let logged = false; (await check.problem()) !== undefined; logged = true) {
    signal.throwIfAborted()
    if (!logged) log.warn('the host is unavailable; waiting for it', { host: host.label })
    await delay(HOST_RETRY_MS, undefined, { signal })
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
