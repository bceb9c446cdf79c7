/** Explains why an object has no translation yet, by naming what its kind depends on. */
import type { KubeObject } from '../../machinery/object.ts'
import { delayed, waitsFor, type Blocker } from '../work/blocker.ts'
import { endpointSlices } from '../resources/endpoint-slice.ts'
import { getAwaitedResources, waitsForScheduler } from '../resources/pod/binding.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { TranslationResult } from '../resources/translation.ts'
import type { Session } from '../tenant/session.ts'
import type { TenantView } from '../types.ts'

/** Returns why a translation has no host object, or undefined when the object does not belong on the host. */
export function findTranslationBlocker(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  { warnings }: TranslationResult,
): Blocker | undefined {
  if (warnings.length > 0) return { reason: 'NotSynced', message: warnings.join('; ') }
  const hasService = (namespace: string, name: string): boolean => session.get('Service', namespace, name) !== undefined
  return findDependency(session, kind, object, hasService)
}

/**
 * Names the dependency of an object whose translation is absent without a reason. Returns undefined when the object does not
 * belong on the host, for example because a controller in the virtual cluster serves its class.
 *
 * @param hasService whether the virtual cluster has a Service
 */
export function findDependency(
  view: TenantView,
  kind: SyncedKind,
  object: KubeObject,
  hasService: (namespace: string, name: string) => boolean,
): Blocker | undefined {
  if (kind === 'Pod') return findPodDependency(view, object)
  if (kind.endsWith('Route')) return findGateway(view, object)
  if (kind !== 'EndpointSlice') return undefined
  const [, namespace = '', name = ''] = endpointSlices.references!(object)[0]?.split('/') ?? []
  // The virtual cluster's own API server has no copy on the host.
  if (!hasService(namespace, name) || (namespace === 'default' && name === 'kubernetes')) return undefined
  return waitsFor(`Service ${namespace}/${name}`)
}

function findPodDependency(view: TenantView, pod: KubeObject): Blocker {
  if (waitsForScheduler(pod, view.rules))
    return delayed(
      `the pod waits for the scheduler ${pod['spec'].schedulerName}, which has to run in the virtual cluster; start it, or remove spec.schedulerName`,
    )
  const awaited = getAwaitedResources(pod, view)
  if (awaited.length > 0) {
    const conditions: readonly KubeObject[] = pod['status']?.conditions ?? []
    const why = conditions.find(({ type }) => type === 'PodScheduled')?.['message'] as string | undefined
    const what = `the pod waits for the scheduler of the virtual cluster, because it requests the tenant-defined resources ${awaited.join(', ')}`
    return delayed(why === undefined ? what : `${what}: ${why}`)
  }
  const created: readonly KubeObject[] = pod['status']?.resourceClaimStatuses ?? []
  const template = ((pod['spec'].resourceClaims ?? []) as readonly KubeObject[]).find(
    (claim) => claim['resourceClaimName'] === undefined && !created.some(({ name }) => name === claim['name']),
  )?.['resourceClaimTemplateName'] as string | undefined
  return template === undefined
    ? delayed('the pod waits for an object that it refers to, which is not on the host yet')
    : delayed(`the pod waits for a claim from ResourceClaimTemplate ${template}; check that the template exists`)
}

function findGateway(view: TenantView, route: KubeObject): Blocker | undefined {
  const parents: readonly { namespace?: string; name: string }[] = route['spec']?.parentRefs ?? []
  for (const { namespace = route.metadata.namespace!, name } of parents) {
    const gateway = view.gateway(namespace, name)
    if (gateway === undefined || view.classOf('GatewayClass', gateway['spec'].gatewayClassName) === 'own') continue
    if (view.hostName('Gateway', namespace, name) === undefined) return waitsFor(`Gateway ${namespace}/${name}`)
  }
  return undefined
}
