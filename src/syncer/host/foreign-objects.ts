/**
 * Detects whether a host namespace holds foreign objects (a quota, policies, role bindings, a claim) or has foreign
 * labels. Objects that the host puts into every namespace do not count, because they return with the namespace.
 */
import { ruleAllows, type PolicyRule } from '../../apiserver/authz/rule.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { resources as known } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { DOMAIN, identityOf, labels, MANAGED_BY_VALUE } from '../identity.ts'
import { parseJson } from '../../machinery/codec/json.ts'

/** How long the host's API discovery is cached. */
const DISCOVERY_TTL_MS = 60_000
/** This API group only reports on other objects. */
const METRICS_GROUP = 'metrics.k8s.io'
/** The namespace that shows which objects the host puts into every namespace. */
const REFERENCE_NAMESPACE = 'default'
/** Resources that controllers derive from other objects. */
const DERIVED_RESOURCES = new Set(['events', 'endpoints', 'endpointslices', 'leases', 'controllerrevisions'])
/** Resources that the manager's own role may list. Others are listed only if its account has extra permissions. */
// prettier-ignore
const LISTABLE_RESOURCES = new Set([
  'pods', 'services', 'configmaps', 'secrets', 'serviceaccounts', 'persistentvolumeclaims', 'resourcequotas', 'limitranges',
  'networkpolicies', 'rolebindings', 'poddisruptionbudgets',
])
/** Resources whose objects a deletion of their namespace must not take along, although the syncer has created them. */
const DATA_RESOURCES = new Set(['persistentvolumeclaims', 'volumesnapshots'])
const RULES_REVIEWS: Resource = {
  group: 'authorization.k8s.io',
  version: 'v1',
  resource: 'selfsubjectrulesreviews',
  kind: 'SelfSubjectRulesReview',
  namespaced: false,
}
/** The reviewed rules already apply to the manager, so the user does not matter. */
const ANY_USER = { name: '', groups: [] }
/** Types of the Secrets that the host generates for each ServiceAccount. */
const ACCOUNT_SECRET_TYPES = new Set(['kubernetes.io/service-account-token', 'kubernetes.io/dockercfg'])

interface ApiResource {
  readonly name: string
  readonly kind: string
  readonly namespaced: boolean
  readonly verbs: readonly string[]
}

export class ForeignObjects {
  readonly #host: Client
  readonly #steady: () => number
  #known: { readonly at: number; readonly resources: Promise<readonly Resource[]> } | undefined

  constructor(host: Client, steady: () => number) {
    this.#host = host
    this.#steady = steady
  }

  /**
   * Returns true also when the namespace cannot be inspected, because it may hold foreign objects. The host could not
   * finish deleting it anyway while any of its APIs is unavailable.
   */
  async existIn(namespace: KubeObject): Promise<boolean> {
    try {
      if (await this.#hasForeignMetadata(namespace)) return true
      const name = namespace.metadata.name!
      const rules = await this.#rules(name)
      for (const resource of await this.#resources()) {
        const attributes = { user: ANY_USER, verb: 'list', group: resource.group, resource: resource.resource }
        if (!LISTABLE_RESOURCES.has(resource.resource) && !rules.some((rule) => ruleAllows(rule, attributes))) continue
        if (await this.#hasForeign(resource, name)) return true
      }
      return false
    } catch (error) {
      if (error instanceof StatusError && (error.code === 403 || error.code === 503)) return true
      throw error
    }
  }

  /** Returns the manager's permissions in a namespace. Trying each kind would fill the host's audit log with denials. */
  async #rules(namespace: string): Promise<readonly PolicyRule[]> {
    const { status } = await this.#host.create(RULES_REVIEWS, { metadata: {}, spec: { namespace } })
    return (status as { resourceRules?: readonly PolicyRule[] }).resourceRules ?? []
  }

  /** Whether a namespace has labels or annotations that not every namespace has. */
  async #hasForeignMetadata({ metadata }: KubeObject): Promise<boolean> {
    const usual = await this.#host.get(known.namespaces, REFERENCE_NAMESPACE)
    return (['labels', 'annotations'] as const).some((section) =>
      Object.keys(metadata[section] ?? {}).some(
        (key) => !key.startsWith(`${DOMAIN}/`) && !Object.hasOwn(usual.metadata[section] ?? {}, key),
      ),
    )
  }

  async #hasForeign(resource: Resource, namespace: string): Promise<boolean> {
    let items: readonly KubeObject[]
    try {
      ;({ items } = await this.#host.list(resource, { namespace, limit: 100 }))
    } catch (error) {
      // The resource was removed after discovery, or cannot be listed by namespace.
      if (isReason(error, 'NotFound') || isReason(error, 'MethodNotAllowed')) return false
      throw error
    }
    for (const item of items) {
      // A cache may lack a claim or snapshot that has just been put back, or whose kind is not watched.
      if (DATA_RESOURCES.has(resource.resource) && identityOf(item) !== undefined) return true
      if (
        item.metadata.labels?.[labels.managedBy] === MANAGED_BY_VALUE ||
        ACCOUNT_SECRET_TYPES.has(item['type'] as string)
      )
        continue
      // An owned object is deleted and recreated with its owner.
      if ((item.metadata.ownerReferences ?? []).length > 0) continue
      const query = { namespace: REFERENCE_NAMESPACE, fieldSelector: `metadata.name=${item.metadata.name!}` }
      if ((await this.#host.list(resource, query)).items.length === 0) return true
    }
    return false
  }

  async #resources(): Promise<readonly Resource[]> {
    if (this.#known === undefined || this.#known.at + DISCOVERY_TTL_MS < this.#steady()) {
      const known = { at: this.#steady(), resources: this.#discover() }
      this.#known = known
      known.resources.catch(() => {
        if (this.#known === known) this.#known = undefined
      })
    }
    return this.#known.resources
  }

  async #discover(): Promise<readonly Resource[]> {
    const out = await this.#discoverVersion('', 'v1')
    const { groups } = parseJson(await this.#host.raw('GET', '/apis')) as {
      groups: readonly { name: string; preferredVersion: { version: string } }[]
    }
    for (const { name, preferredVersion } of groups) {
      const found = await this.#discoverVersion(name, preferredVersion.version)
      if (name !== METRICS_GROUP) out.push(...found)
    }
    return out
  }

  async #discoverVersion(group: string, version: string): Promise<Resource[]> {
    const path = group === '' ? `/api/${version}` : `/apis/${group}/${version}`
    const { resources } = parseJson(await this.#host.raw('GET', path)) as { resources: readonly ApiResource[] }
    return resources
      .filter((r) => r.namespaced && r.verbs.includes('list') && !DERIVED_RESOURCES.has(r.name))
      .map(({ name, kind }) => ({ group, version, resource: name, kind, namespaced: true }))
  }
}
