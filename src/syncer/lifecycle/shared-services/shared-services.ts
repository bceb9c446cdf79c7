/**
 * Applies the rules `hostServices` and `publishedServices`. One work item syncs all entries of a tenant. A tenant without
 * entries, and without objects of earlier entries, has no state here.
 */
import { mirrorsHostService } from '../../../apiserver/registry/services/host-service.ts'
import type { InformerEvent } from '../../../client/contract.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { resolveHostServices, type ResolvedHostServices } from '../../from-host/host-services.ts'
import { ServiceDirectory, type ServiceSubscription } from '../../from-host/service-directory.ts'
import { labels } from '../../identity.ts'
import { getPodAddresses } from '../../policy/endpoint-addresses.ts'
import { expandMappings, formatServiceName, type MappingProblem } from '../../policy/service-mappings.ts'
import { serviceOf } from '../../resources/endpoint-slice.ts'
import { getHostServiceTraffic } from '../../resources/shared-services/traffic.ts'
import { queueObjects, type Session } from '../../tenant/session.ts'
import type { HookContext } from '../hooks.ts'
import { notifyAddressesChange, tenantHooksOf } from '../tenant-hooks.ts'
import { syncMirroredServices } from './mirror.ts'
import { getRuleOwner, ServicePublisher } from './publisher.ts'
import type { SyncReport } from './writer.ts'

interface TenantState {
  readonly session: Session
  readonly subscription: ServiceSubscription
  /** Undefined until the first sync has ended. */
  problems?: readonly MappingProblem[]
}

/** Resolves a tenant's host Services, and records the traffic to them in its view. Returns whether that has changed. */
export async function updateHostServices(
  session: Session,
  subscription: ServiceSubscription,
): Promise<ResolvedHostServices & { readonly hasNewTraffic: boolean }> {
  const resolved = await resolveHostServices(session, subscription)
  subscription.prune()
  const traffic = resolved.services.map((one) => getHostServiceTraffic(one, session.hostAddresses))
  const hasNewTraffic = !equalJson(traffic, session.hostServices)
  session.hostServices = traffic
  return { ...resolved, hasNewTraffic }
}

export class SharedServices {
  readonly #context: HookContext
  readonly #directory: ServiceDirectory
  readonly #publisher: ServicePublisher
  /** By tenant uid. */
  readonly #tenants = new Map<string, TenantState>()
  #stopHostWatch: (() => void) | undefined

  constructor(context: HookContext) {
    this.#context = context
    this.#directory = new ServiceDirectory(context.host.client)
    this.#publisher = new ServicePublisher(context.host)
  }

  /**
   * Starts to follow a tenant whose caches are filled. Its NetworkPolicies must not be synced before the result resolves,
   * because they would block the host Services for a moment.
   */
  add(session: Session): Promise<void> | undefined {
    const { tenant, rules, informers } = session
    const isNeeded =
      rules.hostServices.length + rules.publishedServices.length > 0 ||
      this.#publisher.hasObjects(tenant.uid) ||
      informers.Service.list().some(mirrorsHostService)
    return isNeeded ? this.#follow(session) : undefined
  }

  async #follow(session: Session): Promise<void> {
    const { uid } = session.tenant
    const subscription = this.#directory.subscribe(() => this.#queue(uid))
    session.onStop(() => subscription.close())
    await updateHostServices(session, subscription)
    if (session.stopped) return
    this.#stopHostWatch ??= this.#watchHost()
    this.#tenants.set(uid, { session, subscription })
    session.onStop(() => this.#tenants.delete(uid), ...this.#watchTenant(session))
  }

  /** Queues the first sync of a tenant that has been added. */
  start({ tenant }: Session): void {
    this.#queue(tenant.uid)
  }

  stop(): void {
    this.#stopHostWatch?.()
  }

  /** Returns the entries of a tenant's rules that are not in effect. Undefined until the rules have been applied once. */
  getProblems(uid: string): readonly MappingProblem[] | undefined {
    return this.#tenants.get(uid)?.problems
  }

  /** Retries what no watch reports: changed permissions, and host names that have become free. */
  async refresh(): Promise<void> {
    await this.#directory.refresh()
    for (const uid of this.#tenants.keys()) this.#queue(uid)
  }

  /** See {@link ServicePublisher.withdraw}. */
  withdraw(uid: string): Promise<void> {
    return this.#publisher.withdraw(uid)
  }

  async sync(session: Session): Promise<void> {
    const state = this.#tenants.get(session.tenant.uid)
    if (state?.session !== session) return
    const resolved = await updateHostServices(session, state.subscription)
    if (session.stopped) return
    if (resolved.hasNewTraffic && session.events !== undefined) {
      queueObjects(session.events, 'NetworkPolicy', session.informers.NetworkPolicy.list())
      notifyAddressesChange(session)
    }
    const report: SyncReport = { problems: [...resolved.problems], failures: [] }
    // The host comes first, because the tenant's webhooks can delay the writes to the virtual cluster.
    await this.#publisher.sync(session, resolved, report)
    if (!session.stopped) await syncMirroredServices(session, resolved, report)
    if (!session.stopped && resolved.undecided.length === 0 && !equalJson(report.problems, state.problems)) {
      state.problems = report.problems
      this.#context.onSharedServices(session.tenant.uid)
    }
    if (report.failures.length > 0) throw report.failures[0]
  }

  #queue(uid: string | undefined): void {
    const state = this.#tenants.get(uid ?? '')
    if (state !== undefined) this.#context.queues.addSharedServices(state.session)
  }

  #watchTenant(session: Session): (() => void)[] {
    const { tenant, rules, informers, namespaces } = session
    const mirrored = expandMappings('hostServices', rules.hostServices, tenant, []).map(({ to }) => to)
    const published = expandMappings('publishedServices', rules.publishedServices, tenant, []).map(({ from }) => from)
    const names = new Set<string | undefined>([...mirrored, ...published].map(formatServiceName))
    const queueIf = (isRelevant: (object: KubeObject) => boolean) => (event: InformerEvent) => {
      if (isRelevant(event.object) || (event.type === 'update' && isRelevant(event.old))) this.#queue(tenant.uid)
    }
    return [
      informers.Service.onEvent(
        queueIf((one) => mirrorsHostService(one) || names.has(`${one.metadata.namespace!}/${one.metadata.name!}`)),
      ),
      // The engine ignores mirrored Services, but the objects that refer to one depend on it.
      informers.Service.onEvent(({ type, object }) => {
        if (type !== 'update' && mirrorsHostService(object) && session.events !== undefined)
          tenantHooksOf('Service').afterChange!(session, object, session.events)
      }),
      informers.EndpointSlice.onEvent(queueIf((slice) => mirrorsHostService(slice) || names.has(serviceOf(slice)))),
      namespaces.onEvent(queueIf(({ metadata }) => mirrored.some(({ namespace }) => namespace === metadata.name))),
    ]
  }

  #watchHost(): () => void {
    const { informers, allPods } = this.#context.host
    const queueOwner = ({ object }: InformerEvent): void => this.#queue(getRuleOwner(object))
    const stops = [
      informers.Service.onEvent(queueOwner),
      informers.EndpointSlice.onEvent(queueOwner),
      // An address is published only while a pod of the tenant has it.
      allPods.onEvent((event) => {
        const uid = event.object.metadata.labels?.[labels.cluster] ?? ''
        if ((this.#tenants.get(uid)?.session.rules.publishedServices.length ?? 0) === 0) return
        if (event.type !== 'update' || !equalJson(getPodAddresses(event.old), getPodAddresses(event.object)))
          this.#queue(uid)
      }),
    ]
    return () => stops.forEach((stop) => stop())
  }
}
