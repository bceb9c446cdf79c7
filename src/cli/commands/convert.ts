import type { Values } from '../../install/set.ts'
import { mergeSources } from '../../install/values.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { hostOptions, readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { warnIfExposed } from '../../operations/init-secret-content.ts'
import { readNamespace } from '../namespace.ts'
import { print, printMessage } from '../output.ts'
import { describeFile } from '../user-file.ts'
import { readValuesFile, valuesFileOptions } from '../vcluster/values-file.ts'
import { DEFAULT_NAMESPACE } from '../../operations/virtual-clusters.ts'

const API_VERSION = 'tenantry.dev/v1alpha1'
const DEFAULT_NAME = 'vcluster'

export const command: Command = {
  name: 'convert',
  summary: 'print the VirtualCluster and the class that correspond to a vcluster.yaml',
  usage: 'convert FILE … [OPTIONS]',
  options: {
    ...hostOptions,
    namespace: { ...hostOptions['namespace']!, default: DEFAULT_NAMESPACE },
    name: {
      type: 'string',
      value: 'NAME',
      description: 'name of the virtual cluster and the class',
      default: DEFAULT_NAME,
    },
    ...valuesFileOptions,
    output: {
      type: 'string',
      short: 'o',
      value: 'FORMAT',
      description: 'yaml or json',
      default: 'yaml',
      choices: ['yaml', 'json'],
    },
  },
  words: [1, Infinity],
  examples: [
    'tenantry convert vcluster.yaml',
    'tenantry convert vcluster.yaml --name shop --skip-unsupported > shop.yaml',
  ],

  async run(input) {
    const values = mergeSources({ files: input.words.map((file) => readValues(file, input)) })
    const { convertAndReport } = await import('../vcluster/report.ts')
    const spec = await convertAndReport(values, input)
    const metadata = { name: readString(input, 'name') ?? DEFAULT_NAME, namespace: readNamespace(input) }
    const items = buildObjects(spec, metadata.name, metadata.namespace)
    const advice = 'Refer to a Secret with secretKeyRef or valuesFrom, or use "tenantry create -f", which creates one.'
    warnIfExposed({ metadata, spec }, advice, printMessage)
    if (readString(input, 'output') === 'json') print('json', { apiVersion: 'v1', kind: 'List', items }, () => '')
    else
      for (const item of items) {
        process.stdout.write('---\n')
        print('yaml', item, () => '')
      }
    return exitCodes.ok
  },
}

function readValues(file: string, input: Input): Values {
  const [values = {}, ...others] = readValuesFile(file, input)
  if (others.length > 0)
    throw new CliError(
      `cannot read ${describeFile(file)}: it has ${others.length + 1} documents, but only one is allowed`,
      exitCodes.usage,
      'Merge the documents, or remove all but one.',
    )
  if (isObject(values) && !('kind' in values)) return values as Values
  throw new CliError(
    `${describeFile(file)} is not a vcluster.yaml, which has keys such as sync and controlPlane`,
    exitCodes.usage,
  )
}

/** The class has what grants access to the host. Its selector keeps the users of other namespaces from getting that too. */
function buildObjects(spec: Partial<VirtualClusterSpec>, name: string, namespace: string): KubeObject[] {
  const { rules, isolation, nodeView, ...own } = spec
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace } }
  const defaults = (isolation ?? nodeView) && { isolation, nodeView }
  return [
    {
      apiVersion: API_VERSION,
      kind: 'VirtualClusterClass',
      metadata: { name },
      spec: { namespaceSelector, defaults, rules },
    },
    {
      apiVersion: API_VERSION,
      kind: 'VirtualCluster',
      metadata: { name, namespace },
      spec: { className: name, ...own },
    },
  ]
}
