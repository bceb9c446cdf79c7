/** Waits until a cluster has the objects that tests depend on. */
import type { KubeObject } from '../../machinery/object.ts'
import type { Client, InformerOptions, Resource } from '../contract.ts'
import { resources } from '../resources.ts'

/** Generous, because the machine may be busy. */
const TIMEOUT_MS = 120_000

/** Resolves with the first defined result of `predicate`. `what` names the condition in the timeout error. */
export async function waitForObjects<T>(
  client: Client,
  resource: Resource,
  options: InformerOptions,
  what: string,
  predicate: (objects: readonly KubeObject[]) => T | undefined,
): Promise<T> {
  const ended = new AbortController()
  const informer = client.informer(resource, { ...options, signal: ended.signal })
  try {
    return await new Promise<T>((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`timed out after ${TIMEOUT_MS / 1000} s waiting until ${what}`)),
        TIMEOUT_MS,
      )
      const check = (): void => {
        const seen = predicate(informer.list())
        if (seen === undefined) return
        clearTimeout(timer)
        resolve(seen)
      }
      informer.onEvent(check)
      informer.ready().then(check, reject)
    })
  } finally {
    ended.abort()
  }
}

interface Conditioned {
  readonly conditions?: readonly { readonly type: string; readonly status: string }[]
}

export const isTrue = (object: KubeObject, type: string): boolean =>
  ((object['status'] as Conditioned | undefined)?.conditions ?? []).some(
    (one) => one.type === type && one.status === 'True',
  )

export const waitForReadyNodes = (client: Client, count: number): Promise<true> =>
  waitForObjects(client, resources.nodes, {}, 'the nodes are ready', (nodes) =>
    nodes.filter((node) => isTrue(node, 'Ready')).length >= count ? true : undefined,
  )

/** Pods are rejected until their namespace has its default ServiceAccount. */
export const waitForDefaultServiceAccount = (client: Client): Promise<true> =>
  waitForObjects(
    client,
    resources.serviceaccounts,
    { namespace: 'default' },
    'the default ServiceAccount exists',
    (accounts) => (accounts.some(({ metadata }) => metadata.name === 'default') ? true : undefined),
  )
