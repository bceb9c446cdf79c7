/** The kubelet names a missing ConfigMap or Secret by its host name, which the tenant does not know. */
import type { ContainerStatus, Pod, PodStatus } from '../../../machinery/types/generated/kinds.ts'
import type { Tenant } from '../../types.ts'
import { translateMessage } from '../../translate/event.ts'

const STATUS_LISTS = ['initContainerStatuses', 'containerStatuses', 'ephemeralContainerStatuses'] as const

const hasConfigError = ({ state }: ContainerStatus): boolean => state?.waiting?.reason === 'CreateContainerConfigError'

/** @param status of the tenant's pod; its lists are replaced, not changed */
export function translateConfigErrors(status: PodStatus, host: Pod, pod: Pod, tenant: Tenant): void {
  for (const list of STATUS_LISTS) {
    const containers = status[list]
    if (containers?.some(hasConfigError) !== true) continue
    status[list] = containers.map((container) => {
      if (!hasConfigError(container)) return container
      const waiting = container.state.waiting!
      // In a shared host namespace translateMessage keeps the namespace's name, which may be any word of a message.
      const { namespace = '' } = pod.metadata
      const message = (waiting.message ?? '').replace(` ${host.metadata.namespace}/`, ` ${namespace}/`)
      return { ...container, state: { waiting: { ...waiting, message: translateMessage(message, host, pod, tenant) } } }
    })
  }
}
