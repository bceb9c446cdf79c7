import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { dumpYaml } from '../../machinery/codec/yaml/dump.ts'
import { buildClusterctlConfig, buildClusterctlFiles } from '../../install/clusterctl.ts'
import { readManagerDefaults } from '../../install/manager-defaults.ts'
import { usesVolume } from '../../install/database.ts'
import { renderObjects } from '../../install/objects.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { applyInstallation, waitForRollout } from '../../operations/install.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openCluster } from '../host.ts'
import { clusterOptions, readInstallOptions, valueHelp, valueOptions } from '../installation.ts'
import { printMessage } from '../output.ts'
import { DEFAULT_NAMESPACE } from '../../operations/virtual-clusters.ts'
import { describeImageBuild, findUnpublishedImage, lacksImage } from '../../operations/unpublished-image.ts'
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
    const hasPolicy = options.get('escalationPolicy.enabled') === true
    if (hasPolicy && readManagerDefaults(options).isolation === undefined)
      printMessage(
        'warning: --isolation in extraArgs is neither a profile nor inline YAML, so the escalation policy does not know the defaults and requires the verb "escalate" for any spec.isolation',
      )
    const unpublished = readString(input, 'image') === undefined ? findUnpublishedImage(options, version) : undefined
    const noImage = `this build is not a release, so no registry has its default image ${unpublished}`
    const warnAboutImage = (): void => {
      if (unpublished !== undefined) printMessage(`warning: ${noImage}\n${describeImageBuild(version)}`)
    }
    const directory = readString(input, 'clusterctl')
    if (directory !== undefined) {
      warnAboutImage()
      writeProviders(resolve(directory), buildClusterctlFiles(options, { namespace, version }), version)
      return exitCodes.ok
    }
    if (options.get('persistence.enabled') === false && options.get('database.existingSecret') === '')
      printMessage("warning: without persistence every virtual cluster is lost when the manager's pod is deleted")
    const namespaceObject: KubeObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
    if (readString(input, 'dry-run') === 'client') {
      warnAboutImage()
      printObjects(
        [namespaceObject, ...renderObjects(options, { namespace, version, serves: () => false })],
        format ?? 'yaml',
      )
      return exitCodes.ok
    }
    const dryRun = readString(input, 'dry-run') === 'server'
    await using host = await openCluster(input)
    if (unpublished !== undefined && !dryRun && (await lacksImage(host.client, unpublished)))
      throw new CliError(`--image is required: ${noImage}`, exitCodes.usage, describeImageBuild(version))
    warnAboutImage()
    const applied = await applyInstallation(host, options, {
      namespaceObject,
      version,
      dryRun,
      force: input.options['force-conflicts'] === true,
    })
    if (format !== undefined) printObjects(applied, format)
    if (dryRun || input.options['no-wait'] === true) return exitCodes.ok
    const claim = usesVolume(options) ? options.get('persistence.existingClaim') : undefined
    await waitForRollout(host, {
      namespace,
      timeout,
      replicas: options.get('replicas') as number,
      claim: claim === '' ? 'tenantry-data' : (claim as string | undefined),
    })
    printMessage(`tenantry ${version} is ready; next: tenantry create NAME`)
    return exitCodes.ok
  },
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

function printObjects(objects: readonly KubeObject[], format: string): void {
  const list = { apiVersion: 'v1', kind: 'List', items: objects }
  const text =
    format === 'json'
      ? `${JSON.stringify(list, null, 2)}\n`
      : objects.map((one) => dumpYaml(one, { noRefs: true, lineWidth: -1 })).join('---\n')
  process.stdout.write(text)
}
