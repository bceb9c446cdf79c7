/**
 * Annotations whose values name other objects. Controllers of the host resolve such names among the host's objects, so each
 * is rewritten to the name of the tenant's own object there. An object with a name that cannot be rewritten stays off the host.
 */
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { TenantView } from '../../types.ts'
import { isAllowedAnnotation } from '../../policy/host-keys.ts'
import { matches } from '../../policy/host-rules.ts'
import { checkRequestedAddress } from './addresses.ts'
import { findRewrite, UntranslatableError, type Resolver } from './annotation-rewrites.ts'
import { parseServiceName, translateDnsName } from './dns-names.ts'
import { checkExternalName } from './external-names.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const REWRITE_COST: Cost = {
  cause: 'rewriting the names in metadata.annotations of the object and its backends',
  fix: 'use fewer or shorter annotations that name other objects',
}

const UNCHANGED: Resolver = {
  service: (name) => name,
  dnsName: (name) => name,
  data: (_, reference) => reference,
  custom: (_, name) => name,
  traefik: (_, reference) => reference,
  network: (reference) => reference,
  address: (address) => address,
}

/** Rewrites the chosen annotations. Returns the new values, and a sentence for each annotation that has none. */
function rewriteAll(
  { metadata }: KubeObject,
  resolver: Resolver,
  isChosen: (key: string) => boolean,
): AnnotationReferences {
  const annotations: StringMap = {}
  const problems = new Map<string, string>()
  for (const [key, value] of Object.entries(metadata.annotations ?? {})) {
    const rewrite = findRewrite(key)
    if (rewrite === undefined || value.trim() === '' || !isChosen(key)) continue
    chargeWork(value.length * 16, REWRITE_COST)
    try {
      annotations[key] = rewrite(value, resolver)
    } catch (error) {
      if (!(error instanceof UntranslatableError)) throw error
      problems.set(key, `the annotation ${key} ${error.message}`)
    }
  }
  return { annotations, problems }
}

/** The Services that an object's annotations may name, as `Service/namespace/name`, whether or not the rules allow them. */
export function listAnnotatedServices(object: KubeObject): string[] {
  const { namespace = '' } = object.metadata
  const found: string[] = []
  const collector: Resolver = {
    ...UNCHANGED,
    service(name) {
      found.push(`Service/${namespace}/${name}`)
      return name
    },
    dnsName(name) {
      const named = parseServiceName(name, namespace)
      if (named !== undefined) found.push(`Service/${named.namespace}/${named.name}`)
      return name
    },
  }
  rewriteAll(object, collector, () => true)
  return found
}

/** The Secrets and ConfigMaps that the allowed annotations of an object name, as `Secret/namespace/name`. */
export function listAnnotatedData({ rules }: Pick<TenantView, 'rules'>, object: KubeObject): string[] {
  const found: string[] = []
  if (object.metadata.annotations === undefined) return found
  const collector: Resolver = {
    ...UNCHANGED,
    data(kind, reference) {
      const { other = object.metadata.namespace ?? '', name } = parseDataReference(kind, reference)
      found.push(`${kind}/${other}/${name}`)
      return reference
    },
  }
  rewriteAll(object, collector, (key) => isAllowedAnnotation(rules, key, object.metadata))
  return found
}

/** @throws UntranslatableError */
function parseDataReference(kind: string, reference: string): { other: string | undefined; name: string } {
  const [, other, name] = /^(?:([a-z0-9-]+)\/)?([a-z0-9.-]+)$/.exec(reference) ?? []
  if (name === undefined) throw new UntranslatableError(`does not name a ${kind}: write name or namespace/name`)
  return { other, name }
}

export interface AnnotationReferences {
  /** The annotations that name objects, with the host's names. */
  readonly annotations: StringMap

  /** By key: why an annotation cannot be rewritten. */
  readonly problems: ReadonlyMap<string, string>
}

/** Rewrites the names in those annotations of an object that the rules allow. */
export function translateAnnotationReferences(view: TenantView, object: KubeObject): AnnotationReferences {
  const { placement } = view.tenant
  const { namespace = '' } = object.metadata

  let namespaces: ReadonlySet<string> | undefined
  const resolver: Resolver = {
    service: (name) => view.hostName('Service', namespace, name) ?? placement.sealedName(namespace, name, 63),
    dnsName(name) {
      const problem = checkExternalName(view, name, namespace)
      if (problem !== undefined) throw new UntranslatableError(problem)
      return translateDnsName(view, name, namespace)
    },
    data(kind, reference) {
      const { other, name } = parseDataReference(kind, reference)
      const hostName = placement.sealedName(other ?? namespace, name)
      return other === undefined ? hostName : `${placement.namespace(other)}/${hostName}`
    },
    custom(definition, name, required) {
      const rule = view.rules.customResources[definition]
      if (matches(rule?.shared ?? [], name)) return name
      if (required && rule === undefined) throw notSynced(definition)
      if (!/^[a-z0-9.-]+$/.test(name)) throw new UntranslatableError('may only name objects in its own namespace')
      return placement.name(namespace, name)
    },
    traefik(resource, reference) {
      namespaces ??= new Set(view.selectNamespaces({}))
      return translateTraefikReference(view, `${resource}.traefik.io`, reference, namespace, namespaces)
    },
    network(reference) {
      const rule = view.rules.customResources[NETWORKS]
      // Without the rule, the host has only the networks of its administrator, who allowed the annotation.
      if (rule === undefined || matches(rule.shared ?? [], reference)) return reference
      const [name, other = namespace] = reference.split('/').reverse() as [string, string?]
      return `${placement.namespace(other)}/${placement.name(other, name)}`
    },
    address(address) {
      // By allowing the annotation, the host administrator has offered fixed addresses.
      const problem = view.rules.addresses.length === 0 ? undefined : checkRequestedAddress(view, address)
      if (problem !== undefined) throw new UntranslatableError(problem)
      return address
    },
  }
  return rewriteAll(object, resolver, (key) => isAllowedAnnotation(view.rules, key, object.metadata))
}

const NETWORKS = 'network-attachment-definitions.k8s.cni.cncf.io'

function notSynced(definition: string): UntranslatableError {
  return new UntranslatableError(
    `names an object of ${definition}, which is not synced to the host: ask the host administrator to add the kind (rule customResources)`,
  )
}

const MAX_NAMESPACE_LENGTH = 63
const TRAEFIK_PROVIDER = '@kubernetescrd'

/**
 * Traefik joins namespace and name with a hyphen. A reference that starts with one of the tenant's namespaces means the
 * tenant's object. Any other means an object of the host administrator, who allowed the annotation, but never another tenant's.
 */
function translateTraefikReference(
  view: TenantView,
  definition: string,
  reference: string,
  own: string,
  namespaces: ReadonlySet<string>,
): string {
  if (!reference.endsWith(TRAEFIK_PROVIDER)) return reference
  const { placement } = view.tenant
  const joined = reference.slice(0, -TRAEFIK_PROVIDER.length)
  const rule = view.rules.customResources[definition]
  if (matches(rule?.shared ?? [], joined)) return reference
  const prefixes = [...joined.slice(0, MAX_NAMESPACE_LENGTH + 1).matchAll(/-/g)].map(({ index }) =>
    joined.slice(0, index),
  )
  const namespace = prefixes.includes(own) ? own : prefixes.findLast((prefix) => namespaces.has(prefix))
  if (namespace === undefined) {
    if (!/^\W*tc\W|\Wx\W/.test(joined)) return reference
    throw new UntranslatableError(`names ${joined}, which is in no namespace of this virtual cluster: correct the name`)
  }
  if (rule === undefined) throw notSynced(definition)
  const name = placement.name(namespace, joined.slice(namespace.length + 1))
  return `${placement.namespace(namespace)}-${name}${TRAEFIK_PROVIDER}`
}
