/**
 * The RBAC authorizer of one cluster. It watches the keyspace, so a role or binding takes effect when it is committed.
 */
import type { RoleRef } from '../../machinery/types/kinds.ts'
import { objectOf, type Attributes, type Authorizer, type Decision, type UserInfo } from '../contract.ts'
import type { Range, StoreEvent } from '../../store/contract.ts'
import {
  RBAC_GROUP,
  RoleIndex,
  getBootstrapRoleIndex,
  prefixes,
  subjectIndex,
  type Binding,
  type KeyedObject,
} from './role-index.ts'
import { ruleAllows, type PolicyRule } from './rule.ts'

/** Members may do everything, regardless of roles. */
export const PRIVILEGED_GROUP = 'system:masters'

/** The rule lookups that the escalation check needs in addition to the authorizer. */
export interface RuleSource {
  /** All rules that a user has in a namespace ('' for the cluster), and errors for unresolved references. */
  rules(user: UserInfo, namespace: string): { rules: PolicyRule[]; problems: string[] }
  /** Rules of the role that a binding refers to; undefined if there is no such role. */
  roleRules(ref: RoleRef, namespace: string): readonly PolicyRule[] | undefined
}

export interface RbacAuthorizer extends Authorizer, RuleSource {
  /** Stops watching the keyspace. */
  close(): void
}

const allowedAsMaster: Decision = Object.freeze({ allowed: true, reason: '' })
const denied: Decision = Object.freeze({ allowed: false, reason: '' })

/** A ClusterRoleBinding that belongs to the API server's settings, and is no object of the cluster. */
export interface FixedBinding {
  readonly group: string
  readonly clusterRole: string
}

/** @param base the bootstrap roles and bindings that the keyspace was opened with, the same array for all clusters */
export function rbacAuthorizer(
  range: Range,
  base: readonly KeyedObject[],
): RbacAuthorizer & { setFixedBindings(bindings: readonly FixedBinding[]): void } {
  return new Rbac(range, base)
}

class Rbac implements RbacAuthorizer {
  readonly #range: Range
  readonly #base: readonly KeyedObject[]
  #book: RoleIndex | undefined
  #stops: (() => void)[] = []
  #fixed: readonly KeyedObject[] = []

  constructor(range: Range, base: readonly KeyedObject[]) {
    this.#range = range
    this.#base = base
  }

  authorize(attributes: Attributes): Decision {
    const { user } = attributes
    if (user.groups.includes(PRIVILEGED_GROUP)) return allowedAsMaster
    const book = this.#opened()
    let problems: Set<string> | undefined
    // Any number of bindings can name the same large role.
    let checked: Set<readonly PolicyRule[]> | undefined
    for (const binding of book.bindings(user, attributes.namespace ?? '')) {
      const rules = book.rules(binding.roleRef, binding.namespace)
      if (rules === undefined) (problems ??= new Set()).add(notFound(binding.roleRef))
      else if (checked?.has(rules) !== true) {
        if (rules.some((rule) => ruleAllows(rule, attributes))) return allowedBy(binding, user)
        checked ??= new Set()
        checked.add(rules)
      }
    }
    return problems === undefined ? denied : { allowed: false, reason: `RBAC: ${aggregate(problems)}` }
  }

  rulesFor(user: UserInfo, namespace: string): ReturnType<Authorizer['rulesFor']> & { evaluationError?: string } {
    const { rules, problems } = this.rules(user, namespace)
    const out = {
      resourceRules: rules.filter((rule) => (rule.resources ?? []).length > 0).map(resourceRule),
      nonResourceRules: rules.filter((rule) => (rule.nonResourceURLs ?? []).length > 0).map(nonResourceRule),
      incomplete: false,
    }
    return problems.length === 0 ? out : { ...out, evaluationError: aggregate(new Set(problems)) }
  }

  rules(user: UserInfo, namespace: string): { rules: PolicyRule[]; problems: string[] } {
    const book = this.#opened()
    const roles = new Set<readonly PolicyRule[]>()
    const problems: string[] = []
    for (const binding of new Set(book.bindings(user, namespace))) {
      const found = book.rules(binding.roleRef, binding.namespace)
      if (found === undefined) problems.push(notFound(binding.roleRef))
      else roles.add(found)
    }
    return { rules: [...roles].flat(), problems }
  }

  roleRules(ref: RoleRef, namespace: string): readonly PolicyRule[] | undefined {
    return this.#opened().rules(ref, namespace)
  }

  setFixedBindings(bindings: readonly FixedBinding[]): void {
    for (const { key } of this.#fixed) this.#book?.set(key, undefined)
    this.#fixed = bindings.map(toKeyedObject)
    for (const { key, object } of this.#fixed) this.#book?.set(key, object)
  }

  close(): void {
    for (const stop of this.#stops) stop()
    this.#stops = []
  }

  /** Most idle clusters never get here: the index is built for the first request of a user without the bypass. */
  #opened(): RoleIndex {
    if (this.#book !== undefined) return this.#book
    const book = new RoleIndex(getBootstrapRoleIndex(this.#base))
    for (const prefix of Object.values(prefixes)) {
      const from = this.#read(book, prefix)
      this.#stops.push(this.#range.watch(prefix, from, (event) => follow(book, event)))
    }
    for (const { key, object } of this.#fixed) book.set(key, object)
    this.#book = book
    return book
  }

  /**
   * Reads the cluster's changes under a prefix. Base entries have the keyspace's first revision and are already
   * indexed.
   */
  #read(book: RoleIndex, prefix: string): number {
    const { entries, revision } = this.#range.list(prefix, { written: true })
    const base = new Set(book.baseKeys(prefix))
    for (const entry of entries) {
      base.delete(entry.key)
      book.set(entry.key, objectOf(entry))
    }
    if (this.#range.count(prefix) === entries.length + base.size) return revision
    for (const { key } of this.#range.list(prefix).entries) base.delete(key)
    for (const key of base) book.set(key, undefined)
    return revision
  }
}

/** No object's name contains `%`, so a tenant can neither replace nor delete the binding. */
function toKeyedObject({ group, clusterRole }: FixedBinding, index: number): KeyedObject {
  const roleRef = { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: clusterRole }
  const subjects = [{ apiGroup: RBAC_GROUP, kind: 'Group', name: group }]
  return { key: `${prefixes.ClusterRoleBinding}/%${index}`, object: { metadata: { name: group }, roleRef, subjects } }
}

function follow(book: RoleIndex, event: StoreEvent): void {
  book.set(event.entry.key, event.type === 'delete' ? undefined : objectOf(event.entry))
}

function allowedBy(binding: Binding, user: UserInfo): Decision {
  const at = subjectIndex(binding, user)
  return (binding.decisions[at] ??= Object.freeze({
    allowed: true,
    reason: `RBAC: allowed by ${describe(binding, at)}`,
  }))
}

function describe(binding: Binding, at: number): string {
  const { name, namespace, roleRef } = binding
  const which = namespace === '' ? `ClusterRoleBinding ${quote(name)}` : `RoleBinding ${quote(`${name}/${namespace}`)}`
  const subject = binding.subjects[at]!
  const subjectNamespace = subject.namespace === undefined || subject.namespace === '' ? namespace : subject.namespace
  const whom = subject.kind === 'ServiceAccount' ? `${subject.name}/${subjectNamespace}` : subject.name
  return `${which} of ${roleRef.kind} ${quote(roleRef.name)} to ${subject.kind} ${quote(whom)}`
}

function notFound(ref: RoleRef): string {
  if (ref.kind !== 'Role' && ref.kind !== 'ClusterRole') return `unsupported role reference kind: ${quote(ref.kind)}`
  return `${ref.kind.toLowerCase()}.rbac.authorization.k8s.io ${quote(ref.name)} not found`
}

function aggregate(problems: ReadonlySet<string>): string {
  const texts = [...problems]
  return texts.length === 1 ? texts[0]! : `[${texts.join(', ')}]`
}

function resourceRule(rule: PolicyRule): object {
  const { verbs, apiGroups, resources, resourceNames } = rule
  return {
    verbs,
    apiGroups,
    resources,
    ...(resourceNames !== undefined && resourceNames.length > 0 && { resourceNames }),
  }
}

function nonResourceRule({ verbs, nonResourceURLs }: PolicyRule): object {
  return { verbs, nonResourceURLs }
}

const quote = (text: string): string => JSON.stringify(text)
