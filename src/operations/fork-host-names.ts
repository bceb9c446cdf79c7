/** Decides which host names of a fork compete with those of its source on the host. Pure. */
import type { KubeObject } from '../machinery/object.ts'
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { isCopiedFromHost } from '../syncer/identity.ts'
import { isAllowedAnnotation } from '../syncer/policy/host-keys.ts'
import { defaultRules, matches, type HostRules } from '../syncer/policy/host-rules.ts'
import { isMirrored } from '../syncer/resources/classes.ts'
import type { Route } from '../syncer/resources/gateway/routes.ts'
import { getIngressClassName } from '../syncer/resources/ingress.ts'
import { ANY_HOST, hostsOf, overlaps } from '../syncer/resources/publishing/host-names.ts'
import { descriptors } from '../syncer/resources/registry.ts'
import { patchForHost, type PatchScope } from '../syncer/translate/patches.ts'

export type PublishedKind = 'Ingress' | 'HTTPRoute' | 'GRPCRoute' | 'TLSRoute'

/** The objects of the tenant that decide which controller serves an Ingress or a route. */
export interface Parents {
  readonly ingressClasses: readonly KubeObject[]
  readonly gateways: readonly KubeObject[]
}

/** Returns a function that lists the colliding names of an object that both clusters have, as the host sees them. */
export function createCollisionCheck(
  fork: VirtualCluster,
  source: VirtualCluster,
  parents: Parents,
): (kind: PublishedKind, object: KubeObject) => string[] {
  const [ofFork, ofSource] = [toScope(fork, source), toScope(source, fork)]
  return (kind, object) => {
    const deep = kind !== 'Ingress'
    const taken = listServedNames(ofSource, kind, object, parents)
    return listServedNames(ofFork, kind, object, parents).filter((name) =>
      taken.some((other) => overlaps({ name, deep }, { name: other, deep })),
    )
  }
}

/** A cluster that has never run has no `status.rules`, so the other cluster's stand in for the manager's rules. */
function toScope(cluster: VirtualCluster, other: VirtualCluster): PatchScope {
  const { metadata, status } = cluster
  const rules =
    status?.endpoint === undefined ? { ...other.status?.rules, ...getEffectiveSpec(cluster).rules } : status.rules
  return { tenant: { namespace: metadata.namespace!, name: metadata.name! }, rules: { ...defaultRules, ...rules } }
}

function listServedNames(scope: PatchScope, kind: PublishedKind, original: KubeObject, parents: Parents): string[] {
  const { rules } = scope
  // The result of a patch is cached by object, and each cluster has its own.
  const { object, failure } = patchForHost(scope, descriptors[kind], { ...original })
  const isShared = kind === 'Ingress' ? hasHostClass(object, rules, parents) : hasHostGateway(object, rules, parents)
  if (failure !== undefined || !isShared) return []
  const synced = Object.entries(object.metadata.annotations ?? {}).filter(([key]) =>
    isAllowedAnnotation(rules, key, object.metadata),
  )
  const metadata = { annotations: Object.fromEntries(synced) }
  return hostsOf({ ...object, kind, metadata }).filter((name) => name !== ANY_HOST)
}

function hasHostClass(ingress: KubeObject, rules: HostRules, { ingressClasses }: Parents): boolean {
  const name = getIngressClassName(ingress)
  if (name === undefined) return false
  const found = ingressClasses.find(({ metadata }) => metadata.name === name)
  return found === undefined ? matches(rules.ingressClasses, name) : isMirrored(found)
}

/** A Gateway of the tenant has its own address, so its routes compete with no other cluster's. */
function hasHostGateway(route: Route, rules: HostRules, { gateways }: Parents): boolean {
  return (route.spec?.parentRefs ?? []).some(({ namespace = route.metadata.namespace!, name }) => {
    const found = gateways.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name)
    return found === undefined ? matches(rules.gateways, `${namespace}/${name}`) : isCopiedFromHost(found)
  })
}
