import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { dump } from 'js-yaml'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { applyAll, ForeignObjectError, listLeftovers, findExisting, deleteObject } from '../../install/apply.ts'
import { buildClusterctlConfig, buildClusterctlFiles } from '../../install/clusterctl.ts'
import { isEscalationPolicy, formatObjectRef } from '../../install/kinds.ts'
import { readManagerDefaults } from '../../install/manager-defaults.ts'
import { usesVolume } from '../../install/database.ts'
import { renderObjects, type InstallTarget } from '../../install/objects.ts'
import { readMinorVersion, listServedApis } from '../../install/discovery.ts'
import type { Options } from '../../install/values.ts'
import { waitForManager } from '../../install/wait.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { inspectPolicy, POLICY_WARNINGS, removeUnownedPolicy } from '../../manager/escalation/host.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openCluster } from '../host.ts'
import { clusterOptions, readInstallOptions, valueHelp, valueOptions } from '../installation.ts'
import { printMessage } from '../output.ts'
import { DEFAULT_NAMESPACE } from '../../operations/virtual-clusters.ts'
import { readOwnVersion } from '../../operations/version.ts'

export const command: Command = {
  name: 'install',
  summary: 'install the manager on a cluster, or upgrade it',
  usage: 'install [OPTIONS]',
  options: {
    ...clusterOptions,
    ...valueOptions,
    'dry-run': {
      type: 'string',
      value: '[client|server]',
      description: 'change nothing: print the objects (client), or have the cluster validate them (server)',
      choices: ['client', 'server'],
      implicitValue: 'client',
    },
    output: {
      type: 'string',
      short: 'o',
      value: 'FORMAT',
      description: 'print the objects as yaml or json',
      choices: ['yaml', 'json'],
    },
    clusterctl: {
      type: 'string',
      value: 'DIR',
      description: 'write the clusterctl provider files to this directory instead of installing',
    },
    'force-conflicts': {
      type: 'boolean',
      description: 'take ownership of fields that other field managers have changed',
    },
    timeout: {
      type: 'string',
      value: 'TIME',
      description: 'how long to wait until the manager is ready',
      default: '300',
    },
    wait: { type: 'boolean', description: 'wait until the manager is ready (the default)' },
    'no-wait': { type: 'boolean', description: 'return once the objects are applied' },
  },
  words: [0, 0],
  extraHelp: valueHelp,
  examples: [
    'tenantry install --image registry.example/tenantry:0.1.0',
    'tenantry install --context production --set persistence.size=50Gi,persistence.storageClass=fast',
    'tenantry install --dry-run > tenantry.yaml',
    'tenantry install --clusterctl ./providers --image registry.example/tenantry:0.1.0',
  ],

  async run(input) {
    const namespace = readString(input, 'namespace') ?? DEFAULT_NAMESPACE
    const timeout = readSeconds(input, 'timeout') ?? 300
    const format = readString(input, 'output')
    const options = readInstallOptions(input)
    const version = readOwnVersion()
    const createsRbac = options.get('rbac.create') === true && options.get('rights.install') === true
    const hasPolicy = options.get('escalationPolicy.enabled') === true
    if (hasPolicy && readManagerDefaults(options).isolation === undefined)
      printMessage(
        'warning: --isolation in extraArgs is neither a profile nor inline YAML, so the escalation policy does not know the defaults and requires the verb "escalate" for any spec.isolation',
      )
    const directory = readString(input, 'clusterctl')
    if (directory !== undefined) {
      writeProviders(resolve(directory), buildClusterctlFiles(options, { namespace, version }), version)
      return exitCodes.ok
    }
    if (options.get('persistence.enabled') === false && options.get('database.existingSecret') === '')
      printMessage("warning: without persistence every virtual cluster is lost when the manager's pod is deleted")
    const namespaceObject: KubeObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
    if (readString(input, 'dry-run') === 'client') {
      printObjects(
        [namespaceObject, ...renderObjects(options, { namespace, version, serves: () => false })],
        format ?? 'yaml',
      )
      return exitCodes.ok
    }
    const dryRun = readString(input, 'dry-run') === 'server'
    await using host = await openCluster(input)
    try {
      const apis = await listServedApis(host.client)
      const minor = await readMinorVersion(host.client)
      const place: InstallTarget = { namespace, version, minor, serves: (api) => apis.has(api) }
      const objects = renderObjects(options, place)
      for (const { apiVersion, kind } of objects)
        if (apiVersion!.includes('/') && !apis.has(apiVersion!))
          throw new CliError(
            `the cluster does not serve ${kind!} of ${apiVersion!}`,
            exitCodes.failed,
            'Install its CRD first, or turn off the option that creates it.',
          )
      const existing = await findExisting(host.client, objects, namespace)
      await ensureNamespace(host.client, namespaceObject, dryRun)
      const applied = await applyAll(host.client, objects, existing, {
        dryRun,
        force: input.options['force-conflicts'] === true,
        onDone: (object, what) => printMessage(`${formatObjectRef(object)} ${what}${dryRun ? ' (dry run)' : ''}`),
      })
      for (const { object, holds } of await listLeftovers(host.client, namespace, objects)) {
        // The host administrator manages the RBAC objects.
        if (!createsRbac && object.apiVersion?.startsWith('rbac.') === true) continue
        // The CRD stays when it is managed separately, and so does its policy.
        if (hasPolicy && isEscalationPolicy(object)) continue
        if (holds !== undefined)
          printMessage(`${formatObjectRef(object)} is no longer used; it is kept, because it holds ${holds}`)
        else if (!dryRun) await deleteObject(host.client, object)
        if (holds === undefined) printMessage(`${formatObjectRef(object)} removed${dryRun ? ' (dry run)' : ''}`)
      }
      if (!hasPolicy && !dryRun) await removeUnownedPolicy(host.client)
      if (hasPolicy && !objects.some(isEscalationPolicy)) await warnAboutPolicy(host.client, options)
      if (format !== undefined) printObjects(applied, format)
    } catch (error) {
      throw toInstallError(error, `cannot install into ${host.label}`)
    }
    if (dryRun || input.options['no-wait'] === true) return exitCodes.ok
    const claim = usesVolume(options) ? options.get('persistence.existingClaim') : undefined
    await waitForRollout(host.client, {
      namespace,
      timeout,
      replicas: options.get('replicas') as number,
      claim: claim === '' ? 'tenantry-data' : (claim as string | undefined),
    })
    printMessage(`tenantry ${version} is ready; next: tenantry create NAME`)
    return exitCodes.ok
  },
}

/** The host is too old for the escalation policy, or the policy is installed separately with the CRD. */
async function warnAboutPolicy(client: Client, options: Options): Promise<void> {
  const state =
    options.get('crd.install') === true ? 'unsupported' : await inspectPolicy(client, readManagerDefaults(options))
  if (state !== 'current') printMessage(`warning: ${POLICY_WARNINGS[state]}`)
}

function writeProviders(directory: string, files: Readonly<Record<string, string>>, version: string): void {
  const config = join(directory, 'clusterctl.yaml')
  try {
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), content)
    }
    writeFileSync(config, buildClusterctlConfig(directory, version))
  } catch (error) {
    throw toCliError(error, `cannot write to ${directory}`)
  }
  printMessage(`next: clusterctl init --config ${config} --control-plane tenantry --infrastructure tenantry`)
}

async function waitForRollout(
  client: Client,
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
    printMessage(`waiting: ${reason}`)
  }
  const signal = AbortSignal.timeout(timeout * 1000)
  try {
    await waitForManager(client, { namespace, claim, replicas, signal, onWait })
  } catch (error) {
    if (!signal.aborted) throw toCliError(error, 'cannot watch the rollout')
    throw new CliError(
      `the manager is not ready after ${timeout} s: ${last}`,
      exitCodes.timeout,
      `All objects are applied and the rollout continues. For details, run "kubectl --namespace ${namespace} describe pod tenantry-0".`,
    )
  }
}

async function ensureNamespace(client: Client, object: KubeObject, dryRun: boolean): Promise<void> {
  const name = object.metadata.name!
  try {
    await client.get(resources.namespaces, name)
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error
    if (dryRun)
      throw new CliError(
        `namespace ${name} does not exist, and a dry run does not create it`,
        exitCodes.failed,
        'Create it first, or use --dry-run=client.',
      )
    await client.create(resources.namespaces, object)
    printMessage(`Namespace ${name} created`)
  }
}

function printObjects(objects: readonly KubeObject[], format: string): void {
  const list = { apiVersion: 'v1', kind: 'List', items: objects }
  const text =
    format === 'json'
      ? `${JSON.stringify(list, null, 2)}\n`
      : objects.map((one) => dump(one, { noRefs: true, lineWidth: -1 })).join('---\n')
  process.stdout.write(text)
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
