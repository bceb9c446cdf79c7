/** Runs a conversion for a command, and reports every key. */
import type { Resource } from '../../client/contract.ts'
import { discover } from '../../controllers/discovery.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { readString, type Input } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { printMessage } from '../output.ts'
import { formatCount } from '../../operations/plural.ts'
import { convertValues } from '../../operations/vcluster/convert.ts'
import { DEFAULT_SECRET_NAME } from '../../operations/vcluster/keys/deploy.ts'
import { formatPath, isOff, type Outcome, type Verdict } from '../../operations/vcluster/setting.ts'

type Values = Readonly<Record<string, unknown>>

/** The rejected keys come last, next to the error. */
const OUTCOMES: readonly Outcome[] = ['mapped', 'unnecessary', 'unsupported']

/** @throws CliError if a key is unsupported, unless the input has `--skip-unsupported` */
export async function convertAndReport(values: Values, input: Input): Promise<Partial<VirtualClusterSpec>> {
  const hostResources = namesCustomResources(values) ? await listHostResources(input) : []
  const { spec, verdicts, hasUnknownKeys } = convertValues(values, hostResources, readString(input, 'namespace'))
  printMessage(
    "reading vcluster.yaml; what it does not set gets Tenantry's defaults, such as the Pod Security level baseline",
  )
  printMessage(describeDefaultSecret(spec))
  for (const line of formatVerdicts(verdicts)) printMessage(line)
  const rejected = verdicts.filter(({ outcome }) => outcome === 'unsupported').length
  const isSkipping = input.options['skip-unsupported'] === true
  if (isSkipping && hasUnknownKeys && Object.keys(spec).length === 0)
    throw new CliError(
      'the vcluster.yaml has unknown keys, and no key that converts',
      exitCodes.failed,
      'Correct the keys. Values of vcluster before 0.20 need "vcluster convert config" first.',
    )
  if (rejected > 0 && rejected === verdicts.length && Object.keys(spec).length === 0)
    throw new CliError(
      `the vcluster.yaml has ${formatCount(rejected, 'unsupported key')}, and no key that converts`,
      exitCodes.failed,
      'Replace the keys. For a virtual cluster with the default settings, leave out the file.',
    )
  if (Object.keys(spec).length === 0 && (rejected === 0 || isSkipping))
    printMessage('note: no key has an equivalent, so the virtual cluster gets the default settings')
  if (rejected === 0 || isSkipping) return spec
  throw new CliError(
    `the vcluster.yaml has ${formatCount(rejected, 'unsupported key')}`,
    exitCodes.failed,
    'Remove or replace the keys, or leave them out with --skip-unsupported.',
  )
}

function describeDefaultSecret({ kubeconfigSecrets = [] }: Partial<VirtualClusterSpec>): string {
  return kubeconfigSecrets.some(({ name, namespace }) => name === DEFAULT_SECRET_NAME && namespace === undefined)
    ? "note: the Secret vc-NAME is written to the namespace of the VirtualCluster, once the vcluster's own Secret is not there"
    : `note: vcluster's Secret vc-NAME is not written; if a tool reads it, add {name: '${DEFAULT_SECRET_NAME}', key: config, format: flux} to kubeconfigSecrets`
}

/** Keys with the same outcome and text share a line. */
function formatVerdicts(verdicts: readonly Verdict[]): string[] {
  return OUTCOMES.flatMap((outcome) => {
    const groups = Map.groupBy(
      verdicts.filter((one) => one.outcome === outcome),
      ({ text }) => text.replaceAll('`', ''),
    )
    return [...groups].map(
      ([text, group]) => `  ${outcome}: ${group.map(({ path }) => formatPath(path)).join(', ')}: ${text}`,
    )
  })
}

function namesCustomResources({ sync }: Values): boolean {
  return isObject(sync) && Object.values(sync).some((side) => isObject(side) && !isOff(side['customResources']))
}

async function listHostResources(input: Input): Promise<readonly Resource[]> {
  try {
    await using host = await openHost(input)
    return (await discover(host.client)).resources
  } catch (error) {
    const { message, code, hint } = toCliError(error)
    throw new CliError(`cannot look up the kinds of customResources on the host: ${message}`, code, hint)
  }
}
