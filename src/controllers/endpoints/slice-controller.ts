/** The EndpointSlice controller. */
import { isBoundToOwnNodes } from '../../apiserver/mixed-nodes.ts'
import { resources } from '../../client/resources.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { label, splitKey } from '../meta.ts'
import type { Node, Pod } from '../objects.ts'
import { selectsPods } from './endpoint.ts'
import { ManagedSlices } from './managed-slices.ts'
import { type EndpointSlice, MANAGER, sliceChanges } from './slices.ts'
import { podsOf, type ServiceSource, watchServices } from './watch.ts'
import { enqueueFound } from '../affected.ts'

const ZONE = 'topology.kubernetes.io/zone'

/**
 * Maintains the EndpointSlices of Services with a selector. The garbage collector deletes them with their Service.
 * @param mixed whether pods on the host get separate slices, which this cluster's kube-proxy ignores
 */
export function endpointSliceController(context: ControllerContext, mixed = false): Controller {
  const slices = new ManagedSlices<EndpointSlice>(context, MANAGER)
  const nodes = context.client.informer<Node>(resources.nodes)
  let source: ServiceSource
  return {
    name: 'endpointslice',
    findSubject: (key) => ({ resource: resources.services, key }),
    start() {
      source = watchServices(context)
      slices.start()
      nodes.onEvent((event) => {
        if (event.type === 'delete' || !source.services.synced) return
        const before = event.type === 'update' ? label(event.old, ZONE) : undefined
        if (label(event.object, ZONE) === before) return
        enqueueFound(context, source.services, '', () => source.services.list())
      })
    },
    async reconcile(key) {
      // The engine bounds synchronous work: it starts no more keys than fit into one event-loop tick.
      const read = [source.services, source.pods, slices.informer, nodes]
      if (!read.every((one) => one.synced)) await Promise.all(read.map((one) => one.ready()))
      const { namespace, name } = splitKey(key)
      const service = source.services.get(namespace, name)
      if (service === undefined) return slices.forget(key)
      if (!selectsPods(service) || service.metadata.deletionTimestamp !== undefined) return
      const wait = slices.waitsFor(key)
      if (wait > 0) return context.enqueue(key, wait)
      const zoneOf = (node: string): string | undefined => {
        const known = nodes.get('', node)
        return known === undefined ? undefined : label(known, ZONE)
      }
      const pods = podsOf(service, source.pods)
      const isOnHost = (pod: Pod): boolean => mixed && !isBoundToOwnNodes(pod, (name) => nodes.get('', name))
      const changes = sliceChanges(service, pods, slices.of(key), zoneOf, isOnHost)
      await slices.write(key, changes)
    },
  }
}
