/** The EndpointSlice mirroring controller: for services without a selector, whose Endpoints are written by hand. */
import { resources } from '../../client/resources.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { keyOf, splitKey } from '../meta.ts'
import type { Service } from '../objects.ts'
import { ManagedSlices } from '../endpoints/managed-slices.ts'
import { isMirrored, MANAGER, mirrorChanges } from './slices.ts'
import type { Endpoints, MirrorSlice } from './slices.ts'

export function endpointSliceMirroringController(context: ControllerContext): Controller {
  const { client } = context
  const endpoints = client.informer<Endpoints>(resources.endpoints)
  const services = client.informer<Service>(resources.services)
  const slices = new ManagedSlices<MirrorSlice>(context, MANAGER)

  return {
    name: 'endpointslicemirroring',
    findSubject: (key) => ({ resource: resources.endpoints, key }),
    start() {
      const enqueue = ({ object }: { readonly object: Endpoints | Service }): void => context.enqueue(keyOf(object))
      endpoints.onEvent(enqueue)
      services.onEvent(enqueue)
      slices.start()
    },
    async reconcile(key) {
      const sources = [endpoints, services, slices.informer]
      if (sources.some(({ synced }) => !synced)) await Promise.all(sources.map((one) => one.ready()))
      const { namespace, name } = splitKey(key)
      const wait = slices.waitsFor(key)
      if (wait > 0) return context.enqueue(key, wait)
      await slices.write(key, mirrorChanges(mirrored(namespace, name), slices.of(key)))
    },
  }

  /** Returns the Endpoints of this name, if they should be mirrored. */
  function mirrored(namespace: string, name: string): Endpoints | undefined {
    const found = endpoints.get(namespace, name)
    const service = services.get(namespace, name)
    if (found === undefined || service === undefined || service.spec.selector !== undefined) return undefined
    return isMirrored(found) ? found : undefined
  }
}
