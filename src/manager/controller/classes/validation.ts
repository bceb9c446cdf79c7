/** Finds the errors in a VirtualClusterClass that the schema of its CRD cannot express. */
import { formatLabelSelector, labelSelectorOf, SelectorError } from '../../../machinery/selector/labels.ts'
import type { HostRules } from '../../../syncer/policy/host-rules.ts'
import { checkTenantRules } from '../../../syncer/policy/tenant-rules.ts'
import type { VirtualClusterClass, VirtualClusterClassSpec } from '../../api/class.ts'
import { InvalidFieldError, InvalidSpecError } from '../../api/errors.ts'
import { validateProxy } from '../../api/expose-proxy.ts'
import { validateKubernetes } from '../../api/kubernetes.ts'
import type { VirtualClusterSpec } from '../../api/virtual-cluster.ts'
import { checkClassInit } from '../../init/content.ts'
import { validateBackup } from '../../backup/scheduled/settings.ts'
import { resolveIsolation, type IsolationDefaults } from '../../isolation/profiles.ts'
import { resolveDns } from '../../networking/dns-settings.ts'
import { validateServiceRange } from '../../networking/service-range.ts'
import { validateSleep } from '../../lifecycle/sleep-timing.ts'
import type { ClassProblem } from '../../runtime/context.ts'
import { resolveAuthenticationAndAudit } from '../../runtime/settings/authentication-audit.ts'
import { resolveIssuer } from '../../runtime/settings/issuer.ts'
import { expandNames, resolveKubeconfigSecrets } from '../../runtime/kubeconfigs/formats.ts'

/** The manager's settings that a class builds on. */
export interface ManagerDefaults {
  readonly isolation: IsolationDefaults | undefined
  readonly rules: Partial<HostRules>
}

const EXAMPLE_OWNER = { namespace: 'example', name: 'example' }

/** Returns a message that names the first invalid field, or undefined for a valid class. */
export function findClassProblem(
  { namespaceSelector, defaults = {}, rules = {} }: VirtualClusterClassSpec,
  { isolation, rules: inherited }: ManagerDefaults,
): string | undefined {
  const spec = defaults as VirtualClusterSpec
  const checkIsolation = (): void => {
    const policy = resolveIsolation(defaults.isolation, EXAMPLE_OWNER, isolation)
    if (defaults.serviceCIDR !== undefined) validateServiceRange(defaults.serviceCIDR, policy, undefined)
  }
  return (
    getProblem(() => labelSelectorOf(namespaceSelector), 'spec.namespaceSelector: ') ??
    getProblem(() => checkTenantRules(rules, { ...inherited, ...defaults.rules })) ??
    getProblem(() => checkTenantRules(defaults.rules ?? {}, { ...inherited, ...rules }, 'spec.defaults.rules')) ??
    getProblem(() => validateKubernetes(defaults.kubernetes, defaults.nodes)) ??
    getProblem(() => validateSleep(spec, Date.now())) ??
    getProblem(() => checkClassInit(defaults.init)) ??
    getProblem(() => resolveKubeconfigSecrets(defaults.kubeconfigSecrets, EXAMPLE_OWNER)) ??
    getProblem(() => validateProxy(expandNames(spec, EXAMPLE_OWNER))) ??
    getProblem(() => resolveDns(defaults.dns)) ??
    getProblem(checkIsolation) ??
    getProblem(() => validateBackup(defaults.backup, Date.now())) ??
    getProblem(() => resolveAuthenticationAndAudit(spec, undefined, resolveIssuer({ spec, metadata: EXAMPLE_OWNER })))
  )
}

interface ClassUse {
  readonly name: string
  /** That of the VirtualCluster. */
  readonly namespace: string
  /** Whether the virtual cluster already runs with a version of the class. */
  readonly isInForce: boolean
  /** Whether the class's `namespaceSelector` matches the namespace. */
  readonly isSelected: boolean
  /** The result of {@link findClassProblem}. */
  readonly problem: string | undefined
}

/** Returns why a virtual cluster cannot take the current version of a class, or undefined if it can. */
export function explainUnusableClass(
  found: VirtualClusterClass | undefined,
  { name, namespace, isInForce, isSelected, problem }: ClassUse,
): ClassProblem | undefined {
  if (found === undefined)
    return {
      reason: 'ClassNotFound',
      message: `there is no VirtualClusterClass "${name}"; create it, or choose one from "kubectl get virtualclusterclasses"`,
    }
  if (found.metadata.deletionTimestamp !== undefined && !isInForce)
    return { reason: 'ClassNotFound', message: `the class "${name}" is being deleted; choose another class` }
  if (!isSelected) {
    const selector = formatLabelSelector(labelSelectorOf(found.spec.namespaceSelector ?? {}))
    const message = `the class "${name}" is not allowed in namespace "${namespace}", which does not match its namespaceSelector (${selector}); label the namespace, or choose another class`
    return { reason: 'NamespaceNotSelected', message }
  }
  if (problem === undefined) return undefined
  return { reason: 'ClassInvalid', message: `the class "${name}" is invalid: ${problem}` }
}

function getProblem(check: () => unknown, prefix = ''): string | undefined {
  try {
    check()
    return undefined
  } catch (error) {
    if (error instanceof InvalidFieldError) return error.describe(`spec.defaults.${error.path}`)
    if (![SelectorError, TypeError, InvalidSpecError].some((type) => error instanceof type)) throw error
    return prefix + (error as Error).message
  }
}
