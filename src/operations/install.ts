/** Installs or upgrades the manager on a host. */
import { resources } from '../client/resources.ts'
import { applyAll, ForeignObjectError, listLeftovers, findExisting, deleteObject } from '../install/apply.ts'
import { explainUntestedHost, listServedApis, parseMinorVersion, readVersion } from '../install/discovery.ts'
import { isEscalationPolicy, formatObjectRef } from '../install/kinds.ts'
import { readManagerDefaults } from '../install/manager-defaults.ts'
import { renderObjects, type InstallTarget } from '../install/objects.ts'
import { withStoredOptions } from '../install/stored-options.ts'
import type { ChosenOptions, Options } from '../install/values.ts'
import { waitForManager } from '../install/wait.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import { inspectPolicy, POLICY_WARNINGS, removeUnownedPolicy } from '../manager/escalation/host.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import type { LabeledHost } from './virtual-clusters.ts'

interface InstallRequest {
  readonly namespaceObject: KubeObject
  readonly version: string
  /** The options to store for the next upgrade. */
  readonly chosen: ChosenOptions
  readonly dryRun: boolean
  /** Whether to take over the fields of other field managers. */
  readonly force: boolean
}

/** Applies the objects and deletes those that the installation no longer has. Returns the applied objects. @throws CliError */
export async function applyInstallation(
  host: LabeledHost,
  options: Options,
  { namespaceObject, version, chosen, dryRun, force }: InstallRequest,
): Promise<readonly KubeObject[]> {
  const namespace = namespaceObject.metadata.name!
  const createsRbac = options.get('rbac.create') === true && options.get('rights.install') === true
  const hasPolicy = options.get('escalationPolicy.enabled') === true
  try {
    const apis = await listServedApis(host.client)
    const hostVersion = await readVersion(host.client)
    const untested = explainUntestedHost(hostVersion)
    if (untested !== undefined) host.notify(`warning: ${untested}`)
    const minor = parseMinorVersion(hostVersion)
    const place: InstallTarget = { namespace, version, minor, serves: (api) => apis.has(api) }
    const objects = withStoredOptions(renderObjects(options, place), chosen, place)
    for (const { apiVersion, kind } of objects)
      if (apiVersion!.includes('/') && !apis.has(apiVersion!))
        throw new CliError(
          `the cluster does not serve ${kind!} of ${apiVersion!}`,
          exitCodes.failed,
          'Install its CRD first, or turn off the option that creates it.',
        )
    const existing = await findExisting(host.client, objects, namespace)
    await ensureNamespace(host, namespaceObject, dryRun)
    // The options are applied last, so that a rejected upgrade stores nothing. A first installation has none to lose,
    // and its retry needs them.
    const isFirst = !existing.some((one) => one?.kind === 'StatefulSet') && existing.at(-1) === undefined
    if (isFirst && !dryRun) await applyAll(host.client, objects.slice(-1), [], {})
    const applied = await applyAll(host.client, objects, existing, {
      dryRun,
      force,
      onDone: (object, what) => host.notify(`${formatObjectRef(object)} ${what}${dryRun ? ' (dry run)' : ''}`),
    })
    const leftovers = await listLeftovers(host.client, namespace, objects)
    for (const { object, holds } of leftovers) {
      // The host administrator manages the RBAC objects.
      if (!createsRbac && object.apiVersion?.startsWith('rbac.') === true) continue
      // The CRD stays when it is managed separately, and so does its policy.
      if (hasPolicy && isEscalationPolicy(object)) continue
      if (holds !== undefined)
        host.notify(`${formatObjectRef(object)} is no longer used; it is kept, because it holds ${holds}`)
      else if (!dryRun) await deleteObject(host.client, object)
      if (holds === undefined) host.notify(`${formatObjectRef(object)} removed${dryRun ? ' (dry run)' : ''}`)
    }
    if (
      options.get('crd.install') === false &&
      leftovers.some(({ object }) => object.kind === 'CustomResourceDefinition')
    )
      host.notify(
        'warning: crd.install is false, so the CRDs and their admission policies are not upgraded. To upgrade them after a rollback, add --unset crd.install',
      )
    if (!hasPolicy && !dryRun) await removeUnownedPolicy(host.client)
    if (hasPolicy && !objects.some(isEscalationPolicy)) await warnAboutPolicy(host, options)
    return applied
  } catch (error) {
    throw toInstallError(error, `cannot install into ${host.label}`)
  }
}

/** The host is too old for the escalation policy, or the policy is installed separately with the CRD. */
async function warnAboutPolicy(host: LabeledHost, options: Options): Promise<void> {
  const state =
    options.get('crd.install') === true ? 'unsupported' : await inspectPolicy(host.client, readManagerDefaults(options))
  if (state !== 'current') host.notify(`warning: ${POLICY_WARNINGS[state]}`)
}

export async function waitForRollout(
  host: LabeledHost,
  {
    namespace,
    timeout,
    replicas,
    claim,
  }: { namespace: string; timeout: number; replicas: number; claim: string | undefined },
): Promise<void> {
  let last = ''
  const onWait = (reason: string): void => {
    last = reason
    host.notify(`waiting: ${reason}`)
  }
  const signal = AbortSignal.timeout(timeout * 1000)
  try {
    await waitForManager(host.client, { namespace, claim, replicas, signal, onWait })
  } catch (error) {
    if (!signal.aborted) throw toCliError(error, 'cannot watch the rollout')
    throw new CliError(
      `the manager is not ready after ${timeout} s: ${last}`,
      exitCodes.timeout,
      `All objects are applied and the rollout continues. For details, run "kubectl --namespace ${namespace} describe pod tenantry-0".`,
    )
  }
}

async function ensureNamespace(host: LabeledHost, object: KubeObject, dryRun: boolean): Promise<void> {
  const name = object.metadata.name!
  try {
    await host.client.get(resources.namespaces, name)
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error
    if (dryRun)
      throw new CliError(
        `namespace ${name} does not exist, and a dry run does not create it`,
        exitCodes.failed,
        'Create it first, or use --dry-run=client.',
      )
    await host.client.create(resources.namespaces, object)
    host.notify(`Namespace ${name} created`)
  }
}

function toInstallError(error: unknown, action: string): CliError {
  if (error instanceof ForeignObjectError)
    return new CliError(`${action}: ${error.message}`, exitCodes.failed, error.hint)
  const conflicts = error instanceof StatusError && error.reason === 'Conflict'
  if (conflicts)
    return new CliError(
      `${action}: ${error.message}`,
      exitCodes.failed,
      'Set the field with --set, so that upgrades keep it, or overwrite it with --force-conflicts.',
    )
  return toCliError(error, action)
}
