/** The kubelet names a missing ConfigMap or Secret by its host name, which the tenant does not know. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Tenant } from '../../types.ts'
import { translateMessage } from '../../translate/event.ts'

const STATUS_LISTS = ['initContainerStatuses', 'containerStatuses', 'ephemeralContainerStatuses'] as const

const hasConfigError = ({ state }: KubeObject): boolean => state?.waiting?.reason === 'CreateContainerConfigError'

/** @param status of the tenant's pod; its lists are replaced, not changed */
export function translateConfigErrors(
  status: Record<string, unknown>,
  host: KubeObject,
  pod: KubeObject,
  tenant: Tenant,
): void {
  for (const list of STATUS_LISTS) {
    const containers = status[list] as readonly KubeObject[] | undefined
    if (containers?.some(hasConfigError) !== true) continue
    status[list] = containers.map((container) => {
      if (!hasConfigError(container)) return container
      const { waiting } = container['state']
      // In a shared host namespace translateMessage keeps the namespace's name, which may be any word of a message.
      const { namespace = '' } = pod.metadata
      const message = String(waiting.message ?? '').replace(` ${host.metadata.namespace}/`, ` ${namespace}/`)
      return { ...container, state: { waiting: { ...waiting, message: translateMessage(message, host, pod, tenant) } } }
    })
  }
}
