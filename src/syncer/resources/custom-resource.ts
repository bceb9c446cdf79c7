/**
 * Syncs the custom resources that the host administrator offers, so that one controller on the host serves all tenants.
 * References to other objects are translated at the paths that the rule lists. All other fields are copied unchanged.
 *
 * Each rule yields an ordinary descriptor (see ./registry.ts). Secrets that the host controller generates get their own
 * host names and are copied to the tenant when the status changes (../lifecycle/generated-secrets.ts). The syncer then
 * labels them and receives their changes through its label selector, so it does not watch all Secrets of the host.
 */
import { copyJson } from '../../apiserver/registry/json.ts'
import { equalJson } from '../../machinery/equality.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Descriptor, GeneratedSecret, Tenant, TenantView, Translation } from '../types.ts'
import { mergeDiff } from '../translate/merge-patch.ts'
import { translateGenerations } from '../translate/generation.ts'
import type { CustomRule, CustomRules } from '../policy/custom-resource-rules.ts'
import { matches } from '../policy/host-rules.ts'
import { isCopiedFromHost } from '../identity.ts'
import { translateMessage } from '../translate/event.ts'

type Json = Record<string, unknown>

/** A field that refers to another object by name. */
interface Reference {
  /** The JSON object that contains the field. */
  readonly holder: Json
  readonly field: string
  readonly path: string
  /** The kind referred to: `Secret`, `ConfigMap`, `Service`, or the name of a CRD. */
  readonly target: string
  readonly namespace: string
  readonly name: string
}

const NON_BODY_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata', 'status'])

/** Whether a virtual cluster may use the kind. */
export const isOffered = (
  { virtualClusters }: CustomRule,
  { namespace, name }: Pick<Tenant, 'namespace' | 'name'>,
): boolean => virtualClusters === undefined || matches(virtualClusters, `${namespace}/${name}`)

/** @param definition the name of the CRD, such as `certificates.cert-manager.io` */
export function createCustomDescriptor(definition: string, rule: CustomRule): Descriptor {
  const dot = definition.indexOf('.')
  const { kind, version, scope, reads = {}, makes = {}, shared = [] } = rule
  const [resource, group] = [definition.slice(0, dot), definition.slice(dot + 1)]
  const isShared = ({ holder, namespace, name }: Reference): boolean =>
    matches(shared, holder['namespace'] === undefined ? name : `${namespace}/${name}`)
  const listGeneratedSecrets = (object: KubeObject, { tenant }: TenantView): GeneratedSecret[] =>
    findReferences(object, makes).map(({ namespace, name }) => ({
      name,
      host: tenant.placement.generatedName(namespace, name),
    }))

  return {
    kind,
    resource: { group, version, resource, kind, namespaced: scope !== 'Cluster' },

    // A mirrored object already exists on the host.
    shouldSync: (object) => !isCopiedFromHost(object),

    uses: (object) =>
      findReferences(object, reads).flatMap((one) =>
        (one.target === 'Secret' || one.target === 'ConfigMap') && one.namespace !== '' && !isShared(one)
          ? [`${one.target}/${one.namespace}/${one.name}`]
          : [],
      ),

    toHost(object, view): Translation {
      if (!isOffered(rule, view.tenant))
        return { absent: `the host administrator does not offer ${kind} of ${group} to this virtual cluster` }
      const { placement } = view.tenant
      const { namespace = '' } = object.metadata
      const body = copyJson(Object.fromEntries(Object.entries(object).filter(([key]) => !NON_BODY_FIELDS.has(key))))
      const desired: KubeObject = {
        apiVersion: `${group}/${version}`,
        kind,
        metadata: {
          name: placement.name(namespace, object.metadata.name!),
          ...(namespace !== '' && { namespace: placement.namespace(namespace) }),
        },
        ...body,
      }
      const whole = { ...desired, metadata: object.metadata }
      for (const reference of findReferences(whole, reads)) {
        if (isShared(reference)) continue
        const { holder, field, name, path } = reference
        const named = holder['kind']
        const target = resolveTargetKind(reference, view.rules.customResources)
        // The same name with another kind could refer to an object of the host.
        if (target === undefined)
          return {
            absent: `${path} ${name} is not a ${String(named)} that the host administrator shares: refer to a shared object, or to a kind that is synced`,
          }
        const of = view.rules.customResources[target]?.scope === 'Cluster' ? '' : reference.namespace
        if (of === '' && !target.includes('.'))
          return { absent: `${path} ${name} is a ${target} without a namespace: set the namespace in the reference` }
        holder[field] = hostNameOf(view, target, of, name)
        if (holder['namespace'] !== undefined) holder['namespace'] = placement.namespace(of)
      }
      for (const { holder, field, name, namespace: of } of findReferences(whole, makes)) {
        holder[field] = placement.generatedName(of, name)
        if (holder['namespace'] !== undefined) holder['namespace'] = placement.namespace(of)
      }
      return { object: desired }
    },

    parts: (desired) => ({
      body: Object.fromEntries(Object.entries(desired).filter(([key]) => !NON_BODY_FIELDS.has(key))),
    }),

    // Additions by the host's webhooks and controllers stay until the tenant changes the body.
    buildPatch(desired, host, touched) {
      if (touched?.('body') === false) return undefined
      const body: Json = {}
      for (const key of new Set([...Object.keys(desired), ...Object.keys(host)])) {
        const change = NON_BODY_FIELDS.has(key) ? undefined : mergeDiff(host[key], desired[key])
        if (change !== undefined) body[key] = change
      }
      return Object.keys(body).length === 0 ? undefined : { type: 'merge', body }
    },

    toTenant(object, host, view) {
      const generated = listGeneratedSecrets(object, view)
      const renamed = mapStrings(host['status'], (text) => translateMessage(text, host, object, view.tenant))
      const status = translateGenerations(renamed, host, object) as object | undefined
      const due = generated.filter((one) => !view.hasCopy(object.metadata.namespace!, one, host))
      return {
        ...(status !== undefined && !equalJson(status, object['status']) && { status }),
        ...(due.length > 0 && { generatedSecrets: due }),
      }
    },
  }
}

/**
 * Returns the kind that a reference targets. A sibling `kind` field selects another offered CRD of the same group.
 * Returns undefined if that kind is not offered.
 */
function resolveTargetKind({ target, holder }: Reference, rules: CustomRules): string | undefined {
  const { kind } = holder
  if (!target.includes('.') || typeof kind !== 'string' || rules[target]?.kind === kind) return target
  const group = target.slice(target.indexOf('.'))
  return Object.keys(rules).find((one) => one.endsWith(group) && rules[one]!.kind === kind)
}

function hostNameOf(view: TenantView, target: string, namespace: string, name: string): string {
  const { placement } = view.tenant
  if (target === 'Service')
    return view.hostName('Service', namespace, name) ?? placement.sealedName(namespace, name, 63)
  return target.includes('.') ? placement.name(namespace, name) : placement.sealedName(namespace, name)
}

/** Finds the references at the given paths, descending into lists. A sibling `namespace` field sets the namespace. */
function findReferences(object: KubeObject, paths: Readonly<Record<string, string>>): Reference[] {
  const out: Reference[] = []
  for (const [path, target] of Object.entries(paths)) {
    const fields = path.split('.')
    const field = fields.pop()!
    let holders: unknown[] = [object]
    for (const one of fields) holders = holders.flatMap((holder) => (isObject(holder) ? holder[one] : undefined) ?? [])
    for (const holder of holders) {
      if (!isObject(holder) || typeof holder[field] !== 'string' || holder[field] === '') continue
      const { namespace } = holder
      const of = typeof namespace === 'string' && namespace !== '' ? namespace : (object.metadata.namespace ?? '')
      out.push({ holder, field, path, target, namespace: of, name: holder[field] })
    }
  }
  return out
}

function mapStrings(value: unknown, words: (text: string) => string): unknown {
  if (typeof value === 'string') return words(value)
  if (Array.isArray(value)) return value.map((one) => mapStrings(one, words))
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, mapStrings(one, words)]))
}
