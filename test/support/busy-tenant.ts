/** Keeps the API server of a virtual cluster busy, for tests of `spec.engine: auto`. */
import type { Client } from '../../src/client/contract.ts'

/** Most of the work of a selector that matches nothing is the server's. */
const PATH = '/apis/rbac.authorization.k8s.io/v1/clusterroles?labelSelector=a%3Db'

/** A new connection waits for the next control plane, whose start outlasts the client's timeout on an overloaded machine. */
function ignoreConnectTimeout(error: NodeJS.ErrnoException): void {
  if (error.code !== 'UND_ERR_CONNECT_TIMEOUT') throw error
}

/** Resolves with the result of `meanwhile`. Rejects if a request fails. */
export async function keepBusy<T>(tenant: Client, meanwhile: () => Promise<T>): Promise<T> {
  let isBusy = true
  const list = async (): Promise<void> => {
    while (isBusy) await tenant.raw('GET', PATH).catch(ignoreConnectTimeout)
  }
  const outcome = meanwhile().finally(() => (isBusy = false))
  const [result] = await Promise.all([outcome, ...Array.from({ length: 16 }, list)])
  return result
}
