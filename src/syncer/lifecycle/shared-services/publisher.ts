/** Writes the host objects of the rules: published Services, and the routes of host Services for the node agent. */
import type { Informer, Resource } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import { hasHostAddress } from '../../../apiserver/registry/services/host.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { EndpointSlice } from '../../../machinery/types/generated/kinds.ts'
import type { ResolvedHostServices } from '../../from-host/host-services.ts'
import type { Host } from '../../host/host.ts'
import { identityOf, labels } from '../../identity.ts'
import { getPodAddresses, POD_ADDRESS_INDEX } from '../../policy/endpoint-addresses.ts'
import {
  createProblem,
  expandMappings,
  formatServiceName,
  type ExpandedMapping,
  type MappingProblem,
} from '../../policy/service-mappings.ts'
import { serviceOf } from '../../resources/endpoint-slice.ts'
import { ROUTED_BY_NODE_AGENT } from '../../resources/pod/node-agent.ts'
import {
  buildPublishedService,
  buildPublishedSlices,
  buildRouteService,
  MAX_PUBLISHED_SLICES,
  RULE_LABEL,
} from '../../resources/shared-services/published.ts'
import type { Session } from '../../tenant/session.ts'
import { writeServices, type DesiredService, type ServiceTarget, type SyncReport } from './writer.ts'

const BY_RULE_OWNER = 'rule-owner'
const BY_SERVICE = 'shared-service'

/** Returns the state id of the virtual cluster whose rules have created a host object. */
export const getRuleOwner = ({ metadata }: KubeObject): string | undefined =>
  metadata.labels?.[RULE_LABEL] === undefined ? undefined : metadata.labels[labels.cluster]

export class ServicePublisher {
  readonly #host: Host

  constructor(host: Host) {
    this.#host = host
    host.allPods.addIndex(POD_ADDRESS_INDEX, getPodAddresses)
    for (const informer of [host.informers.Service, host.informers.EndpointSlice] as Informer[])
      informer.addIndex(BY_RULE_OWNER, (object) => {
        const owner = getRuleOwner(object)
        return owner === undefined ? [] : [owner]
      })
  }

  hasObjects(uid: string): boolean {
    return this.#listOwn(uid, resources.services).length + this.#listOwn(uid, resources.endpointslices).length > 0
  }

  async sync(session: Session, hostServices: ResolvedHostServices, report: SyncReport): Promise<void> {
    const { tenant, rules, isolation } = session
    if (rules.publishedServices.length > 0) await this.#host.allPods.ready()
    const mappings = expandMappings('publishedServices', rules.publishedServices, tenant, report.problems)
    const desired = mappings.flatMap((mapping) => this.#buildPublished(session, mapping, report.problems) ?? [])
    const routed = isolation.services === ROUTED_BY_NODE_AGENT ? hostServices.services : []
    for (const mapping of new Map(routed.map((one) => [formatServiceName(one.from), one])).values()) {
      const { type, clusterIP } = mapping.service.spec
      if (type !== 'ExternalName' && clusterIP !== 'None')
        desired.push({ mapping, service: buildRouteService(tenant, mapping.from, rules.clusterDomain), slices: [] })
    }
    const isKept = ({ metadata }: KubeObject): boolean =>
      hostServices.undecided.length > 0 && metadata.labels![RULE_LABEL] === 'hostServices'
    return writeServices(this.#createTarget(session), desired, report, isKept)
  }

  /** Deletes the endpoints of a cluster that is no longer synced, because other pods will get their addresses. */
  async withdraw(uid: string): Promise<void> {
    if (!this.hasObjects(uid)) return
    await this.#host.waitForCreations(uid)
    for (const slice of await this.#host.listLive(resources.endpointslices, uid))
      if (getRuleOwner(slice) === uid) await this.#host.delete(resources.endpointslices, slice)
  }

  #buildPublished(session: Session, mapping: ExpandedMapping, problems: MappingProblem[]): DesiredService | undefined {
    const report = (reason: MappingProblem['reason'], text: string): undefined =>
      void problems.push(createProblem(mapping, reason, text))
    const { tenant, informers } = session
    const { from, to } = mapping
    const name = formatServiceName(from)
    // A purge would not find an object in another namespace.
    if (this.#host.client.namespaces?.includes(to.namespace) === false)
      return report(
        'Forbidden',
        `the manager is restricted to other namespaces than ${to.namespace}; publish the Service in one of those`,
      )
    const service = session.get('Service', from.namespace, from.name)
    if (service === undefined)
      return report('ServiceNotFound', `the virtual cluster has no Service ${name}; it is published once it exists`)
    if (service.spec.type === 'ExternalName' || hasHostAddress(service))
      return report(
        'Unsupported',
        `the Service ${name} does not lead to pods of the virtual cluster; give it a selector and a cluster IP`,
      )
    const informer = informers.EndpointSlice
    informer.addIndex(BY_SERVICE, (slice) => [serviceOf(slice) ?? ''])
    const isOwnPod = (address: string): boolean => {
      const pods = this.#host.allPods.byIndex(POD_ADDRESS_INDEX, address)
      return pods.length > 0 && pods.every((pod) => identityOf(pod)?.tenant === tenant.uid)
    }
    const built = buildPublishedSlices(tenant, mapping, informer.byIndex(BY_SERVICE, name) as EndpointSlice[], isOwnPod)
    if (built.hasForeign)
      report(
        'Unsupported',
        `the Service ${name} has endpoints that are not pods of the virtual cluster, which are not published; remove them`,
      )
    if (built.hasTooMany)
      report(
        'Unsupported',
        `the endpoints of the Service ${name} need more than ${MAX_PUBLISHED_SLICES} EndpointSlices, and the rest is not published; use the same ports in all pods`,
      )
    return { mapping, service: buildPublishedService(tenant, mapping, service), slices: built.slices }
  }

  #listOwn(uid: string, resource: Resource): readonly KubeObject[] {
    return this.#host.informers[resource === resources.services ? 'Service' : 'EndpointSlice'].byIndex(
      BY_RULE_OWNER,
      uid,
    )
  }

  #createTarget(session: Session): ServiceTarget {
    const host = this.#host
    const { uid } = session.tenant
    // A write after the end of the session could outlast the purge, or undo the work of the next session.
    const whileSynced = <T>(write: () => Promise<T>): Promise<T> =>
      session.stopped ? Promise.reject(new Error('the virtual cluster is no longer synced')) : write()
    return {
      description: 'the host',
      listOwn: (resource) => this.#listOwn(uid, resource),
      isOwn: (object) => getRuleOwner(object) === uid,
      get: (resource, { metadata }) => host.client.get(resource, metadata.name!, { namespace: metadata.namespace! }),
      create: (resource, object) => whileSynced(() => host.create(resource, object)),
      patch: (resource, object, body) => whileSynced(() => host.patch(resource, object, 'merge', body)),
      delete: (resource, object) => whileSynced(() => host.delete(resource, object)),
    }
  }
}
