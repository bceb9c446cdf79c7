/** Writes the Services of the rule `hostServices` into a virtual cluster. */
import { mirrorsHostService } from '../../../apiserver/registry/services/host-service.ts'
import type { Informer, Resource } from '../../../client/contract.ts'
import { exemptWrites } from '../../../client/middleware/acting.ts'
import { resources } from '../../../client/resources.ts'
import { SERVICE_NAME } from '../../../controllers/endpoints/slices.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { ResolvedHostServices } from '../../from-host/host-services.ts'
import { buildMirroredService, buildMirroredSlices } from '../../resources/shared-services/mirrored.ts'
import type { Session } from '../../tenant/session.ts'
import { writeServices, type ServiceTarget, type SyncReport } from './writer.ts'

const MIRRORED_INDEX = 'host-service'

export function syncMirroredServices(
  session: Session,
  { services, undecided }: ResolvedHostServices,
  report: SyncReport,
): Promise<void> {
  const desired = services.map((one) => ({
    mapping: one,
    service: buildMirroredService(one),
    slices: buildMirroredSlices(one),
  }))
  const isUndecided = ({ metadata }: KubeObject): boolean =>
    undecided.some(
      ({ to }) => to.namespace === metadata.namespace && to.name === (metadata.labels?.[SERVICE_NAME] ?? metadata.name),
    )
  return writeServices(createTenantTarget(session), desired, report, isUndecided)
}

function createTenantTarget(session: Session): ServiceTarget {
  const client = exemptWrites(session.tenant.client)
  const where = ({ metadata }: KubeObject) => ({ namespace: metadata.namespace! })
  return {
    description: 'the virtual cluster',
    listOwn(resource: Resource) {
      const informer: Informer = session.informers[resource === resources.services ? 'Service' : 'EndpointSlice']
      informer.addIndex(MIRRORED_INDEX, (object) => (mirrorsHostService(object) ? ['yes'] : []))
      return informer.byIndex(MIRRORED_INDEX, 'yes')
    },
    isOwn: mirrorsHostService,
    get: (resource, object) => client.get(resource, object.metadata.name!, where(object)),
    async create(resource, object) {
      await ensureNamespace(session, object.metadata.namespace!)
      return client.create(resource, object, where(object))
    },
    patch: (resource, object, body) =>
      client.patch(resource, object.metadata.name!, { type: 'merge', body }, where(object)),
    async delete(resource, object) {
      try {
        const preconditions = { uid: object.metadata.uid! }
        await client.delete(resource, object.metadata.name!, { ...where(object), preconditions })
      } catch (error) {
        if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
      }
    },
  }
}

async function ensureNamespace({ namespaces, tenant }: Session, name: string): Promise<void> {
  if (namespaces.get('', name) !== undefined) return
  try {
    await exemptWrites(tenant.client).create(resources.namespaces, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name },
    })
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}
