/** Decides whether the annotations of an object that publishes something, and of its backends, mean the same on the host. */
import { mirrorsHostService } from '../../../apiserver/registry/services/host-service.ts'
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { Service } from '../../../machinery/types/kinds.ts'
import type { Descriptor, TenantView, Translation } from '../../types.ts'
import {
  describeDroppedRestrictions,
  findDroppedRestrictions,
  isBackendKey,
  restrictsAccess,
} from './access-control.ts'
import { translateAnnotationReferences, listAnnotatedData } from './annotation-references.ts'
import { checkExternalName } from './external-names.ts'

interface BackendVerdict {
  readonly rules: TenantView['rules']
  readonly dropped: readonly string[]
  readonly problem: string | undefined
}

/** Cached per version of a Service, so that each Ingress does not reread all annotations of all its backends. */
const verdicts = new WeakMap<KubeObject, BackendVerdict>()

/**
 * Returns why an Ingress or route may not route to these Services. Kong, HAProxy, GKE and AWS read access control from
 * the backend. The Service itself stays on the host, because the tenant's pods need its cluster IP.
 *
 * @param backends `Service/namespace/name`; other references are skipped
 */
function checkBackends(view: TenantView, kind: string, backends: readonly string[]): string | undefined {
  for (const reference of new Set(backends)) {
    const [target, namespace, name] = reference.split('/') as [string, string, string]
    const service = target === 'Service' ? view.service(namespace, name) : undefined
    if (service === undefined) continue
    let known = verdicts.get(service)
    if (known?.rules !== view.rules) {
      const [problem] = translateAnnotationReferences(view, service).problems.values()
      known = { rules: view.rules, dropped: findDroppedRestrictions(view, service).filter(isBackendKey), problem }
      verdicts.set(service, known)
    }
    const backend = `its backend, Service ${namespace}/${name}`
    if (mirrorsHostService(service))
      return `the ${kind} is not published because of ${backend}: it mirrors a Service of the host; use a Service of your own pods`
    if (known.dropped.length > 0) return describeDroppedRestrictions(known.dropped, kind, backend)
    if (known.problem !== undefined) return `the ${kind} is not published because of ${backend}: ${known.problem}`
    const { type, externalName = '' } = (service as Service).spec
    const external = type === 'ExternalName' ? checkExternalName(view, externalName, namespace) : undefined
    if (external !== undefined)
      return `the ${kind} is not published because of ${backend}: spec.externalName ${external}`
  }
  return undefined
}

export interface PublishOptions {
  /** The host object, if it exists. */
  readonly host?: KubeObject | undefined
  /** What the object routes to, as in {@link Descriptor.references}. */
  readonly backends?: readonly string[]
  /** A key that the caller syncs itself. */
  readonly except?: string
}

/** The annotations that get other values on the host, or the reason why the object stays off the host. */
export function publishAnnotations(
  view: TenantView,
  object: KubeObject,
  { host, backends = [], except }: PublishOptions = {},
): { readonly annotations: StringMap } | { readonly absent: string } {
  const kind = object.kind ?? 'object'
  const dropped = findDroppedRestrictions(view, object, host).filter((key) => key !== except)
  if (dropped.length > 0) return { absent: describeDroppedRestrictions(dropped, kind) }
  const { annotations, problems } = translateAnnotationReferences(view, object)
  const [absent = checkBackends(view, kind, backends)] = problems.values()
  return absent === undefined ? { annotations } : { absent }
}

/** Whether objects of a kind only route requests, so that deleting one from the host destroys nothing. */
export const isRoutingKind = (kind: string): boolean =>
  /Route|^Ingress$|^HTTPProxy$|^Virtual(?:Server|Service)$|^TransportServer$|^(?:TCP)?Mapping$/.test(kind)

/** Whether a route that the host has lacks a restriction of the desired one, so that it must go if the host rejects the update. */
export function lacksRestriction(desired: KubeObject, host: KubeObject): boolean {
  if (!isRoutingKind(desired.kind ?? '')) return false
  const hostAnnotations = host.metadata.annotations ?? {}
  return Object.entries(desired.metadata.annotations ?? {}).some(
    ([key, value]) => restrictsAccess(key, value) && !restrictsAccess(key, hostAnnotations[key] ?? ''),
  )
}

/** Applies {@link publishAnnotations} to a kind that the syncer knows nothing about, such as a route of OpenShift. */
export function withAnnotationChecks(descriptor: Descriptor): Descriptor {
  return {
    ...descriptor,
    uses: (object, view) => [...(descriptor.uses?.(object, view) ?? []), ...listAnnotatedData(view, object)],
    toHost(object, view, host) {
      const translation = descriptor.toHost(object, view, host)
      // Deleting an object of another kind, such as a database, could destroy data. It gets no further changes instead.
      const withdraw = (absent: string | undefined): Translation =>
        host === undefined || isRoutingKind(descriptor.kind)
          ? { absent }
          : { rejected: `${absent}; the object stays on the host without further changes until it is deleted` }
      if ('absent' in translation) return withdraw(translation.absent)
      if ('rejected' in translation) return translation
      const published = publishAnnotations(view, object, { host })
      if ('absent' in published) return withdraw(published.absent)
      return { ...translation, annotations: { ...published.annotations, ...translation.annotations } }
    },
  }
}
