/** Handles pods that are created before a controller has created the default ServiceAccount of their namespace. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Range } from '../../../store/contract.ts'

const ACCOUNTS = 'core/serviceaccounts/'
/** Milliseconds that a pod waits for the account, the same as upstream. */
const PATIENCE = 1500

/** Resolves when the account exists or the wait times out. Returns `undefined` if the pod need not wait. */
export function defaultAccount(range: Range, pod: KubeObject): Promise<void> | undefined {
  const { namespace = '' } = pod.metadata
  const name = (pod['spec'] as { serviceAccountName?: string } | undefined)?.serviceAccountName ?? ''
  const key = `${ACCOUNTS}${namespace}/default`
  if ((name !== '' && name !== 'default') || range.latest(key) !== undefined) return undefined
  if (range.latest(`core/namespaces//${namespace}`) === undefined) return undefined
  const { promise, resolve } = Promise.withResolvers<void>()
  const stop = range.watch(ACCOUNTS, range.revision, (event) => {
    if (event.entry.key === key) resolve()
  })
  const timer = setTimeout(resolve, PATIENCE)
  return promise.finally(() => {
    clearTimeout(timer)
    stop()
  })
}
