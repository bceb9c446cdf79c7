/**
 * Whether somebody else has something in a host namespace: quota, policies, role bindings, a volume, labels of its own. What
 * is put into every namespace does not count, because it comes back with the namespace.
 */
import { ruleAllows, type PolicyRule } from '../../apiserver/authz/rule.ts'
import type { Client, Resource } from '../../client/contract.ts'
import { resources as known } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { DOMAIN, labels, MANAGER } from '../identity.ts'
import { parseJson } from '../../machinery/codec/json.ts'

/** Milliseconds for which the host's list of resources is good. */
const FRESH = 60_000
/** Measures of what is there: nothing of its own. */
const MEASURES = 'metrics.k8s.io'
/** A namespace that has what the host puts into each. */
const USUAL = 'default'
/** Records about objects, which nobody put there. */
const RECORDS = new Set(['events', 'endpoints', 'endpointslices', 'leases', 'controllerrevisions'])
/** What the manager has the right to see. Of the rest it looks at what its account was given besides. */
const SEEN = new Set([
  'pods', 'services', 'configmaps', 'secrets', 'serviceaccounts', 'persistentvolumeclaims', 'resourcequotas', 'limitranges',
  'networkpolicies', 'rolebindings', 'poddisruptionbudgets',
]) // prettier-ignore
const REVIEWS: Resource = {
  group: 'authorization.k8s.io',
  version: 'v1',
  resource: 'selfsubjectrulesreviews',
  kind: 'SelfSubjectRulesReview',
  namespaced: false,
}
/** Rules are the manager's own already. */
const NOBODY = { name: '', groups: [] }
/** Secrets that the host makes for each service account. */
const OF_ACCOUNTS = new Set(['kubernetes.io/service-account-token', 'kubernetes.io/dockercfg'])

interface ApiResource {
  readonly name: string
  readonly kind: string
  readonly namespaced: boolean
  readonly verbs: readonly string[]
}

export class Inhabitants {
  readonly #host: Client
  readonly #steady: () => number
  #known: { readonly at: number; readonly resources: Promise<readonly Resource[]> } | undefined

  constructor(host: Client, steady: () => number) {
    this.#host = host
    this.#steady = steady
  }

  /**
   * What cannot be seen now may be there: then the answer is yes. The host ends no namespace while one of its APIs does not
   * answer, whatever that is for.
   */
  async any(namespace: KubeObject): Promise<boolean> {
    try {
      if (await this.#isMarked(namespace)) return true
      const name = namespace.metadata.name!
      const rules = await this.#rules(name)
      for (const resource of await this.#resources()) {
        const asked = { user: NOBODY, verb: 'list', group: resource.group, resource: resource.resource }
        if (!SEEN.has(resource.resource) && !rules.some((rule) => ruleAllows(rule, asked))) continue
        if (await this.#anyOf(resource, name)) return true
      }
      return false
    } catch (error) {
      if (error instanceof StatusError && (error.code === 403 || error.code === 503)) return true
      throw error
    }
  }

  /** What the manager may do there: to try would leave a refusal for each kind in the host's audit log. */
  async #rules(namespace: string): Promise<readonly PolicyRule[]> {
    const { status } = await this.#host.create(REVIEWS, { metadata: {}, spec: { namespace } })
    return (status as { resourceRules?: readonly PolicyRule[] }).resourceRules ?? []
  }

  /** Whether somebody has put labels or annotations on a namespace that not every one has. */
  async #isMarked({ metadata }: KubeObject): Promise<boolean> {
    const usual = await this.#host.get(known.namespaces, USUAL)
    return (['labels', 'annotations'] as const).some((section) =>
      Object.keys(metadata[section] ?? {}).some(
        (key) => !key.startsWith(`${DOMAIN}/`) && !Object.hasOwn(usual.metadata[section] ?? {}, key),
      ),
    )
  }

  async #anyOf(resource: Resource, namespace: string): Promise<boolean> {
    let items: readonly KubeObject[]
    try {
      ;({ items } = await this.#host.list(resource, { namespace, limit: 100 }))
    } catch (error) {
      // It was taken away since, or cannot be listed by namespace.
      if (isReason(error, 'NotFound') || isReason(error, 'MethodNotAllowed')) return false
      throw error
    }
    for (const item of items) {
      if (item.metadata.labels?.[labels.managedBy] === MANAGER || OF_ACCOUNTS.has(item['type'] as string)) continue
      // It goes and comes with its owner.
      if ((item.metadata.ownerReferences ?? []).length > 0) continue
      const query = { namespace: USUAL, fieldSelector: `metadata.name=${item.metadata.name!}` }
      if ((await this.#host.list(resource, query)).items.length === 0) return true
    }
    return false
  }

  async #resources(): Promise<readonly Resource[]> {
    if (this.#known === undefined || this.#known.at + FRESH < this.#steady()) {
      const known = { at: this.#steady(), resources: this.#discover() }
      this.#known = known
      known.resources.catch(() => {
        if (this.#known === known) this.#known = undefined
      })
    }
    return this.#known.resources
  }

  async #discover(): Promise<readonly Resource[]> {
    const out = await this.#ofVersion('', 'v1')
    const { groups } = parseJson(await this.#host.raw('GET', '/apis')) as {
      groups: readonly { name: string; preferredVersion: { version: string } }[]
    }
    for (const { name, preferredVersion } of groups) {
      const found = await this.#ofVersion(name, preferredVersion.version)
      if (name !== MEASURES) out.push(...found)
    }
    return out
  }

  async #ofVersion(group: string, version: string): Promise<Resource[]> {
    const path = group === '' ? `/api/${version}` : `/apis/${group}/${version}`
    const { resources } = parseJson(await this.#host.raw('GET', path)) as { resources: readonly ApiResource[] }
    return resources
      .filter((r) => r.namespaced && r.verbs.includes('list') && !RECORDS.has(r.name))
      .map(({ name, kind }) => ({ group, version, resource: name, kind, namespaced: true }))
  }
}
