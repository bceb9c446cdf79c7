/**
 * Makes the classes known to the escalation policy.
 *
 * While classes exist, the manager keeps a copy of the installed policy with the table of classes filled in, and adds a
 * match condition that suspends the original. An installer can therefore still update the original, which is safe without
 * the table. The classes are not parameters of the policy: kube-apiserver denies every matching request for up to 30
 * seconds after a restart if the parameter kind is a CRD, and no expression could tell that a class does not exist.
 */
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { NamedExpression, Validation } from './cel.ts'
import { EMPTY_TABLE, type ClassTable } from './class-expressions.ts'
import { buildVariables, VALIDATIONS } from './expressions.ts'
import { fitClasses } from './fit-classes.ts'
import { hasVariables, toleratesVariables } from './host-variables.ts'
import { buildInlineValidations } from './inline-policy.ts'
import { BINDINGS, CLASS_POLICY_NAME, findDefaults, POLICIES, POLICY_API_VERSION, POLICY_NAME } from './policy.ts'

const FIELD_MANAGER = 'tenantry-classes'
const UPGRADE_HINT = 'run "tenantry install" or upgrade the Helm release, with crd.install=true'
const SUSPENSION: NamedExpression = { name: `replaced-by-${CLASS_POLICY_NAME}`, expression: 'false' }

/** Returns the spec of the installed policy as its installer wrote it. */
export function getInstalledSpec({ spec }: KubeObject): KubeObject['spec'] {
  const conditions = (spec.matchConditions ?? []) as readonly NamedExpression[]
  return { ...spec, matchConditions: conditions.filter(({ name }) => name !== SUSPENSION.name) }
}

const isSuspended = (policy: KubeObject | undefined): boolean =>
  policy?.['spec'].matchConditions?.some(({ name }: NamedExpression) => name === SUSPENSION.name) === true

interface Copy {
  readonly spec: object
  /** The names of the classes that do not fit. */
  readonly omitted: readonly string[]
}

export class ClassPolicy {
  readonly #host: Client
  readonly #onChange: () => void
  #watching: AbortController | undefined
  /** Each new virtual cluster of a class causes an update, which rarely changes the copy. */
  #built: { readonly key: string; readonly copy: Copy } | undefined

  /** `onChange` is called when a policy or binding changes while classes exist. */
  constructor(host: Client, onChange: () => void) {
    this.#host = host
    this.#onChange = onChange
  }

  /**
   * Does nothing on a host without the escalation policy.
   * @param table undefined if no class exists
   * @returns the names of the classes that are too large for the policy
   */
  async update(table: ClassTable | undefined): Promise<readonly string[]> {
    const policy = await this.#find(POLICIES, POLICY_NAME).catch((error: unknown) => {
      // A manager that may not read the policy has never copied it.
      if (table !== undefined || !isReason(error, 'Forbidden')) throw error
      return undefined
    })
    if (policy === undefined || (table === undefined && !isSuspended(policy))) {
      if (this.#watching !== undefined) await this.#deleteCopy()
      return []
    }
    const [binding, mayUseVariables] = await Promise.all([
      this.#find(BINDINGS, POLICY_NAME),
      toleratesVariables(this.#host),
    ])
    // Any write makes the host compile the variables of an earlier release again.
    const isWritable = mayUseVariables || !hasVariables(policy)
    if (binding === undefined || (table === undefined && isWritable)) {
      if (isSuspended(policy) && isWritable) await this.#resume(policy)
      // While the original stays suspended, a new binding has to bring the copy up to date.
      if (isSuspended(policy) && !isWritable) this.#watching ??= this.#watch()
      else await this.#deleteCopy()
      return []
    }
    this.#watching ??= this.#watch()
    const key = JSON.stringify([getInstalledSpec(policy), table, mayUseVariables])
    if (this.#built?.key !== key) this.#built = { key, copy: buildCopy(policy, table ?? EMPTY_TABLE, mayUseVariables) }
    const { spec, omitted } = this.#built.copy
    // In this order, one of the two policies is in force at any time.
    await this.#writeCopy(BINDINGS, policy, { ...binding['spec'], policyName: CLASS_POLICY_NAME })
    await this.#writeCopy(POLICIES, policy, spec)
    if (isSuspended(policy)) return omitted
    if (!isWritable)
      throw new Error(
        `${POLICY_NAME} has spec.variables, so a change could crash this host's API server; ${UPGRADE_HINT}`,
      )
    await this.#apply(POLICIES, { name: POLICY_NAME }, { matchConditions: [SUSPENSION] })
    return omitted
  }

  close(): void {
    this.#watching?.abort()
    this.#watching = undefined
    this.#built = undefined
  }

  async #resume(policy: KubeObject): Promise<void> {
    const { matchConditions } = getInstalledSpec(policy)
    const body = { metadata: { resourceVersion: policy.metadata.resourceVersion }, spec: { matchConditions } }
    await this.#host.patch(POLICIES, POLICY_NAME, { type: 'merge', body }, { fieldManager: FIELD_MANAGER })
  }

  async #deleteCopy(): Promise<void> {
    for (const resource of [POLICIES, BINDINGS]) await ignoreNotFound(this.#host.delete(resource, CLASS_POLICY_NAME))
    this.close()
  }

  /** The original owns the copy, so that an uninstallation removes both. */
  async #writeCopy(resource: Resource, { metadata: owner }: KubeObject, spec: object): Promise<void> {
    const ownerReferences = [
      { apiVersion: POLICY_API_VERSION, kind: POLICIES.kind, name: POLICY_NAME, uid: owner.uid! },
    ]
    const existing = await this.#find(resource, CLASS_POLICY_NAME)
    if (existing === undefined) return this.#apply(resource, { name: CLASS_POLICY_NAME, ownerReferences }, spec)
    if (equalJson(existing['spec'], spec) && equalJson(existing.metadata.ownerReferences, ownerReferences)) return
    await this.#host.update(resource, { ...existing, metadata: { ...existing.metadata, ownerReferences }, spec })
  }

  /** Unlike a create request, this one can be authorized for a single name. */
  async #apply(resource: Resource, metadata: KubeObject['metadata'], spec: object): Promise<void> {
    const body = { apiVersion: POLICY_API_VERSION, kind: resource.kind, metadata, spec }
    await this.#host.patch(
      resource,
      metadata.name!,
      { type: 'apply', body, force: true },
      { fieldManager: FIELD_MANAGER },
    )
  }

  #find(resource: Resource, name: string): Promise<KubeObject | undefined> {
    return ignoreNotFound(this.#host.get(resource, name))
  }

  #watch(): AbortController {
    const controller = new AbortController()
    const { signal } = controller
    for (const resource of [POLICIES, BINDINGS])
      for (const name of [POLICY_NAME, CLASS_POLICY_NAME]) {
        const informer = this.#host.informer(resource, { fieldSelector: `metadata.name=${name}`, signal })
        signal.addEventListener('abort', informer.onEvent(this.#onChange), { once: true })
      }
    return controller
  }
}

function buildCopy(policy: KubeObject, table: ClassTable, mayUseVariables: boolean): Copy {
  const defaults = findDefaults(policy)
  if (defaults === undefined) throw new Error(`${POLICY_NAME} does not contain the manager's defaults; ${UPGRADE_HINT}`)
  const { variables: _, validations: installed = [], ...rest } = getInstalledSpec(policy)
  // The checks that an administrator or a later release has added stay in force. Those with variables are of an earlier release.
  const own = new Set(buildInlineValidations(defaults).map(({ expression }) => expression))
  const added = (installed as readonly Validation[]).filter(
    ({ expression, messageExpression = '' }) =>
      !own.has(expression) && !(hasVariables(policy) && /\bvariables\b/.test(`${expression} ${messageExpression}`)),
  )
  if (mayUseVariables) {
    const { entries, omitted } = fitClasses(table, (fitting) => buildVariables(defaults, fitting))
    return { spec: { ...rest, variables: entries, validations: [...VALIDATIONS, ...added] }, omitted }
  }
  const { entries, omitted } = fitClasses(table, (fitting) => buildInlineValidations(defaults, fitting))
  return { spec: { ...rest, validations: [...entries, ...added] }, omitted }
}
