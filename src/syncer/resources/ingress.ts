/**
 * Syncs the Ingresses of offered classes to the host, and their load balancer status back.
 *
 * Offered classes are mirrored into each virtual cluster (../from-host/classes.ts). A class that the tenant creates is
 * left to the tenant's own controller. The names of Services and Secrets are translated, in annotations too.
 */
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { Ingress, IngressBackend, IngressSpec } from '../../machinery/types/kinds.ts'
import type { Descriptor, TenantView, Translation } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import { explainMissingClass } from './classes.ts'
import { ACTIONS_PREFIX } from './publishing/annotation-rewrites.ts'
import { listAnnotatedServices, listAnnotatedData } from './publishing/annotation-references.ts'
import { publishAnnotations } from './publishing/annotations.ts'
import { claimHosts } from './publishing/host-names.ts'
import { compileFieldCheck, type Fields } from '../policy/fields.ts'
import { isAllowedAnnotation } from '../policy/host-keys.ts'
import type { PartialObject } from '../policy/partial-object.ts'

export const INGRESS_FIELDS: Fields = {
  IngressSpec: { copied: 'defaultBackend tls rules', allowedByRules: 'ingressClassName' },
  IngressBackend: {
    copied: 'service',
    rejected: { resource: 'would refer to an object on the host: use a Service as the backend' },
  },
  IngressServiceBackend: { copied: 'name port' },
  ServiceBackendPort: { copied: 'name number' },
  IngressTLS: { copied: 'hosts secretName' },
  IngressRule: { copied: 'host http' },
  HTTPIngressRuleValue: { copied: 'paths' },
  HTTPIngressPath: { copied: 'path pathType backend' },
}
const findRejectedFields = compileFieldCheck(INGRESS_FIELDS, 'io.k8s.api.networking.v1.IngressSpec')

const CLASS_ANNOTATION = 'kubernetes.io/ingress.class'
/** Classes of GKE's controller, which reads only the annotation. Other controllers prefer the annotation to the IngressClass. */
const ANNOTATED_CLASS = /^gce(?:-|$)/
/** The port name by which a backend means an action of the AWS Load Balancer Controller instead of a Service. */
const ACTION_PORT = 'use-annotation'
/** Prefix of the annotations in which that controller finds further conditions for a backend, by the backend's name. */
const CONDITIONS_PREFIX = 'alb.ingress.kubernetes.io/conditions.'
/** Characters of an annotation key after its slash. */
const MAX_KEY_NAME_LENGTH = 63

const specOf = ({ spec }: PartialObject<Ingress>): IngressSpec => spec ?? {}
export const getIngressClassName = (ingress: KubeObject): string | undefined =>
  specOf(ingress).ingressClassName ?? ingress.metadata.annotations?.[CLASS_ANNOTATION]

const backendsOf = ({ defaultBackend, rules = [] }: IngressSpec): readonly IngressBackend[] => [
  ...(defaultBackend === undefined ? [] : [defaultBackend]),
  ...rules.flatMap(({ http }) => (http?.paths ?? []).map(({ backend }) => backend)),
]

const isAction = ({ service }: IngressBackend): boolean => service?.port?.name === ACTION_PORT

/** Lists the Services that an Ingress sends requests to, as `namespace/name`, each with its port unless an annotation names it. */
export function listIngressBackends(ingress: KubeObject): (readonly [string, string | number | undefined])[] {
  const own = backendsOf(specOf(ingress)).flatMap(({ service }) =>
    service
      ? [[`${ingress.metadata.namespace!}/${service.name}`, service.port?.number ?? service.port?.name] as const]
      : [],
  )
  return [...own, ...listAnnotatedServices(ingress).map((key) => [key.replace('Service/', ''), undefined] as const)]
}

function listServices(ingress: KubeObject): string[] {
  const { namespace = '' } = ingress.metadata
  const own = backendsOf(specOf(ingress)).flatMap(({ service }) =>
    service === undefined ? [] : [`Service/${namespace}/${service.name}`],
  )
  return [...own, ...listAnnotatedServices(ingress)]
}

/** The same Ingress with only those annotations that the host gets. */
function withAllowedAnnotations(ingress: KubeObject, { rules }: TenantView): KubeObject {
  const allowed = Object.entries(ingress.metadata.annotations ?? {}).filter(
    ([key]) => key === CLASS_ANNOTATION || isAllowedAnnotation(rules, key, ingress.metadata),
  )
  return { ...ingress, kind: 'Ingress', metadata: { ...ingress.metadata, annotations: Object.fromEntries(allowed) } }
}

/** The annotations that the AWS controller looks up by a backend's name, under the backend's name on the host. */
function translateBackendAnnotations(
  ingress: KubeObject,
  hostNameOf: (backend: IngressBackend) => string,
): { readonly annotations: StringMap } | { readonly absent: string } {
  const own = ingress.metadata.annotations ?? {}
  const annotations: StringMap = {}
  for (const backend of backendsOf(specOf(ingress))) {
    const { name } = backend.service!
    if (isAction(backend) && own[ACTIONS_PREFIX + name] === undefined) {
      return {
        absent: `the backend ${name} with the port ${ACTION_PORT} needs the annotation ${ACTIONS_PREFIX}${name}: add it, and ask the host administrator to allow it (rule annotations)`,
      }
    }
    const conditions = own[CONDITIONS_PREFIX + name]
    if (conditions === undefined) continue
    const key = CONDITIONS_PREFIX + hostNameOf(backend)
    if (key.length - key.indexOf('/') - 1 > MAX_KEY_NAME_LENGTH) {
      return {
        absent: `the annotation ${CONDITIONS_PREFIX}${name} would be too long with the Service's name on the host: shorten the name, or use an action`,
      }
    }
    annotations[key] = conditions
  }
  return { annotations }
}

export const ingresses: Descriptor = {
  kind: 'Ingress',
  resource: resources.ingresses,
  paired: true,
  fieldTable: { fields: INGRESS_FIELDS, type: 'io.k8s.api.networking.v1.IngressSpec', at: 'spec' },

  references: listServices,

  uses(ingress, view) {
    if (view.classOf('IngressClass', getIngressClassName(ingress) ?? '') !== 'host') return []
    const { namespace = '' } = ingress.metadata
    const certificates = (specOf(ingress).tls ?? []).flatMap(({ secretName = '' }) =>
      secretName === '' ? [] : [`Secret/${namespace}/${secretName}`],
    )
    return [...certificates, ...listAnnotatedData(view, ingress)]
  },

  toHost(ingress: Ingress, view, host): Translation {
    const { placement } = view.tenant
    const namespace = ingress.metadata.namespace!
    const className = getIngressClassName(ingress)
    const servedBy = className === undefined ? undefined : view.classOf('IngressClass', className)
    // A controller in the virtual cluster serves it.
    if (servedBy === 'own') return { absent: undefined }
    if (servedBy === undefined) {
      const missing = className === undefined ? undefined : explainMissingClass(view, 'IngressClass', className)
      if (missing !== undefined) return { absent: `spec.ingressClassName is ${className!}, ${missing}` }
      const offered = view.offered('IngressClass')
      const problem =
        className === undefined ? 'is not set' : `is ${className}, which the host administrator does not offer`
      return {
        absent: `spec.ingressClassName ${problem}; ${offered.length === 0 ? 'the host administrator offers none' : `offered: ${offered.join(', ')}`}`,
      }
    }
    const wrong = findRejectedFields(specOf(ingress), 'spec')
    if (wrong.length > 0) return { absent: wrong.join('; ') }
    const annotatedClass = ingress.metadata.annotations?.[CLASS_ANNOTATION]
    if (annotatedClass !== undefined && annotatedClass !== className) {
      return {
        absent: `the annotation ${CLASS_ANNOTATION} is ${annotatedClass}, but spec.ingressClassName is ${className}: remove one of them`,
      }
    }
    const published = publishAnnotations(view, ingress, {
      host,
      backends: listServices(ingress),
      except: CLASS_ANNOTATION,
    })
    if ('absent' in published) return published

    // An action is found by its name among the annotations. A missing Service gets a name that no other Service has.
    const hostNameOf = (one: IngressBackend): string => {
      const { name } = one.service!
      return isAction(one)
        ? name
        : (view.hostName('Service', namespace, name) ?? placement.sealedName(namespace, name, 63))
    }
    const allowed = withAllowedAnnotations(ingress, view)
    const byBackend = translateBackendAnnotations(allowed, hostNameOf)
    if ('absent' in byBackend) return byBackend
    const claimed = claimHosts(view, allowed, host)
    if ('absent' in claimed) return claimed

    const backend = (one: IngressBackend): IngressBackend => ({ service: { ...one.service!, name: hostNameOf(one) } })
    const { defaultBackend, rules, tls } = specOf(claimed.object)
    return {
      object: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'Ingress',
        metadata: {
          name: placement.name(namespace, ingress.metadata.name!),
          namespace: placement.namespace(namespace),
        },
        spec: {
          ingressClassName: className!,
          ...(defaultBackend !== undefined && { defaultBackend: backend(defaultBackend) }),
          ...(tls !== undefined && {
            tls: tls.map((one) => ({
              ...one,
              ...((one.secretName ?? '') !== '' && { secretName: placement.sealedName(namespace, one.secretName!) }),
            })),
          }),
          ...(rules !== undefined && {
            rules: rules.map(({ http, ...rule }) => ({
              ...rule,
              ...(http !== undefined && {
                http: { ...http, paths: http.paths.map((path) => ({ ...path, backend: backend(path.backend) })) },
              }),
            })),
          }),
        } satisfies IngressSpec,
      },
      annotations: {
        ...published.annotations,
        ...byBackend.annotations,
        ...claimed.annotations,
        ...((annotatedClass !== undefined || ANNOTATED_CLASS.test(className!)) && { [CLASS_ANNOTATION]: className! }),
      },
      warnings: claimed.warnings,
    }
  },

  buildPatch(desired: Ingress, host: Ingress) {
    const spec = mergeDiff(host.spec, desired.spec)
    return spec === undefined ? undefined : { type: 'merge', body: { spec } }
  },

  toTenant(ingress: Ingress, host: Ingress) {
    const status = host.status ?? {}
    return equalJson(status, ingress.status ?? {}) ? {} : { status }
  },
}
