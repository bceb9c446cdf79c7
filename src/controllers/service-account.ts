/** Every namespace has a ServiceAccount `default`. */
import { isTerminating } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import type { Controller, ControllerContext } from './contract.ts'
import type { Namespace } from './objects.ts'

const NAME = 'default'

/** Creates the ServiceAccount where it is missing, and recreates it after deletion. Keys are namespaces. */
export function serviceAccountController(context: ControllerContext): Controller {
  const namespaces = context.client.informer<Namespace>(resources.namespaces)
  const accounts = context.client.informer(resources.serviceaccounts)
  return {
    name: 'serviceaccount',
    start() {
      namespaces.onEvent(({ type, object }) => {
        if (type !== 'delete') context.enqueue(object.metadata.name!)
      })
      accounts.onEvent(({ type, object }) => {
        if (type === 'delete' && object.metadata.name === NAME) context.enqueue(object.metadata.namespace!)
      })
    },
    async reconcile(namespace) {
      if (!accounts.synced) await accounts.ready()
      if (accounts.get(namespace, NAME) !== undefined) return
      const owner = namespaces.get('', namespace)
      if (owner === undefined || isNamespaceTerminating(owner)) return
      const account: KubeObject = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: NAME, namespace } }
      await createUnlessTerminating(() => context.client.create(resources.serviceaccounts, account, { namespace }))
    },
  }
}

export function isNamespaceTerminating(namespace: Namespace): boolean {
  return namespace.metadata.deletionTimestamp !== undefined || namespace.status?.phase === 'Terminating'
}

/** Creates the object, ignoring the errors that it already exists or that its namespace is terminating. */
export async function createUnlessTerminating(create: () => Promise<unknown>): Promise<void> {
  try {
    await create()
  } catch (error) {
    if (!isReason(error, 'AlreadyExists') && !isReason(error, 'NotFound') && !isTerminating(error)) throw error
  }
}
