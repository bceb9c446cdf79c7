/** Inspects the escalation policy on a host, and keeps it current for a manager that may write it. */
import type { Client, Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import type { Log } from '../../controllers/contract.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { isSuperset, getInstallationNamespace } from '../api/install-crd.ts'
import { DEFAULT_STORE_LIMIT, parseBytes } from '../api/store-limit.ts'
import { INSTALLATION_ANNOTATION } from '../api/virtual-cluster.ts'
import { validateIsolationDefaults, type IsolationDefaults } from '../isolation/profiles.ts'
import { getInstalledSpec } from './class-policy.ts'
import { describesDefaults, formatCelLiteral, parseLiteral, type PolicyDefaults } from './defaults.ts'
import { DELETION_POLICY_NAME, DELETION_POLICY_PARTS } from './deletion-policy.ts'
import { FORK_POLICY_NAME, FORK_POLICY_PARTS } from './fork-policy.ts'
import { hasVariables, removeVariables, toleratesVariables } from './host-variables.ts'
import {
  BINDING_SPEC,
  BINDINGS,
  buildPolicySpec,
  findDefaults,
  POLICIES,
  POLICY_API_VERSION,
  POLICY_MINOR_VERSION,
  POLICY_NAME,
} from './policy.ts'

/** `unreadable`: the client may not get cluster-scoped objects. */
export type PolicyState = 'current' | 'different' | 'missing' | 'unsupported' | 'unreadable'

const RISK = 'any user who may create a VirtualCluster can run privileged pods on the nodes'
const TITLE = `ValidatingAdmissionPolicy ${POLICY_NAME}`

export const POLICY_WARNINGS: Readonly<Record<Exclude<PolicyState, 'current'>, string>> = {
  unsupported: `the host does not serve ValidatingAdmissionPolicy (Kubernetes 1.${POLICY_MINOR_VERSION} or later), so ${RISK}. Upgrade the host and install Tenantry again, or let only administrators create VirtualClusters`,
  missing: `${TITLE} or its binding is missing, so ${RISK}. Install it with the CRD ("tenantry install" or the Helm chart)`,
  different: `${TITLE} was written for other defaults (--isolation, --sandbox-class, --store-limit) or another version than this manager's, so it may allow weaker specs. Install it again with the manager's flags in extraArgs, and give --isolation inline`,
  unreadable: `cannot verify ${TITLE} without permission to get it. Unless it was installed with the CRD for the same defaults, ${RISK}`,
}

export async function inspectPolicy(host: Client, defaults: PolicyDefaults): Promise<PolicyState> {
  const found = host.namespaces === undefined ? await readPolicy(host) : undefined
  const [policy, binding] = found ?? []
  if (policy === undefined || binding === undefined) {
    if (!(await servesPolicies(host))) return 'unsupported'
    return found === undefined ? 'unreadable' : 'missing'
  }
  if (hasVariables(policy) && !(await toleratesVariables(host))) return 'different'
  const literal = findDefaults(policy) ?? ''
  const isCurrent =
    describesDefaults(literal, defaults) &&
    isSuperset(getInstalledSpec(policy), buildPolicySpec(literal, hasVariables(policy) ? 'variables' : 'inline')) &&
    isSuperset(binding['spec'], BINDING_SPEC)
  return isCurrent ? 'current' : 'different'
}

/** Returns the defaults that the policy was written for, as far as the client can read them. */
export async function readPolicyDefaults(
  host: Client,
): Promise<{ readonly isolation?: IsolationDefaults; readonly storeLimitBytes?: number }> {
  if (host.namespaces !== undefined) return {}
  const policy = await unlessForbidden(ignoreNotFound(host.get(POLICIES, POLICY_NAME)))
  const literal = policy && findDefaults(policy)
  if (literal === undefined) return {}
  try {
    const { isolation, sandboxClass, storeLimit } = parseLiteral(literal)
    const storeLimitBytes = parseBytes(storeLimit)
    return {
      ...(isolation && {
        isolation: { ...validateIsolationDefaults(isolation), ...(sandboxClass !== '' && { sandbox: sandboxClass }) },
      }),
      ...(storeLimitBytes !== undefined && { storeLimitBytes }),
    }
  } catch {
    // reconcilePolicy reports a policy that was edited by hand.
    return {}
  }
}

export interface EscalationOptions {
  readonly host: Client
  readonly log: Log
  /** Whether users need the verb `escalate` to exceed the defaults. @default true */
  readonly escalationPolicy?: boolean
  readonly isolation?: IsolationDefaults
  /** For VirtualClusters without `spec.storeLimit`. @default 256 MiB */
  readonly storeLimitBytes?: number
}

/**
 * Makes the policy match this manager's defaults, or logs a warning if that is not possible. Only the holder of the Lease
 * may call this, so that a second manager with other flags changes nothing.
 */
export async function reconcilePolicy(options: EscalationOptions): Promise<void> {
  const { host, log } = options
  if (options.escalationPolicy === false) return removeUnownedPolicy(host)
  const defaults = collectDefaults(options)
  const state = await inspectPolicy(host, defaults)
  if (state !== 'unsupported') await reconcileFixedPolicies(host)
  if (state === 'current') return
  // An installation without the policy has turned it off, or is older. That is the installer's decision.
  const isOwn = state === 'different' || (state === 'missing' && (await getInstallationNamespace(host)) === undefined)
  if (isOwn && (await writePolicy(host, defaults))) return
  // A manager that is confined to namespaces can never read the policy, which is no fault.
  if (state === 'unreadable' && host.namespaces !== undefined) log.info(POLICY_WARNINGS[state])
  else log.warn(POLICY_WARNINGS[state])
}

/** Creates the policy before a manager creates the CRD, so that no VirtualCluster is ever admitted without it. */
export async function preparePolicy(options: EscalationOptions): Promise<void> {
  const defaults = collectDefaults(options)
  if (options.escalationPolicy !== false && (await inspectPolicy(options.host, defaults)) === 'missing')
    await writePolicy(options.host, defaults)
}

/** Deletes a policy that a manager created. One that belongs to an installation stays. */
export async function removeUnownedPolicy(host: Client): Promise<void> {
  if (host.namespaces !== undefined) return
  for (const name of [POLICY_NAME, FORK_POLICY_NAME, DELETION_POLICY_NAME])
    for (const resource of [BINDINGS, POLICIES]) {
      const object = await unlessForbidden(ignoreNotFound(host.get(resource, name)))
      if (object !== undefined && object.metadata.annotations?.[INSTALLATION_ANNOTATION] === undefined)
        await unlessForbidden(ignoreNotFound(host.delete(resource, name)))
    }
}

/** Outside an installation, the manager writes the fork and deletion policies itself. */
async function reconcileFixedPolicies(host: Client): Promise<void> {
  if (host.namespaces !== undefined || (await getInstallationNamespace(host)) !== undefined) return
  await Promise.all([
    ...FORK_POLICY_PARTS.map(([resource, spec]) => applyPart(host, resource, FORK_POLICY_NAME, spec)),
    ...DELETION_POLICY_PARTS.map(([resource, spec]) => applyPart(host, resource, DELETION_POLICY_NAME, spec)),
  ])
}

function collectDefaults({ isolation = {}, storeLimitBytes }: EscalationOptions): PolicyDefaults {
  const { sandbox = '', gate: _, ...flag } = isolation
  return { isolation: flag, sandboxClass: sandbox, storeLimit: `${storeLimitBytes ?? DEFAULT_STORE_LIMIT}` }
}

/** Returns the policy and its binding, or undefined without permission. */
function readPolicy(host: Client): Promise<(KubeObject | undefined)[] | undefined> {
  return unlessForbidden(
    Promise.all([POLICIES, BINDINGS].map((resource) => ignoreNotFound(host.get(resource, POLICY_NAME)))),
  )
}

async function servesPolicies(host: Client): Promise<boolean> {
  const list = await ignoreNotFound(host.raw('GET', `/apis/${POLICY_API_VERSION}`))
  if (list === undefined) return false
  const { resources } = parseJson(list) as { readonly resources: readonly { readonly name: string }[] }
  return resources.some(({ name }) => name === POLICIES.resource)
}

/** Returns false without permission. */
async function writePolicy(host: Client, defaults: PolicyDefaults): Promise<boolean> {
  // The binding comes first: an installed manager may patch the policy for its classes, but must not replace it.
  if ((await applyPart(host, BINDINGS, POLICY_NAME, BINDING_SPEC)) === undefined) return false
  const spec = buildPolicySpec(formatCelLiteral(defaults), (await toleratesVariables(host)) ? 'variables' : 'inline')
  return (await applyPart(host, POLICIES, POLICY_NAME, spec)) !== undefined
}

/** Resolves with undefined without permission. */
function applyPart(host: Client, resource: Resource, name: string, spec: object): Promise<KubeObject | undefined> {
  const body = { apiVersion: POLICY_API_VERSION, kind: resource.kind, metadata: { name }, spec }
  const patch = { type: 'apply', body, force: true } as const
  const query = { fieldManager: 'tenantry-manager' }
  const write = async (): Promise<KubeObject> => {
    if (resource === POLICIES) await removeVariables(host, await ignoreNotFound(host.get(resource, name)), body, query)
    return host.patch(resource, name, patch, query)
  }
  const send = () => unlessForbidden(write())
  // Replicas that start together race to create the object.
  return send().catch((error: unknown) => (isReason(error, 'AlreadyExists') ? send() : Promise.reject(error)))
}

async function unlessForbidden<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}
